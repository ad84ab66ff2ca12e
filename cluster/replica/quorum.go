package replica

import (
	"time"

	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// Log delays a loop's replies until all in-sync replicas have the changes that the replies reveal. That includes
// changes made by other requests. So if the owner dies, no client has seen a change that is lost. Log implements
// worker.Log: the barrier is a group number, which sender.run releases. If replies also wait for the disk, the barrier
// covers this node's log and the replicas' logs.
type Log struct {
	r      *Replicator
	source *effects.Source
	loop   int
	seen   record.Group // the latest group observed in this turn
}

// Log returns a loop's Log. The stream must track slots.
func (r *Replicator) Log(loop int) *Log {
	return &Log{r: r, source: r.env.Stream.Source(loop), loop: loop}
}

// Observe implements worker.Log.
func (l *Log) Observe(slot uint16, _ uint64) { l.seen = max(l.seen, l.r.env.Stream.Slot(slot).Group) }

// ObserveAll implements worker.Log.
func (l *Log) ObserveAll() {
	if l.r.attached.Load() || l.r.logClosesGroups() {
		l.seen = l.r.env.Stream.Open()
	}
}

// BeginTurn implements worker.Log.
func (l *Log) BeginTurn() { l.source.BeginTurn(false) }

// EndTurn implements worker.Log.
func (l *Log) EndTurn() (barrier uint64) {
	barrier = uint64(max(l.seen, l.source.EndTurn()))
	if l.seen = 0; barrier <= l.r.env.Confirmed.Load() {
		return 0
	}
	return barrier
}

// Full implements worker.Log.
func (l *Log) Full() (barrier uint64, full bool) {
	if l.r.env.Full == nil {
		return 0, false
	}
	return l.r.env.Full(l.loop)
}

// FlushNow sends pending changes at once, because replies wait for them.
func (r *Replicator) FlushNow() {
	if r.logClosesGroups() {
		r.env.Stream.Flush() // the log's writer closes the group
		return
	}
	r.nudge()
}

// Barrier returns what Env.Confirmed must reach before a reply may reveal all changes made so far. Any goroutine may
// call it.
func (r *Replicator) Barrier() uint64 {
	l := Log{r: r}
	l.ObserveAll()
	return uint64(l.seen)
}

// A commitPoint is a group of changes that is confirmed once each follower has acknowledged the given number of
// frames.
type commitPoint struct {
	group record.Group
	after map[*follower]uint64
	at    time.Time
}

// advanceCommitPoint releases the replies whose changes have reached all replicas. The parameter is the last group that
// was sent.
func (snd *sender) advanceCommitPoint(group record.Group) {
	if snd.env.Confirmed == nil {
		return
	}
	if n := len(snd.commitPoints); group > snd.confirmedGroup && !snd.holdsEarly() && (n == 0 || snd.commitPoints[n-1].group < group) {
		m := commitPoint{group: group, after: map[*follower]uint64{}, at: time.Now()}
		for _, f := range snd.followers {
			f.seal()
			m.after[f] = min(f.lastChange, f.sealed) // later frames belong to syncs of other slots
		}
		snd.commitPoints = append(snd.commitPoints, m)
	}
	if snd.mustCut {
		snd.mustCut = false
		snd.cut()
		snd.env.WaitWoken() // until the connections are closed
	}
	before := snd.confirmedGroup
	for len(snd.commitPoints) > 0 && snd.isConfirmed(&snd.commitPoints[0]) {
		snd.confirmedGroup = snd.commitPoints[0].group
		snd.commitPoints = snd.commitPoints[1:]
	}
	if snd.confirmedGroup != before {
		snd.env.Confirmed.Store(uint64(snd.confirmedGroup))
		snd.env.OnConfirmed()
	}
}

// isConfirmed reports whether all replicas have a group. A follower that missed changes holds replies back until the
// topology has removed it from the replica set.
func (snd *sender) isConfirmed(m *commitPoint) bool {
	if snd.env.Logged != nil && snd.env.Logged.Load() < uint64(m.group) {
		return false
	}
	for f, n := range m.after {
		if snd.followers[f.id] == f && (f.failed && f.mayCountAsInSync() || f.acked < n) {
			return false
		}
	}
	return true
}

// abandon is called when a follower will never acknowledge some changes. An owner may confirm those changes once the
// voters have dropped the follower. A former owner must not confirm them, because the slot's next owner may start from
// that follower's data.
func (snd *sender) abandon() {
	snd.mustCut = snd.mustCut || snd.confirmedGroup < snd.lostUpTo
}

// noteLostSlots is called when this node has made its last changes to some slots. If any of those changes are still
// unsent, they will have no recipients.
func (snd *sender) noteLostSlots(allSent bool) {
	snd.lostUpTo, snd.mustCut = snd.env.Stream.Given(), snd.mustCut || !allSent
	for _, f := range snd.followers {
		if f.failed && f.mayCountAsInSync() {
			snd.abandon()
		}
	}
}
