package network

import (
	"context"
	"fmt"
	"time"

	"github.com/beevik/ntp"
)

const (
	askFirst  = 5 * time.Second  // retry interval until a server answers
	askLater  = 10 * time.Minute // a quartz clock drifts by a few milliseconds in that time
	stepMin   = 500 * time.Millisecond
	answerMax = 2 * time.Second
)

// A Clock keeps the machine's time in sync with time servers.
type Clock struct {
	Set   func(offset time.Duration) error // steps the clock
	Drift func(offset time.Duration) error // slews the clock, so that it never goes backwards
	Tell  func(text string)
}

// Keep synchronizes the clock with the first server that answers, until the context ends.
func (c *Clock) Keep(ctx context.Context, servers []string) {
	for ctx.Err() == nil && len(servers) > 0 {
		wait := askFirst
		for _, server := range servers {
			if offset, err := ask(server); err == nil {
				c.follow(server, offset)
				wait = askLater
				break
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

func (c *Clock) follow(server string, offset time.Duration) {
	change := c.Drift
	if offset.Abs() > stepMin {
		change = c.Set
		c.Tell(fmt.Sprintf("the clock was off by %s according to %s", offset.Round(time.Millisecond), server))
	}
	if err := change(offset); err != nil {
		c.Tell("the clock cannot be set: " + err.Error())
	}
}

// ask returns how far the local clock is behind the server's.
func ask(server string) (offset time.Duration, err error) {
	r, err := ntp.QueryWithOptions(server, ntp.QueryOptions{Timeout: answerMax})
	if err != nil {
		return 0, err
	}
	return r.ClockOffset, r.Validate()
}
