//go:build !linux

package memlimit

// ReleaseProgramPages does nothing on this system.
func ReleaseProgramPages() {}
