//go:build !linux

package dio

import (
	"sync/atomic"
	"time"
)

// A Bell wakes a goroutine on Linux. On other systems it never waits.
type Bell struct{}

// Open does nothing.
func (*Bell) Open() {}

// Close does nothing.
func (*Bell) Close() {}

// Ring returns false, since no goroutine ever waits.
func (*Bell) Ring() bool { return false }

// Wait returns false immediately.
func (*Bell) Wait(*atomic.Bool, time.Duration) bool { return false }
