package binlog

import (
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"iter"
)

// A Sequencer writes the files of a Log that several replicas share. It is the pipeline's disk.CommitLog, and the Log
// delegates all other changes of the files to the Sequencer.
type Sequencer interface {
	// Rotate ends the active file. With ifFull it does so only if the file has reached its size limit.
	Rotate(ifFull bool) error
	Reset() error
	Purge(keep func(logfiles.FileInfo) bool) ([]logfiles.FileInfo, error)
	AddPurged(choose func() (gtid.Set, error)) error
	Close() error
}

// NewSharedLog returns a Log whose files a Sequencer has opened.
func NewSharedLog(o LogOptions, files *logfiles.Set, s Sequencer) *Log {
	l := newLog(o, files)
	l.sequencer = s
	return l
}

// BeginTerm advances table IDs and XIDs so that they differ from those of earlier leaders, since readers cache table
// maps by ID.
func (l *Log) BeginTerm(term uint64) {
	const tableIDBits, xidBits = 16, 40
	l.lastXID.Store(term << xidBits)
	l.tablesMu.Lock()
	defer l.tablesMu.Unlock()
	l.tableIDs, l.lastTableID = nil, term<<tableIDBits
}

// FileHead returns the events that begin a new file. If `first` is set, they signal that all earlier sessions
// have ended.
func (l *Log) FileHead(first bool, previous gtid.Set) []byte {
	h := l.Header()
	created := uint32(0)
	if first {
		created = h.Timestamp
	}
	h.Flags = FlagInUse
	if l.IsNewer() {
		checksum := l.options.Settings().Checksum
		head := AppendNewerFormat(nil, h, l.origin.appendTo(l.options.Version), created, checksum)
		head, _ = AppendPlaced(head, AppendPreviousGTIDs(nil, h, previous), uint64(len(Magic)+len(head)), checksum) // the event is whole
		return head
	}
	head := AppendFormat(nil, h, l.origin.appendTo(l.options.Version), created)
	SetEnd(head, uint32(len(Magic)+len(head)))
	return head
}

// PlaceEvents sets the end positions of whole events that will be written at an offset.
func PlaceEvents(events []byte, offset uint64) error {
	for len(events) > 0 {
		event, rest, err := CutEvent(events)
		if err != nil {
			return err
		}
		offset += uint64(len(event))
		SetEnd(event, uint32(offset))
		events = rest
	}
	return nil
}

// Events yields the events of a sequence, up to the first incomplete one.
func Events(events []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := events; len(rest) > 0; {
			event, after, err := CutEvent(rest)
			if rest = after; err != nil || !yield(event) {
				return
			}
		}
	}
}

// CutEvent splits the first event off a sequence of whole events.
func CutEvent(events []byte) (event, rest []byte, err error) {
	h, err := ParseHeader(events)
	if err != nil || h.Size < HeaderSize || int64(h.Size) > int64(len(events)) {
		return nil, nil, ErrCorrupt
	}
	return events[:h.Size], events[h.Size:], nil
}

// TypeOfEvent returns the type of an event that CutEvent has returned.
func TypeOfEvent(event []byte) EventType { return EventType(event[typeOffset]) }
