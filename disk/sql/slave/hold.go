package slave

import (
	"context"
	"time"

	"github.com/pandabeardb/panda/disk/sql/applier"
)

// Hold keeps the SQL thread from beginning another group until the returned function is called. It waits for the
// current group to end, for at most `patience`. The thread still counts as running, and can be stopped.
func (s *Slave) Hold(patience time.Duration) (release func()) {
	s.held.Store(true)
	for began := time.Now(); s.applying.Load() && time.Since(began) < patience; {
		time.Sleep(interruptInterval)
	}
	return func() { s.update(func() { s.held.Store(false) }) }
}

// beginGroup waits while the thread is held. It sets the flag `applying` before it reads the flag `held`, and Hold does
// the reverse, so at least one of them sees the other's flag.
func (t *sqlThread) beginGroup(ctx context.Context) error {
	for t.applying.Store(true); t.held.Load(); t.applying.Store(true) {
		if t.applier.Merged() > 0 { // commit now, so that clients do not wait for the locks of merged groups
			if err := t.applier.Commit(); err != nil {
				return err
			}
		}
		t.applying.Store(false)
		t.mu.Lock()
		changed := t.nextChange()
		t.mu.Unlock()
		if t.held.Load() {
			select {
			case <-changed:
			case <-ctx.Done():
				return applier.ErrInterrupted
			}
		}
	}
	return nil
}
