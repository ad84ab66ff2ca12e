package sqlcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/disk/sql"
)

// attemptsMax is how many attempts a move gets before it fails. The loss of a leader does not count.
const attemptsMax = 3

// A mover executes the home shard's sql.Moves while this node leads that shard. Moves therefore continue without the
// command that started them, and after any crash.
type mover struct {
	wake     chan struct{}
	activity atomic.Pointer[string] // the current activity, for the status; nil if the mover is idle
	failures map[string]int         // failure counts by database

	mu        sync.Mutex
	cancelled map[string]bool    // databases whose moves were cancelled and have not been restarted
	interrupt context.CancelFunc // cancels the running makeMoves
}

// cancel cancels the moves of the named databases. If another database is being copied, its copy starts again.
func (m *mover) cancel(names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.cancelled == nil {
		m.cancelled = map[string]bool{}
	}
	before := len(m.cancelled)
	for _, name := range names {
		m.cancelled[name] = true
	}
	if len(m.cancelled) > before && m.interrupt != nil {
		m.interrupt()
		signal(m.wake)
	}
}

func (m *mover) uncancel(names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, name := range names {
		delete(m.cancelled, name)
	}
}

// begin returns the databases whose moves were cancelled, and registers `interrupt` to be called when more moves are
// cancelled.
func (m *mover) begin(interrupt context.CancelFunc) (cancelled map[string]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.interrupt = interrupt
	return maps.Clone(m.cancelled)
}

func (t *membership) runMoves() {
	t.mover.failures = map[string]int{}
	ticker := time.NewTicker(reconcileEvery)
	defer ticker.Stop()
	for {
		select {
		case <-t.ctx.Done():
			return
		case <-t.mover.wake:
		case <-ticker.C:
		}
		r := t.readyReplica(topology.HomeShard)
		if r == nil || !t.hasMovesToMake(r) {
			t.mover.activity.Store(nil)
		} else if err := r.WithMover(t.ctx, t.makeMoves); err != nil {
			t.noteMove("moves wait: %v", err)
		}
	}
}

func (t *membership) noteMove(format string, args ...any) {
	t.mover.activity.Store(new(fmt.Sprintf(format, args...)))
}

func (t *membership) hasMovesToMake(home *replica) bool {
	server := home.Server()
	if leader, _ := home.Group().Leader(); server == nil || leader != t.self {
		return false
	}
	m := t.view.Load().state.MySQL
	for name, state := range server.Moves().States {
		if state == sql.MoveWaiting || state == sql.MoveSwitched || state == sql.MoveDone && m.IsAtHome(name) || m.Destination(name) == topology.HomeShard {
			return true
		}
	}
	return false
}

// makeMoves makes one attempt to move each waiting database.
func (t *membership) makeMoves(ctx context.Context, home *sql.Server, m *sql.Mover) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	waiting := home.Moves().In(sql.MoveWaiting)
	cancelled := t.mover.begin(interrupt)
	if err := t.forgetVoidMoves(ctx, home, m); err != nil {
		return err
	}
	if err := t.finishMoves(ctx, home, m); err != nil {
		return err
	}
	for _, name := range waiting {
		if cancelled[name] && home.Moves().States[name] == sql.MoveWaiting {
			if err := t.giveUp(ctx, m, name, "its move was cancelled"); err != nil {
				return err
			}
		}
	}
	waiting = slices.DeleteFunc(waiting, func(name string) bool { return home.Moves().States[name] != sql.MoveWaiting })
	if len(waiting) == 0 {
		return nil
	}
	if !t.member.AllReadResults() {
		return errOlderNode
	}
	t.noteMove("the moves wait for DDL that is running")
	if err := m.AwaitDefinitions(ctx); err != nil {
		return err
	}
	obstacles, err := home.Obstacles(waiting) // clients cannot add new obstacles to a waiting database
	for i := 0; i < len(waiting) && err == nil; i++ {
		name := waiting[i]
		if reason := obstacles[name]; reason != "" {
			err = t.giveUp(ctx, m, name, reason)
			continue
		}
		t.noteMove("moving %s, and %d more after it", name, len(waiting)-i-1)
		if err = t.attemptMove(ctx, m, name); err == nil {
			err = t.finishMoves(ctx, home, m)
		}
	}
	return err
}

