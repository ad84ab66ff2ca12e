package slave

import (
	"context"
	"sync"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/applier"
)

// Hold keeps the SQL thread from beginning another group until the returned function is called. It waits for the
// current group to end, for at most `patience`. The thread still counts as running, and can be stopped. Several
// holds may overlap.
func (s *Slave) Hold(patience time.Duration) (release func()) {
	s.holds.Add(1)
	for began := time.Now(); s.applying.Load() && time.Since(began) < patience; {
		time.Sleep(interruptInterval)
	}
	return sync.OnceFunc(func() { s.update(func() { s.holds.Add(-1) }) })
}

// PositionOfTables returns how much of the master's log the tables contain, while the caller has the global read lock.
// SHOW SLAVE STATUS may still have the position before the last commit. The result has no File unless the SQL thread runs.
// A Mark means that no position fits, because a group may be partly applied.
func (s *Slave) PositionOfTables() (p disk.SourcePosition, err error) {
	if !s.Running().SQL {
		s.mu.Lock()
		defer s.mu.Unlock()
		return disk.SourcePosition{Mark: s.applied.master.Mark}, nil
	}
	if _, p, err = s.options.Commits.StoredPositions(); p.File == applier.StartOfLog {
		p.LogPosition = disk.LogPosition{}
	}
	return p, err
}

// beginGroup waits while the thread is held. It sets the flag `applying` before it reads `holds`, and Hold does
// the reverse, so at least one of them sees the other's change.
func (t *sqlThread) beginGroup(ctx context.Context) error {
	for t.applying.Store(true); t.holds.Load() > 0; t.applying.Store(true) {
		if t.applier.Merged() > 0 { // commit now, so that clients do not wait for the locks of merged groups
			if err := t.applier.Commit(); err != nil {
				return err
			}
		}
		t.applying.Store(false)
		t.mu.Lock()
		changed := t.nextChange()
		t.mu.Unlock()
		if t.holds.Load() > 0 {
			select {
			case <-changed:
			case <-ctx.Done():
				return applier.ErrInterrupted
			}
		}
	}
	return nil
}
