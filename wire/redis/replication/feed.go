package replication

import (
	"encoding/binary"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const (
	// saidMost is how many bytes of messages do, before more of them are lost.
	saidMost = 64 << 20
	// appendMost is about how much Append adds at a time.
	appendMost = 256 << 10
	// heldMost is how many keys a feed knows something about, before it forgets what it can.
	heldMost = 1 << 16
)

// ErrReplicaBehind means that the replica needs a full resynchronization.
var ErrReplicaBehind = errors.New("feed: the replica is too far behind")

// A Feed produces the replication stream for one replica. It belongs to the event loop of that replica's session.
type Feed struct {
	stream *effects.Stream
	queue  *effects.Queue
	translator
	encoder rdb.Encoder
	payload []byte

	whole   []key        // that are sent whole, in order
	waiting map[key]bool // the same
	dumping bool         // and nothing is told but by whole
	emptied bool         // the store's database 0, meanwhile
	group   record.Group // that was told last
	order   []placed     // of a group's records

	saying sync.Mutex
	said   []byte // under saying

	asked    atomic.Pointer[AckRequest] // the last one
	answered uint64                     // the number of that which was told
}

// key is one of the store's: its database, which no client sees, and its name.
type key struct {
	db   uint16
	name string
}

// placed is where a record begins, by its slot and sequence.
type placed struct {
	rank uint64
	at   int
}

// NewFeed starts to follow a store's changes. A dump that begins afterwards contains all earlier changes. wake is
// called when there is something to send.
func NewFeed(stream *effects.Stream, databases func() []uint16, queueMost int, wake func()) *Feed {
	f := &Feed{stream: stream, queue: effects.NewQueue(queueMost, wake), waiting: map[key]bool{}, dumping: true}
	stream.FlushSoon() // what is older is in the dump
	stream.Follow(f.queue)
	f.databases, f.held, f.selected = slices.Clone(databases()), map[key]*held{}, -1
	return f
}

// Close ends it.
func (f *Feed) Close() { f.stream.Detach(f.queue) }

// Note has the changes that were made while the dump is on its way told after it.
func (f *Feed) Note() error {
	for {
		_, records, lost := f.queue.Next()
		if lost {
			return ErrReplicaBehind
		}
		if records == nil {
			return nil
		}
		for at := 0; at < len(records); {
			r, n := record.ParseChecked(records[at:])
			at += n
			switch {
			case r.Kind == record.KindFlushAll:
				f.emptied = true // what there is since then has changed since then
			case r.Kind == record.KindState:
			case r.DB == tableDB:
				if !f.isTable(tableOf(&r)) {
					return ErrReplicaBehind // the dump has some keys in one database, and some in another
				}
			default:
				f.send(key{uint16(r.DB), string(r.Key)})
			}
		}
	}
}

// Dumped ends the dump: changes are told from now on.
func (f *Feed) Dumped() { f.dumping = false }

// send has a key sent whole.
func (f *Feed) send(k key) {
	if !f.waiting[k] {
		f.waiting[k] = true
		f.whole = append(f.whole, k)
	}
}

// Say has the replica told something that is no change of a key. Any goroutine may call it.
func (f *Feed) Say(words ...string) {
	f.saying.Lock()
	defer f.saying.Unlock()
	if len(f.said) < saidMost || words[0] == "FUNCTION" {
		f.said = resp.AppendRequest(f.said, words...)
	}
}

// repeat appends what it was to be told. Like Redis it begins with a database.
func (f *Feed) repeat() {
	f.saying.Lock()
	defer f.saying.Unlock()
	if len(f.said) > 0 && f.selected < 0 {
		f.selected = 0
		f.write("SELECT", number(0))
	}
	f.out.Buf = append(f.out.Buf, f.said...)
	f.said = nil
}

// An AckRequest asks the replica for its offset, once a given group of changes has been sent.
type AckRequest struct {
	Number uint64
	Group  record.Group
}

// GetAckCommand is REPLCONF GETACK. The replica answers with its offset before this command.
const GetAckCommand = "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n"

// Ask has the replica asked. Any goroutine may call it.
func (f *Feed) Ask(q *AckRequest) { f.asked.Store(q) }

// Told is the number of the last Question that Append has written.
func (f *Feed) Told() uint64 { return f.answered }

// Unasked reports whether a Question waits for its group.
func (f *Feed) Unasked() bool {
	q := f.asked.Load()
	return q != nil && q.Number > f.answered
}

// Append appends commands, a part of what there is. Nothing is locked. more: there is more.
func (f *Feed) Append(dst []byte, s *object.Space, nowMS int64) (out []byte, more bool, err error) {
	if f.dumping {
		return dst, false, f.Note()
	}
	f.out.Buf = dst
	f.repeat()
	defer func() { f.out.Buf = nil }()
	if f.emptied {
		f.emptied = false
		f.flush(0)
	}
	q, whole := f.asked.Load(), false
	if q != nil && q.Number > f.answered {
		whole = f.stream.Flush() >= q.Group
	}
	for from := len(dst); ; {
		if err := f.sendWhole(s, nowMS, from+appendMost); err != nil {
			return f.out.Buf, false, err
		}
		if len(f.out.Buf)-from >= appendMost {
			return f.out.Buf, true, nil
		}
		group, records, lost := f.queue.Next()
		switch {
		case lost:
			return f.out.Buf, false, ErrReplicaBehind
		case records == nil:
			if whole {
				f.out.Buf = append(f.out.Buf, GetAckCommand...)
				f.answered = q.Number
			}
			return f.out.Buf, false, nil
		}
		f.tell(records)
		f.group = group
		f.forget()
	}
}

// sendWhole sends the keys that wait for it, until the reply is so long.
func (f *Feed) sendWhole(s *object.Space, nowMS int64, most int) error {
	for len(f.whole) > 0 && len(f.out.Buf) < most {
		k := f.whole[0]
		f.whole = f.whole[1:]
		delete(f.waiting, k)
		db, ok := f.clientDB(k.db)
		if !ok {
			continue // nobody's
		}
		name := []byte(k.name)
		s.SelectStored(k.db)
		s.Lock(name, nowMS)
		v := s.View(name)
		switch {
		case v == nil:
			delete(f.held, k)
			f.command(db, "DEL", name)
		case !v.HasString():
			s.Unlock()
			return errOnFlash
		case v.Type == object.TypeHash && v.Hash().EarliestExpiryMS() != 0:
			f.held[k] = hold(v, f.stream.Open())
			f.sendTimedHash(db, name, v)
		default:
			f.held[k] = hold(v, f.stream.Open())
			f.payload = f.encoder.AppendDump(f.payload[:0], v)
			f.command(db, "RESTORE", name, number(v.ExpiresAtMS), f.payload, []byte("REPLACE"), []byte("ABSTTL"))
		}
		s.Unlock()
		if cap(f.payload) > appendMost {
			f.payload = nil
		}
	}
	return nil
}

// errOnFlash: DUMP cannot give it, either.
var errOnFlash = errors.New("feed: a value is on flash")

// tell tells of a group's changes, as one transaction.
func (f *Feed) tell(records []byte) {
	f.begin()
	defer f.end()
	f.order = f.order[:0]
	flushed := map[uint64]uint64(nil) // by slot: the sequence up to which database 0 is empty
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

// marksOf takes a flush's marks apart: sequence << 14 | slot each.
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

// forget forgets keys, when there are many: those of which no change can come that was made before they were sent.
func (f *Feed) forget() {
	if len(f.held) < heldMost {
		return
	}
	for k, h := range f.held {
		if h.group <= f.group {
			delete(f.held, k)
		}
	}
}
