//go:build !linux

package datadir

// syncKeepsName reports whether syncing a new file in a folder is known to make the file's name durable.
func syncKeepsName(string) bool { return false }
