//go:build !linux

package appliance

// memoryBounds returns nil, because the limits are unknown on this system.
func memoryBounds() []memoryBound { return nil }
