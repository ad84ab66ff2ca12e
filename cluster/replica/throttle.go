package replica

import "time"

const (
	burstBytes = 128 << 10
	restMax    = 20 * time.Millisecond
)

// A syncThrottle keeps a sync from monopolizing the receiving node and delaying its clients. After each burst it pauses
// for twice the time that the node took to apply the burst. The pause is at most restMax, because the node may be slow
// for other reasons.
type syncThrottle struct {
	before uint64    // the last frame before the burst
	bytes  uint64    // follower.sealedBytes before the burst
	burst  uint64    // the burst's last frame; 0 while the burst is still being sent
	began  time.Time // start of the burst
	until  time.Time // end of the pause; zero until the burst is acknowledged
}

// isPaused reports whether nothing may be sent now.
func (p *syncThrottle) isPaused(f *follower, now time.Time) bool {
	switch {
	case p.burst == 0:
		if p.began.IsZero() {
			p.before, p.bytes, p.began = f.sealed, f.sealedBytes, now
		}
		return false
	case f.acked < p.burst:
		return true
	case p.until.IsZero():
		p.until = now.Add(min(2*now.Sub(p.began), restMax))
	}
	if now.Before(p.until) {
		return true
	}
	*p = syncThrottle{before: f.sealed, bytes: f.sealedBytes, began: now}
	return false
}

// full reports whether the burst is long enough. A large value is a single frame, and a few of those would exceed
// waitingMax.
func (p *syncThrottle) full(f *follower) bool {
	return f.sealed-p.before >= burstBytes/copyBytes || f.sealedBytes-p.bytes >= flightMax
}

// endBurstIfFull ends a burst that has reached its size.
func (p *syncThrottle) endBurstIfFull(f *follower) {
	if p.full(f) {
		p.burst = f.sealed
	}
}
