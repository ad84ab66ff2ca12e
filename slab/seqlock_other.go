//go:build !amd64 && !arm64

package slab

// This architecture has no memory fence implementation, so every read takes its shard's lock.

const hasFence = false

func (l *seqLock) advance() {}

func fence() {}
