package worker

import "github.com/pandabeardb/panda/wire"

// A turn is one call into a session. It is limited so that a client with an endless pipeline cannot starve the loop's
// other connections.
//
// The limit is measured in work units. Each key and each request costs one unit, and so does each block of WorkBytes
// that is copied within the store. A scan of the whole store costs the rest of the turn. A turn ends after the request
// that uses up the last unit, so it can overrun by one copy of the largest value, or by one scan.
const (
	TurnWork  = 1024      // units; about 0.2 ms
	TurnBytes = 256 << 10 // of replies; about 0.1 ms of copying
	WorkBytes = 1 << workShift
	workShift = 9
)

// Begin starts a turn for the session that owns f.
func (l *Loop) Begin(out *wire.Out, f *Fetches) {
	l.Out, l.NowMS, l.SeenMS, l.fetches = out, l.shared.UnixMS(out.NowMS), out.NowMS, f
	l.Work, l.Start = TurnWork, out.Len()
	if l.log != nil {
		l.log.BeginTurn()
	}
	if f.asked != nil {
		l.Again, f.asked.again = f.asked.again, false
	}
}

// End ends the turn, and sets the barrier that its replies must wait for.
func (l *Loop) End() {
	l.Handle.PublishStats()
	if l.log != nil {
		l.endLog()
	}
	l.Out, l.fetches, l.Again = nil, nil, false
	l.Ahead.Count, l.Ahead.Next = 0, 0 // the keys point into the input, which is no longer valid
}

// Copied charges the turn for n bytes that a request copied within the store.
func (l *Loop) Copied(n int) { l.Work -= n >> workShift }

// Walked charges the turn for a scan of all shards or for a long list. The current request becomes the
// turn's last.
func (l *Loop) Walked() { l.Work = 0 }

// Done charges the turn for one key or request, and reports whether the turn is used up.
func (l *Loop) Done() bool {
	l.Work--
	return l.Work <= 0 || l.Out.Len()-l.Start >= TurnBytes
}
