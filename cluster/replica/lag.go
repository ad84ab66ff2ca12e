package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

const lagStatusEvery = 200 * time.Millisecond

// A Lag is how far a live replica is behind this node.
type Lag struct {
	Replica route.NodeID `json:"replica"`
	Bytes   int          `json:"bytes"`   // queued or sent, and not acknowledged
	Seconds float64      `json:"seconds"` // a lower bound on the age of the replica's oldest unacknowledged frame
}

// A lagProbe times the acknowledgement of one frame.
type lagProbe struct {
	frame uint64
	since time.Time
}

// updateLagStatus refreshes the result of Lags.
func (snd *sender) updateLagStatus() {
	if time.Since(snd.lagStatusAt) < lagStatusEvery {
		return
	}
	now := time.Now()
	snd.lagStatusAt = now
	lags := make([]Lag, 0, len(snd.followers))
	for id, f := range snd.followers {
		if f.failed || f.acked >= f.probe.frame {
			f.probe = lagProbe{f.sealed, now}
		}
		if !f.failed {
			lags = append(lags, Lag{id, f.bytes + f.inFlightBytes, now.Sub(f.probe.since).Seconds()})
		}
	}
	slices.SortFunc(lags, func(a, b Lag) int { return cmp.Compare(a.Replica, b.Replica) })
	snd.lagStatus.Store(&lags)
}

// Lags returns the lag of each replica of this node's slots.
func (r *Replicator) Lags() []Lag {
	if list := r.sender.lagStatus.Load(); list != nil {
		return *list
	}
	return []Lag{}
}
