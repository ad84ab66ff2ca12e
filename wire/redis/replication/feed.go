package replication

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	// queuedBytesMax limits the bytes of queued messages. Further messages are dropped.
	queuedBytesMax = 64 << 20
	// appendBytesMax is the approximate number of bytes that one Append adds.
	appendBytesMax = 256 << 10
	// flashReadBytes is what a read from flash counts towards appendBytesMax, so that one Append waits for at most 16.
	flashReadBytes = appendBytesMax / 16
	// heldKeysMax is the number of keys that a feed tracks before it drops the entries that it no longer needs.
	heldKeysMax = 1 << 16
)

// ErrReplicaBehind means that the replica needs a full resynchronization.
var ErrReplicaBehind = errors.New("feed: the replica is too far behind")

// A Feed produces the replication stream for one replica. It belongs to the event loop of that replica's session.
type Feed struct {
	stream *effects.Stream
	queue  *effects.Queue
	wake   func()
	translator
	encoder rdb.Encoder
	payload []byte

	whole   []key        // keys to be sent whole, in order
	waiting map[key]bool // the same keys as a set
	dumping bool         // the dump is being sent, so changed keys are only queued in the field `whole`
	emptied bool         // the store's database 0 was flushed during the dump
	group   record.Group // the last group that was sent
	covered record.Group // the stream has all changes up to this group, including the keys that are sent whole
	order   []placed     // the records of a group, sorted

	replaced []int // the client databases that a change of the database table flushed during the dump

	queuedMu  sync.Mutex
	functions []byte // FUNCTION commands from QueueCommand; guarded by queuedMu
	messages  []byte // its other commands; guarded by queuedMu

	// A message follows the changes that were made before it, because a subscriber may read them.
	due      []byte // messages that wait for dueAfter to be sent
	dueAfter record.Group

	asked    atomic.Pointer[AckRequest] // the latest request
	answered uint64                     // the number of the last request that was sent

	closing atomic.Bool // CloseGroup's goroutine is running

	lead func() (ahead int64, group record.Group) // see padding.go; nil: the stream gets no padding
}

// key identifies a key by its name and the store's database number, which clients do not see.
type key struct {
	db   uint16
	name string
}

// The type `placed` holds a record's offset and its sort key, which consists of its slot and sequence number.
type placed struct {
	rank uint64
	at   int
}

// NewFeed starts to follow a store's changes. A dump that begins afterwards contains all earlier changes. The callback
// `wake` is called when there is something to send.
func NewFeed(stream *effects.Stream, databases func() []uint16, queueBytesMax int, wake func()) *Feed {
	f := &Feed{stream: stream, queue: effects.NewQueue(queueBytesMax, wake), wake: wake, waiting: map[key]bool{}, dumping: true}
	stream.FlushSoon() // earlier changes are in the dump
	stream.Follow(f.queue)
	f.databases, f.held, f.selected = slices.Clone(databases()), map[key]*held{}, -1
	return f
}

// Close stops following the store's changes.
func (f *Feed) Close() { f.stream.Detach(f.queue) }

// CloseGroup is like Stream.FlushEventually, but wakes the feed's session after the wait. Each feed has its own goroutine
// for that, because the stream's goroutine may already be waiting for another caller. Any goroutine may call CloseGroup.
func (f *Feed) CloseGroup() bool {
	if f.stream.FlushSoon() {
		return true
	}
	if !f.closing.Swap(true) {
		go func() {
			f.stream.Flush()
			f.closing.Store(false)
			f.wake()
		}()
	}
	return false
}

// demand reports whether the feed has received a group. If not, it asks for the group, but does not wait.
func (f *Feed) demand(group record.Group) bool {
	if f.stream.Given() < group && f.CloseGroup() && f.stream.Given() < group {
		f.stream.Flush() // only wakes the log's writer
	}
	return f.stream.Given() >= group
}

// Note records the keys that change while the dump is being sent, so that they are sent after the dump.
func (f *Feed) Note() error {
	for {
		_, records, lost := f.queue.Next()
		if lost {
			return ErrReplicaBehind
		}
		if records == nil {
			return nil
		}
		var tables []record.Record
		for at := 0; at < len(records); {
			r, n := record.ParseChecked(records[at:])
			at += n
			switch {
			case r.Kind == record.KindFlushAll:
				f.emptied = true // any key that exists afterwards will be recorded as changed
			case r.Kind == record.KindState:
			case r.DB == tableDB:
				tables = append(tables, r)
			default:
				f.send(key{uint16(r.DB), string(r.Key)})
			}
		}
		slices.SortFunc(tables, func(a, b record.Record) int { return cmp.Compare(a.Stamp, b.Stamp) }) // a group is ordered by loop
		for i := range tables {
			if !f.noteTable(tableOf(&tables[i])) {
				return ErrReplicaBehind
			}
		}
	}
}

