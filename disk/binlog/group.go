package binlog

import (
	"encoding/binary"
	"io"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
)

// A Group holds the events that a slave applies as a unit: a transaction, a statement on non-transactional tables, or
// DDL. It implements disk.CommitRecord.
type Group struct {
	Head []byte // BEGIN, or all of a short group
	Body *Cache // may be nil
	Tail []byte // XID, COMMIT or ROLLBACK
	// WithEngine means that the group is valid only if InnoDB commits. If InnoDB has not committed, recovery removes the
	// group.
	WithEngine bool
	// Durable forces a sync of the log, regardless of sync_binlog.
	Durable bool
	// Note, Mark and Cascades are for the other replicas of a shared log, and are not written to its files.
	Note     []byte
	Mark     uint64
	Cascades *Cache // records whose offsets are in Body; may be nil
	// Source is a slave's position, which Log.Write stores with the group.
	Source *disk.SourcePosition
	// GTID is an ID that the session owns. If it is zero, gtid_mode decides whether the group gets a new one.
	GTID gtid.ID
	// Earlier are groups that the same commit logs directly before this one, which may have no events itself. Only
	// their events, Cascades, GTID and Dependent are used. The methods of Group ignore them.
	Earlier []*Group
	// Dependent means that the group may have changed the same rows as the groups before it in its commit.
	Dependent bool

	// Set by the log.
	End       disk.LogPosition
	Published bool
	InDoubt   bool // the group is not published, but other replicas may commit it

	preface     [gtidEventSizeMax]byte // the GTID event
	prefaceSize int
}

// BodyOffset returns the size of the events before Body.
func (g *Group) BodyOffset() int { return g.prefaceSize + len(g.Head) }

// Len returns the size of the events.
func (g *Group) Len() int64 {
	n := int64(g.BodyOffset() + len(g.Tail))
	if g.Body != nil {
		n += g.Body.Len()
	}
	return n
}

// CascadesLen returns the size of the cascade records.
func (g *Group) CascadesLen() int64 {
	if g.Cascades == nil {
		return 0
	}
	return g.Cascades.Len()
}

func (g *Group) Atomic() bool                { return g.WithEngine }
func (g *Group) Placed(end disk.LogPosition) { g.End = end }

// WriteTo copies the events to w. Their end positions are not set yet.
func (g *Group) WriteTo(w io.Writer) (int64, error) {
	if g.prefaceSize > 0 {
		if _, err := w.Write(g.preface[:g.prefaceSize]); err != nil {
			return 0, err
		}
	}
	head, err := w.Write(g.Head)
	var body int64
	if err == nil && g.Body != nil {
		body, err = g.Body.WriteTo(w)
	}
	tail := 0
	if err == nil {
		tail, err = w.Write(g.Tail)
	}
	return int64(g.prefaceSize+head) + body + int64(tail), err
}

// placerBytes is how many bytes a placer buffers for one write.
const placerBytes = 256 << 10

// A placer appends a stream of events to the active file, and sets each event's end position as it writes them.
type placer struct {
	files  *logfiles.Set
	buffer []byte
	next   int64 // the file offset of the first event whose end position is not set
	sums   checksummer
}

// begin returns the writer for the next events.
func (p *placer) begin(checksum bool) io.Writer {
	p.buffer, p.next = p.buffer[:0], p.files.Written()
	if !checksum {
		return p
	}
	p.sums = checksummer{to: p, offset: uint32(p.next)}
	return &p.sums
}

// end returns the offset after the last byte.
func (p *placer) end() int64 { return p.files.Written() + int64(len(p.buffer)) }

func (p *placer) Write(events []byte) (int, error) {
	for rest := events; len(rest) > 0; {
		n := min(len(rest), placerBytes-len(p.buffer))
		p.buffer, rest = append(p.buffer, rest[:n]...), rest[n:]
		for p.next+HeaderSize <= p.end() {
			header := p.buffer[p.next-p.files.Written():]
			size := binary.LittleEndian.Uint32(header[sizeOffset:])
			if size < HeaderSize {
				return 0, ErrCorrupt
			}
			p.next += int64(size)
			SetEnd(header, uint32(p.next))
		}
		if len(p.buffer) == placerBytes {
			if err := p.flush(); err != nil {
				return 0, err
			}
		}
	}
	return len(events), nil
}

// flush writes the buffered bytes, except for an incomplete event header at the end.
func (p *placer) flush() error {
	n := min(p.next, p.end()) - p.files.Written()
	if err := p.files.Write(p.buffer[:n]); err != nil {
		return err
	}
	p.buffer = p.buffer[:copy(p.buffer, p.buffer[n:])]
	return nil
}

// SetLength sets the size in the header of an event whose body is elsewhere.
func SetLength(header []byte, size uint32) { binary.LittleEndian.PutUint32(header[sizeOffset:], size) }
