//go:build !linux

package dio

// Identity is known only on Linux.
func Identity(string) string { return "" }
