//go:build !linux

package aio

// Queue is a stub on systems other than Linux.
type Queue struct{}

// New returns ErrUnsupported.
func New(int) (*Queue, error) { return nil, ErrUnsupported }

// FD returns -1.
func (*Queue) FD() int { return -1 }

// Add returns false.
func (*Queue) Add(uintptr, []byte, int64, uint64) bool { return false }

// AddWrite returns false.
func (*Queue) AddWrite(uintptr, []byte, int64, uint64) bool { return false }

// Flush does nothing.
func (*Queue) Flush() {}

// Take returns 0.
func (*Queue) Take([]Event) int { return 0 }

// Wait returns 0.
func (*Queue) Wait([]Event) int { return 0 }

// Close does nothing.
func (*Queue) Close() error { return nil }
