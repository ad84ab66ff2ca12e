package appliance

import (
	"errors"
	"os"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/netio"
)

// turns lets a goroutine wait until every loop has finished its current turn, and so has acted on its earlier
// decisions.
type turns struct {
	net    *netio.Server
	busy   []atomic.Uint64 // odd while the loop is in a turn
	asked  atomic.Uint64
	passed []atomic.Uint64 // for each loop, the last value of the field `asked` that the loop has seen
	idle   [2]*os.File     // a pipe that is never written; loops watch it to get a callback after each batch
}

// turnsMax limits the wait, because the loops of a stopping node have already ended.
const turnsMax = time.Second

func watchTurns(server *netio.Server, loops int) (*turns, error) {
	t := &turns{net: server, busy: make([]atomic.Uint64, loops), passed: make([]atomic.Uint64, loops)}
	var err error
	if t.idle[0], t.idle[1], err = os.Pipe(); err != nil {
		return nil, err
	}
	for i := range loops {
		before := func() { t.busy[i].Store(t.busy[i].Load() | 1) }
		err = errors.Join(err, server.Watch(i, netio.Watched{FD: int(t.idle[0].Fd()), Ready: func() {}, BeforeBatch: before, AfterBatch: func() {
			t.busy[i].Store((t.busy[i].Load() | 1) + 1)
			if asked := t.asked.Load(); t.passed[i].Load() != asked {
				t.passed[i].Store(asked)
			}
		}}))
	}
	return t, err
}

// ended waits until every loop has left its current turn. It does not wake an idle loop, which will see the current
// state when it next runs.
func (t *turns) ended() {
	before := make([]uint64, len(t.busy))
	for i := range t.busy {
		before[i] = t.busy[i].Load()
	}
	for from := time.Now(); time.Since(from) < turnsMax; time.Sleep(50 * time.Microsecond) {
		all := true
		for i, was := range before {
			all = all && (was&1 == 0 || t.busy[i].Load() != was)
		}
		if all {
			return
		}
	}
}

// woken waits until all loops have handled their wakeups.
func (t *turns) woken() {
	asked := t.asked.Add(1)
	for i := range t.passed {
		t.net.Wake(i)
	}
	for from := time.Now(); time.Since(from) < turnsMax; time.Sleep(100 * time.Microsecond) {
		all := true
		for i := range t.passed {
			all = all && t.passed[i].Load() >= asked
		}
		if all {
			return
		}
	}
}

func (t *turns) close() error { return errors.Join(t.idle[0].Close(), t.idle[1].Close()) }
