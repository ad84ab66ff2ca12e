//go:build !linux

package datadir

import "os"

// lockFile does nothing: only on Linux does a lock survive the closing of another descriptor of the file.
func lockFile(string, bool) (*os.File, error) { return nil, nil }

func isOpenForWriting(string) bool { return false }
