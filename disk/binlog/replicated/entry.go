package replicated

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

const (
	kindControl = 1
	kindEvents  = 2 // followers repeat the cascades
	kindResults = 3

	noSource = "=" // not "", because an empty name clears a slave's position
)

// ErrUnknownEntry means that an entry is damaged, or was written by a later version.
var ErrUnknownEntry = errors.New("the log entry has an unknown format")

// An Entry is a decoded proposal. Its slices point into the proposal.
type Entry struct {
	Index  uint64
	Events []byte
	Source *disk.SourcePosition
	Note   []byte
	Mark   uint64 // the ID of the mark that the entry removes
	// HasResults means that the entry has all changed rows. The rows that foreign keys changed are in Cascades.
	HasResults bool
	Cascades   []byte // cascade records, in the format that binlog.CutCascade reads

	offset  uint64
	control *control
}

// A control is any change to the files other than appending events. At most one of its parts is set.
type control struct {
	Next    *nextFile `json:"next,omitempty"`
	PurgeTo string    `json:"purge_to,omitempty"`
	Purged  *gtid.Set `json:"gtid_purged,omitempty"` // added to the executed GTIDs
	File    string    `json:"file,omitempty"`        // the name of a shared file
	Content []byte    `json:"content,omitempty"`
	Note    []byte    `json:"note,omitempty"`
}

// A nextFile starts a file of the binary log.
type nextFile struct {
	Last []byte `json:"last,omitempty"` // the event that ends the active file; if empty, all files are removed
	Name string `json:"name"`
	Head []byte `json:"head"`
}

// IsControl reports whether the entry is applied by Log.Control, and not with a commit.
func (e *Entry) IsControl() bool { return e.control != nil }

// SharedFile returns the name and content of the file that the entry replaces, or "".
func (e *Entry) SharedFile() (name string, content []byte) {
	if e.control == nil {
		return "", nil
	}
	return e.control.File, e.control.Content
}

// appendHeader appends the header of an event entry. The header is everything before the cascades and events.
func (e *Entry) appendHeader(dst []byte) []byte {
	source := disk.SourcePosition{LogPosition: disk.LogPosition{File: noSource}}
	if e.Source != nil {
		source = *e.Source
	}
	kind := byte(kindEvents)
	if e.HasResults {
		kind = kindResults
	}
	dst = binary.AppendUvarint(append(dst, kind), e.offset)
	dst = append(binary.AppendUvarint(dst, uint64(len(source.File))), source.File...)
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, source.Offset), source.Mark)
	dst = binary.AppendUvarint(dst, e.Mark)
	return append(binary.AppendUvarint(dst, uint64(len(e.Note))), e.Note...)
}

// ParseEntry decodes a proposal.
func ParseEntry(index uint64, data []byte) (Entry, error) {
	e := Entry{Index: index}
	if len(data) > 0 && data[0] == kindControl {
		e.control = &control{}
		if json.Unmarshal(data[1:], e.control) != nil {
			return e, ErrUnknownEntry
		}
		e.Note = e.control.Note
		return e, nil
	}
	if len(data) == 0 || data[0] != kindEvents && data[0] != kindResults {
		return e, ErrUnknownEntry
	}
	r := entryReader{rest: data[1:]}
	e.offset = r.number()
	file, offset, mark := r.bytes(), r.number(), r.number()
	if string(file) != noSource {
		e.Source = &disk.SourcePosition{LogPosition: disk.LogPosition{File: string(file), Offset: offset}, Mark: mark}
	}
	e.Mark, e.Note = r.number(), r.bytes()
	if e.HasResults = data[0] == kindResults; e.HasResults {
		e.Cascades = r.bytes()
	}
	if e.Events = r.rest; r.failed {
		return e, ErrUnknownEntry
	}
	return e, nil
}

type entryReader struct {
	rest   []byte
	failed bool
}

func (r *entryReader) number() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.failed = true
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

func (r *entryReader) bytes() (b []byte) {
	n := r.number()
	if n > uint64(len(r.rest)) {
		r.failed = true
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}

// Applied is the disk.CommitRecord with which a follower commits the rows of committed entries.
type Applied struct{ Entries []Entry }

func (*Applied) Atomic() bool                     { return true }
func (*Applied) Placed(disk.LogPosition)          {}
func (*Applied) WriteTo(io.Writer) (int64, error) { return 0, errors.ErrUnsupported }
