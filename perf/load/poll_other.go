//go:build !linux

package load

import (
	"errors"
	"fmt"
	"time"
)

const timerID = -1

// poller is implemented only on Linux, because package perf reads its measurements from Linux's /proc.
type poller struct{}

func newPoller() (*poller, error) {
	return nil, fmt.Errorf("load: only Linux has epoll: %w", errors.ErrUnsupported)
}

func (*poller) add(fd, id int) error                          { return errors.ErrUnsupported }
func (*poller) wait(time.Duration) (int, error)               { return 0, errors.ErrUnsupported }
func (*poller) ready(i int) (id int, readable, writable bool) { return 0, false, false }
func (*poller) wake(time.Duration) error                      { return errors.ErrUnsupported }
func (*poller) close()                                        {}

func (p *poller) openRing() bool { return false }

func (p *poller) queueSend(c *conn) error { return c.flush() }

func (p *poller) sendQueued() error { return nil }
