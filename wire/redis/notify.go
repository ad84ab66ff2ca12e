package redis

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// notifyIn publishes keyspace events. Their keys are still locked, so the events of one key keep their order.
func (w *worker) notifyIn(db uint16, events []command.Event) {
	if len(events) == 0 || !w.server.hub.Any() {
		return
	}
	defer w.unlockMessages(w.lockMessages())
	w.publishEnds()
	for _, e := range events {
		w.publishEvent(db, e)
	}
}

func (w *worker) publishEvent(number uint16, e command.Event) {
	if e.Class == 0 { // see publishInOrder
		w.publishTo(subscriptionKind(e.In), e.Name, e.Key, func(s *session) bool { return !w.sendsAtOnce(s) })
		return
	}
	want := command.Class(w.server.knobs.events.Load())
	if e.Class&want == 0 || !w.server.hub.Any() {
		return
	}
	db := strconv.Itoa(int(number))
	if e.In != 0 {
		db = strconv.Itoa(int(e.In - 1))
	}
	if want&command.ClassKeyspace != 0 {
		w.publish(channelSubscription, "__keyspace@"+db+"__:"+string(e.Key), []byte(e.Name))
	}
	if want&command.ClassKeyevent != 0 {
		w.publish(channelSubscription, "__keyevent@"+db+"__:"+e.Name, e.Key)
	}
}

// The method `keep` holds events until the end of the transaction or script. It records their database, because the
// client may select another database before then.
func (w *worker) keep(db uint16, events []command.Event) {
	if w.server.knobs.events.Load() == 0 {
		return
	}
	for _, e := range events {
		if e.In == 0 {
			e.In = db + 1
		}
		w.events = append(w.events, e)
	}
}

// noteNew records a "new" event for each key that a command has created. A key is not new if it was removed only to
// store the result of a command such as ZUNIONSTORE.
func (w *worker) noteNew(changes []object.Change, events []command.Event) {
	for i, c := range changes {
		if c.What&object.Made == 0 {
			continue
		}
		replaced := i > 0 && changes[i-1].What == object.Removed && changes[i-1].DB == c.DB && bytes.Equal(changes[i-1].Name, c.Name)
		if replaced && !reportsRemoval(events, c.Name) && !reportsRemoval(w.events, c.Name) {
			continue
		}
		w.fresh = append(w.fresh, command.Event{Class: command.ClassNew, Name: "new", Key: c.Name, In: w.server.clientDB(c.DB) + 1})
	}
}

// reportsRemoval reports whether one of the events says that a key was removed.
func reportsRemoval(events []command.Event, key []byte) bool {
	return slices.ContainsFunc(events, func(e command.Event) bool {
		return e.Class != 0 && bytes.Equal(e.Key, key) && (e.Name == "del" || e.Name == "restore" || strings.HasSuffix(e.Name, "_from"))
	})
}

// withNewKeys merges the "new" events in `fresh` into `events`. Each goes before the first event of its key, and before
// the event that names the source of a renamed or moved key.
func withNewKeys(events, fresh []command.Event) (all []command.Event) {
	waiting := map[string][]command.Event{}
	for _, e := range fresh {
		waiting[string(e.Key)] = append(waiting[string(e.Key)], e)
	}
	take := func(key []byte) {
		if list := waiting[string(key)]; len(list) > 0 {
			all, waiting[string(key)] = append(all, list[0]), list[1:]
		}
	}
	for i, e := range events {
		switch {
		case e.Class == 0:
		case strings.HasSuffix(e.Name, "_from") && i+1 < len(events):
			take(events[i+1].Key)
		case e.Class != command.ClassKeyMiss && e.Name != "del":
			take(e.Key)
		}
		all = append(all, e)
	}
	for _, e := range fresh {
		take(e.Key)
	}
	return all
}

// The type `monitors` holds the clients that have run MONITOR. The list is immutable: adding or removing a client
// creates a new list.
type monitors struct {
	mu   sync.Mutex
	list atomic.Pointer[[]*session] // nil if there are no monitors
}

func (x *monitors) any() bool { return x.list.Load() != nil }

func (x *monitors) all() []*session {
	if p := x.list.Load(); p != nil {
		return *p
	}
	return nil
}

func (x *monitors) add(s *session) {
	x.mu.Lock()
	defer x.mu.Unlock()
	list := append(slices.Clone(x.all()), s)
	x.list.Store(&list)
}

func (x *monitors) remove(s *session) {
	x.mu.Lock()
	defer x.mu.Unlock()
	list := slices.DeleteFunc(slices.Clone(x.all()), func(o *session) bool { return o == s })
	if len(list) == 0 {
		x.list.Store(nil)
		return
	}
	x.list.Store(&list)
}

// feedMonitors sends a request to the MONITOR clients, unless the command is hidden from them.
func (s *session) feedMonitors(row *command.Spec, args [][]byte) {
	if s.worker.server.monitors.any() && row.Flags&(command.SkipMonitor|command.Admin) == 0 {
		s.sendToMonitors(row, args)
	}
}

func (s *session) sendToMonitors(row *command.Spec, args [][]byte) {
	from := "unix:" + s.peer.Local
	switch {
	case s.worker.call.Scripted:
		from = "lua"
	case s.peer.Network != "unix":
		from = s.peer.Remote
	}
	now := time.Now()
	line := fmt.Sprintf("+%d.%06d [%d %s]", now.Unix(), now.Nanosecond()/1000, s.db, from)
	for _, a := range row.HideSecrets(args) {
		line += " " + resp.Quote(string(a))
	}
	line += "\r\n"
	for _, other := range s.worker.server.monitors.all() {
		other.send(s.worker, []byte(line))
	}
}

func monitor(c *command.Call) {
	s := of(c)
	if !s.monitors {
		s.monitors = true
		s.shown.monitors.Store(true)
		s.worker.server.monitors.add(s)
	}
	c.OK()
}

func (s *session) stopMonitor() {
	if s.monitors {
		s.monitors = false
		s.shown.monitors.Store(false)
		s.worker.server.monitors.remove(s)
	}
}