// forgetVoidMoves removes the move records that contradict the topology. A recovery may have rolled back either the
// records or the topology, and the directory may come from another cluster.
func (t *membership) forgetVoidMoves(ctx context.Context, home *sql.Server, m *sql.Mover) error {
	stored := home.Moves() // read the moves first, because a move is stored only after the topology lists its database
	if err := (directory{t}).Refresh(ctx); err != nil {
		return err
	}
	placement, void := t.view.Load().state.MySQL, map[string]bool{}
	for name, state := range stored.States {
		if placement.Destination(name) == topology.HomeShard || state == sql.MoveWaiting && !placement.IsAtHome(name) {
			void[name] = true
		}
	}
	if len(void) == 0 {
		return nil
	}
	return m.Update(func(all *sql.Moves) {
		maps.DeleteFunc(all.States, func(name string, _ sql.MoveState) bool { return void[name] })
	})
}

// attemptMove tries once to move a database. It returns an error only if the failure also prevents all other moves.
func (t *membership) attemptMove(ctx context.Context, m *sql.Mover, name string) error {
	err := m.Move(ctx, name)
	switch {
	case err == nil:
		delete(t.mover.failures, name)
		return nil
	case errors.Is(err, sql.ErrNotLeader) || ctx.Err() != nil:
		return err
	}
	t.node.config.Log.Warn("[mysql] an attempt to move a database failed", "database", name, "error", err)
	t.noteMove("%s will be moved again: %v", name, err)
	if !errors.Is(err, sql.ErrLinkLost) {
		t.mover.failures[name]++
	}
	if t.mover.failures[name] < attemptsMax {
		return nil
	}
	return t.giveUp(ctx, m, name, err.Error())
}

func (t *membership) giveUp(ctx context.Context, m *sql.Mover, name, reason string) error {
	if t.view.Load().readyShard(t.view.Load().state.MySQL.Destination(name)) != nil {
		if err := m.DiscardCopy(ctx, name); err != nil { // no client sees the partial copy, and the next move drops it
			t.node.config.Log.Warn("[mysql] a partial copy of a database may be left on a shard", "database", name, "error", err)
		}
	}
	t.node.config.Log.Warn("[mysql] a database stays in the home shard", "database", name, "reason", reason)
	delete(t.mover.failures, name)
	return m.Update(func(all *sql.Moves) {
		if all.States[name] == sql.MoveWaiting {
			all.States[name], all.Reasons[name] = sql.MoveFailed, reason
		}
	})
}

// finishMoves records in the topology which databases have left the home shard, and then drops their originals.
func (t *membership) finishMoves(ctx context.Context, home *sql.Server, m *sql.Mover) error {
	stored := home.Moves()
	untold := slices.DeleteFunc(slices.Clone(t.view.Load().state.MySQL.AtHome), func(name string) bool { return !stored.States[name].HasLeft() })
	if len(untold) > 0 {
		if err := t.member.ChangeMySQL(ctx, &topology.MySQLChange{Moved: untold}); err != nil {
			return err
		}
		t.member.AwaitPropagation(ctx) // until other nodes have the new topology, they list the original database
	}
	for _, name := range stored.In(sql.MoveSwitched) {
		if err := m.DropOriginal(ctx, name); err != nil {
			return fmt.Errorf("dropping the original of %s: %w", name, err)
		}
		t.node.config.Log.Info("[mysql] a database has moved", "database", name, "shard", t.view.Load().state.MySQL.Destination(name))
	}
	return nil
}
