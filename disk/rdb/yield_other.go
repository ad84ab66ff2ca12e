//go:build !linux

package rdb

// yieldCore does nothing on this system.
func yieldCore() {}