// noteTable adopts a table of databases that arrives during the dump. The dump may precede or follow the change. That
// does not matter for a flush, which is safe to repeat. It matters for a swap, so noteTable then returns false.
func (f *Feed) noteTable(list []uint16) bool {
	was := widened(f.databases, len(list))
	list = widened(list, len(was))
	for db, stored := range list {
		switch {
		case stored == was[db]:
		case slices.Contains(was, stored):
			return false
		case !slices.Contains(f.replaced, db):
			f.replaced = append(f.replaced, db)
		}
	}
	f.databases = list
	return true
}

// Dumped marks the end of the dump. Changes are sent from now on.
func (f *Feed) Dumped() { f.dumping = false }

// The method `send` queues a key to be sent whole.
func (f *Feed) send(k key) {
	if !f.waiting[k] {
		f.waiting[k] = true
		f.whole = append(f.whole, k)
	}
}

// QueueCommand queues a command that is not a change of a key, such as PUBLISH. Any goroutine may call it.
func (f *Feed) QueueCommand(words ...string) {
	f.queuedMu.Lock()
	defer f.queuedMu.Unlock()
	if words[0] == "FUNCTION" {
		f.functions = resp.AppendRequest(f.functions, words...)
	} else if len(f.messages) < queuedBytesMax {
		f.messages = resp.AppendRequest(f.messages, words...)
	}
}

// takeQueued writes the queued FUNCTION commands, and takes the next messages if the earlier ones have been sent.
func (f *Feed) takeQueued() {
	f.queuedMu.Lock()
	defer f.queuedMu.Unlock()
	if f.writeQueued(&f.functions); f.due == nil {
		f.due, f.dueAfter, f.messages = f.messages, f.stream.Open(), nil
	}
}

func (f *Feed) hasQueuedFunctions() bool {
	f.queuedMu.Lock()
	defer f.queuedMu.Unlock()
	return len(f.functions) > 0
}

// writeQueued moves commands to the output. Like Redis, it starts the stream with a SELECT.
func (f *Feed) writeQueued(commands *[]byte) {
	if len(*commands) > 0 && f.selected < 0 {
		f.selected = 0
		f.write("SELECT", number(0))
	}
	f.out.Buf = append(f.out.Buf, *commands...)
	*commands = nil
}

// HasPendingMessages reports whether messages are still waiting for earlier changes to be sent.
func (f *Feed) HasPendingMessages() bool {
	f.queuedMu.Lock()
	defer f.queuedMu.Unlock()
	return f.due != nil || f.messages != nil
}

// An AckRequest asks the replica for its offset, once a given group of changes has been sent.
type AckRequest struct {
	Number uint64
	Group  record.Group
}

// GetAckCommand is REPLCONF GETACK. The replica answers with the offset that it had reached before this command.
const GetAckCommand = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"

// Ask schedules a REPLCONF GETACK for q. Any goroutine may call it.
func (f *Feed) Ask(q *AckRequest) { f.asked.Store(q) }

// LastAckRequest returns the number of the last AckRequest that Append has written.
func (f *Feed) LastAckRequest() uint64 { return f.answered }

// HasPendingAckRequest reports whether an AckRequest is still waiting for its group to be sent.
func (f *Feed) HasPendingAckRequest() bool {
	q := f.asked.Load()
	return q != nil && q.Number > f.answered
}

// Append appends some of the pending commands to dst, and reports whether there are more. The caller must hold no key
// locks.
func (f *Feed) Append(dst []byte, s *object.Space, nowMS int64) (out []byte, more bool, err error) {
	if f.dumping {
		return dst, false, f.Note()
	}
	f.out.Buf = dst
	q, whole := f.asked.Load(), false // first, so that the request follows the functions that it covers
	f.takeQueued()
	defer func() { f.out.Buf = nil }()
	if f.emptied {
		f.emptied = false
		f.flush(0)
	}
	for _, db := range f.replaced {
		f.command(db, "FLUSHDB")
	}
	f.replaced = nil
	if q != nil && q.Number > f.answered {
		whole = f.demand(q.Group)
	}
	if f.due != nil {
		f.demand(f.dueAfter)
	}
	for from, given := len(dst), f.stream.Given(); ; {
		if err := f.sendWhole(s, nowMS, from+appendBytesMax); err != nil {
			return f.out.Buf, false, err
		}
		if len(f.whole) == 0 && f.group >= f.dueAfter {
			f.writeQueued(&f.due)
		}
		if len(f.whole) > 0 || len(f.out.Buf)-from >= appendBytesMax {
			return f.out.Buf, true, nil
		}
		group, records, lost := f.queue.Next()
		switch {
		case lost:
			return f.out.Buf, false, ErrReplicaBehind
		case records == nil:
			if given >= f.dueAfter {
				f.writeQueued(&f.due)
			}
			if f.pad(len(f.out.Buf)-from, given) {
				return f.out.Buf, true, nil
			}
			if !f.hasQueuedFunctions() {
				f.covered = max(given, f.group)
			}
			if whole {
				f.out.Buf = append(f.out.Buf, GetAckCommand...)
				f.answered = q.Number
			}
			return f.out.Buf, false, nil
		}
		f.writeGroup(records)
		f.group = group
		f.forget()
	}
}

