//go:build !linux

package starter

// creator is not needed here, because the starter is always the parent.
func creator(int) (pid int, ok bool) { return 0, false }
