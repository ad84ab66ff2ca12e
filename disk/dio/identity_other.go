//go:build !linux

package dio

// Identity returns "", because a folder's identity is known only on Linux.
func Identity(string) string { return "" }