// sendWhole sends the keys that are queued to be sent whole, until the output has reached the given size.
func (f *Feed) sendWhole(s *object.Space, nowMS int64, most int) error {
	for len(f.whole) > 0 && len(f.out.Buf) < most {
		k := f.whole[0]
		f.whole = f.whole[1:]
		delete(f.waiting, k)
		db, ok := f.clientDB(k.db)
		if !ok {
			continue // no client database maps to it
		}
		name := []byte(k.name)
		s.SelectStored(k.db)
		s.Lock(name, nowMS)
		v, err := s.View(name), error(nil)
		switch {
		case v == nil:
			f.sendAbsent(db, k, name)
		case !v.HasString():
			most -= flashReadBytes
			err = f.sendFromFlash(db, k, v)
		case v.Type == object.TypeHash && v.Hash().EarliestExpiryMS() != 0:
			f.held[k] = hold(v, f.stream.Open())
			f.sendTimedHash(db, name, v)
		default:
			f.held[k] = hold(v, f.stream.Open())
			f.payload = f.encoder.AppendDump(f.payload[:0], v)
			f.restore(db, v)
		}
		if s.Unlock(); err != nil {
			return err
		}
		if cap(f.payload) > appendBytesMax {
			f.payload = nil
		}
	}
	return nil
}

// sendAbsent removes a key that the store no longer has.
func (f *Feed) sendAbsent(db int, k key, name []byte) {
	f.held[k] = &held{absent: true, group: f.stream.Open()}
	f.command(db, "DEL", name)
}

// sendFromFlash sends a string that is on flash. A value that flash has dropped counts as evicted. The key is locked.
func (f *Feed) sendFromFlash(db int, k key, v *object.View) error {
	switch value, err := v.ReadString(nil); {
	case errors.Is(err, slab.ErrLost):
		f.sendAbsent(db, k, v.Name)
	case err != nil:
		return err
	default:
		f.held[k] = hold(v, f.stream.Open())
		f.payload = f.encoder.AppendStringDump(f.payload[:0], value)
		f.restore(db, v)
	}
	return nil
}

// restore writes a RESTORE of a key with f.payload.
func (f *Feed) restore(db int, v *object.View) {
	f.command(db, "RESTORE", v.Name, number(v.ExpiresAtMS), f.payload, []byte("REPLACE"), []byte("ABSTTL"))
}

// writeGroup writes a group's changes as one transaction.
func (f *Feed) writeGroup(records []byte) {
	f.begin()
	defer f.end()
	f.order = f.order[:0]
	flushed := map[uint64]uint64(nil) // by slot: the sequence number up to which database 0 was flushed
	for at := 0; at < len(records); {
		kind, stamp, n := record.Peek(records[at:])
		switch kind {
		case record.KindFlushAll:
			r, _ := record.ParseChecked(records[at:])
			flushed = marksOf(flushed, r.Value)
		case record.KindState, record.KindMark:
		default:
			f.order = append(f.order, placed{stamp<<(64-slotBits) | stamp>>slotBits, at})
		}
		at += n
	}
	slices.SortFunc(f.order, func(a, b placed) int {
		if a.rank != b.rank {
			return map[bool]int{true: -1, false: 1}[a.rank < b.rank]
		}
		return a.at - b.at
	})
	f.moveDatabases(records)
	if flushed != nil {
		f.flush(0)
	}
	for _, p := range f.order {
		r, _ := record.ParseChecked(records[p.at:])
		k := key{uint16(r.DB), string(r.Key)}
		if r.DB == 0 && flushed != nil && r.Stamp>>slotBits <= flushed[r.Stamp&slotMask] || f.waiting[k] {
			continue
		}
		if db, ok := f.clientDB(k.db); ok && !f.change(db, k, &r) {
			f.send(k)
		}
	}
}

const (
	slotBits = 14
	slotMask = 1<<slotBits - 1
)

// marksOf decodes the marks of a flush into the map `flushed`. Each mark is sequence << 14 | slot.
func marksOf(flushed map[uint64]uint64, marks []byte) map[uint64]uint64 {
	if flushed == nil {
		flushed = map[uint64]uint64{}
	}
	for ; len(marks) >= 8; marks = marks[8:] {
		mark := binary.LittleEndian.Uint64(marks)
		flushed[mark&slotMask] = max(flushed[mark&slotMask], mark>>slotBits)
	}
	return flushed
}

// forget shrinks f.held when it is large. It drops a key's entry once all changes from before the key's transfer have
// arrived.
func (f *Feed) forget() {
	if len(f.held) < heldKeysMax {
		return
	}
	for k, h := range f.held {
		if h.group <= f.group {
			delete(f.held, k)
		}
	}
}
