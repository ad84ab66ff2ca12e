package consensus

import (
	"cmp"
	"slices"
	"sort"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/raftlog"
)

const (
	defaultHintWindow = 3 * time.Hour
	defaultHintBytes  = 1 << 30
	defaultHintPace   = 32 << 20 // bytes per second

	// burstBytes is the capacity of a pacer's bucket. It exceeds what defaultHintPace adds in a tick.
	burstBytes = 8 << 20

	// hintGrace is how long entries are kept even if the log exceeds its limits, so that a live follower can receive
	// them.
	hintGrace = 10 * time.Second

	// caughtUpLag is the maximum lag at which a replica may become a voter or the leader.
	caughtUpLag = 1500 * time.Millisecond

	// When all followers lag by more than throttleLag, each proposal is delayed by a fiftieth of the excess.
	throttleLag      = 5 * time.Second
	throttleDivisor  = 50
	throttleDelayMax = 100 * time.Millisecond

	// samplesMax limits the history from which lag is computed. Beyond this limit, every second sample is dropped.
	samplesMax = 1024
)

// HintLimits bound the log that a replica keeps for absent members. A member that needs older entries fetches a copy of
// the data instead.
type HintLimits struct {
	Window         time.Duration
	Bytes          int64
	BytesPerSecond int64 // catch-up rate of a returning member, in addition to new commits; 0 means 32 MB per second
}

func defaultHints() HintLimits { return HintLimits{Window: defaultHintWindow, Bytes: defaultHintBytes} }

// trimmable returns the index up to which the log could be trimmed once the state machine is synced, or 0.
func (c *core) trimmable() uint64 {
	limits := c.hints()
	r := raftlog.Retention{Unneeded: c.state.unneeded, Window: limits.Window, Bytes: limits.Bytes, Grace: hintGrace}
	return c.log.Trimmable(r, min(c.durable.applied, c.state.lastProposal, c.visible()))
}

// A pacer is a token bucket for the appends that bring a follower up to date.
type pacer struct {
	tokens    int64
	held      []*pb.Message
	heldBytes int64
}

func (p *pacer) credit(bytes int64) { p.tokens = min(p.tokens+bytes, burstBytes) }

func (c *core) refillPacers(elapsed time.Duration) {
	pace := cmp.Or(c.hints().BytesPerSecond, defaultHintPace)
	for _, p := range c.leading.peers {
		p.credit(int64(float64(pace) * elapsed.Seconds()))
	}
}

// sendAppend sends an append to a follower as soon as the follower's rate limit allows. Appends stay in order.
func (c *core) sendAppend(p *peer, r *pb.Message) {
	if len(p.held) > 2*inflightMessages || p.heldBytes > 2*burstBytes {
		return // a repeated probe; Raft recovers if it is dropped
	}
	p.held, p.heldBytes = append(p.held, r), p.heldBytes+entryBytes(r.GetEntries())
	c.releaseAppends(p)
}

func (c *core) releaseAppends(p *peer) {
	for len(p.held) > 0 {
		r := p.held[0]
		bytes, end := entryBytes(r.GetEntries()), r.GetIndex()+uint64(len(r.GetEntries()))
		if bytes > 0 && end <= c.state.commit && c.isSpare(p) {
			if p.tokens <= 0 {
				return
			}
			p.tokens -= bytes
		}
		p.held, p.heldBytes = slices.Delete(p.held, 0, 1), p.heldBytes-bytes
		p.sentCommit = max(p.sentCommit, min(r.GetCommit(), end))
		c.transmit(r)
	}
}

// isSpare reports whether the group can commit without the follower p.
func (c *core) isSpare(p *peer) bool {
	return p.id != c.leading.successor &&
		c.isQuorum(func(other *peer) bool { return other != p && c.isActive(other) && other.match > p.match })
}

// A sample records when the leader had committed up to an index.
type sample struct {
	index uint64
	at    time.Duration
}

// sampleLag adds a sample to the commit history, and computes the throttling delay for writers.
func (c *core) sampleLag() {
	l := c.leading
	if n := len(l.samples); n == 0 || l.samples[n-1].index < c.state.applied {
		l.samples = append(l.samples, sample{c.state.applied, c.awake})
	}
	if len(l.samples) > samplesMax {
		for i := range samplesMax / 2 {
			l.samples[i] = l.samples[2*i+1]
		}
		l.samples = append(l.samples[:samplesMax/2], l.samples[samplesMax])
	}
	l.delay = 0
	for _, p := range l.peers {
		if !c.state.isVoter(p.id) || !c.isActive(p) || !p.usable {
			continue
		}
		// A follower that makes no progress is applying one long statement. Throttling the writers would not help it.
		excess := c.lag(p) - throttleLag
		if excess <= 0 || c.awake-p.progressAt > 2*activeTimeout {
			l.delay = 0
			return
		}
		l.delay = min(cmp.Or(l.delay, throttleDelayMax), excess/throttleDivisor)
	}
}

// lag returns the age of the oldest commit that a follower has not applied.
func (c *core) lag(p *peer) time.Duration {
	samples := c.leading.samples
	if i := sort.Search(len(samples), func(i int) bool { return samples[i].index > p.applied }); i < len(samples) {
		return c.awake - samples[i].at
	}
	return 0
}

// isCaughtUp reports whether a follower could serve after a short delay. The follower must at least have applied
// everything that this leader knew to be committed when it was elected.
func (c *core) isCaughtUp(p *peer) bool {
	samples := c.leading.samples
	return c.isActive(p) && p.usable && len(samples) > 0 && p.applied >= samples[0].index && c.lag(p) <= caughtUpLag
}
