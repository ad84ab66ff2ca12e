package binlog

import (
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
)

// A numbering is the state with which a Log gives each group its GTID event. The pipeline guards it.
type numbering struct {
	checksum      bool   // the active file has checksums
	published     uint64 // the sequence number of its last sealed group
	sequence      uint64 // likewise, including the current batch
	lastCommitted uint64 // for the next group, if that has only rows
	shape         shape
}

// A shape is a summary of the events that are written to it.
type shape struct {
	splitter
	first              Header
	last               EventType
	events, statements int64
}

func (s *shape) Write(events []byte) (n int, err error) {
	for rest := events; len(rest) > 0 && err == nil; {
		var header []byte
		if header, _, rest, err = s.cut(rest); header == nil || err != nil {
			continue
		}
		if s.events++; s.events == 1 {
			s.first, err = ParseHeader(header)
		}
		if s.last = TypeOfEvent(header); s.last == QueryEvent || s.last == ExecuteLoadEvent {
			s.statements++
		}
	}
	return len(events), err
}

// IsNewer reports whether the log has the events of MySQL 8.4.
func (l *Log) IsNewer() bool { return l.options.Personality.WritesNewerLog() }

// UTF8MB4Collation returns the value for the field of Query.
func (l *Log) UTF8MB4Collation() uint16 {
	if !l.IsNewer() {
		return 0
	}
	return newerUTF8MB4
}

var newerUTF8MB4 = collation.DefaultFor(personality.MySQL84, "utf8mb4")

// HasChecksums reports whether the events of the active file have checksums. The caller is in the pipeline.
func (l *Log) HasChecksums() bool { return l.numbering.checksum }

// Number gives a group of the current batch its GTID event, and returns the size that the group has in the file. The
// transactions of one batch hold their locks at the same time, so a slave may apply their rows in parallel.
func (l *Log) Number(g *Group, settings *LogSettings) (size int64, err error) {
	if g.prefaceSize = 0; !l.IsNewer() || g.Len() == 0 {
		return g.Len(), nil
	}
	n := &l.numbering
	n.shape = shape{}
	if _, err = g.WriteTo(&n.shape); err != nil {
		return 0, err
	}
	e := GTID{ID: g.GTID, Sequence: n.sequence + 1, LastCommitted: n.lastCommitted, RowsOnly: n.shape.last == XIDEvent && n.shape.statements == 1,
		CommittedMicros: time.Now().UnixMicro(), OtherBytes: g.Len(), ServerVersion: uint32(l.options.Personality.VersionID())}
	if !e.ID.IsZero() || !settings.AssignsGTIDs {
		l.History().note(e.ID)
	} else if e.ID, err = l.History().assign(settings.Source); err != nil {
		return 0, err
	}
	if !e.RowsOnly {
		e.LastCommitted, n.lastCommitted = n.sequence, e.Sequence
	} else if g.Dependent {
		e.LastCommitted = n.sequence
	}
	if n.sequence++; n.checksum {
		e.OtherBytes += (1 + n.shape.events) * checksumSize
	}
	g.prefaceSize = len(AppendGTID(g.preface[:0], Header{Timestamp: n.shape.first.Timestamp, ServerID: n.shape.first.ServerID}, &e))
	return e.OtherBytes + int64(g.prefaceSize), nil
}

// NoteNumbered adds whole events, which another replica has numbered, to the current batch.
func (l *Log) NoteNumbered(events []byte) (err error) {
	for l.IsNewer() && len(events) > 0 && err == nil {
		var event []byte
		if event, events, err = CutEvent(events); err == nil && TypeOfEvent(event).IsGTID() {
			var g GTID
			g, err = ParseGTID(event)
			l.numbering.sequence = g.Sequence
			l.History().note(g.ID)
		}
	}
	return err
}

// EndNumbering ends a batch. Unless it is published, its numbers are used again.
func (l *Log) EndNumbering(published bool) {
	if l.sealNumbers(published); published && l.IsNewer() {
		l.History().publishSealed()
	}
}

// sealNumbers is EndNumbering, except that the IDs do not count as executed yet.
func (l *Log) sealNumbers(kept bool) {
	if n := &l.numbering; l.IsNewer() {
		if kept {
			n.published = n.sequence
		}
		n.sequence, n.lastCommitted = n.published, n.published
		l.History().endBatch(kept)
	}
}

// BeginFile restarts the numbering for a file that begins with a result of FileHead.
func (l *Log) BeginFile(head []byte) {
	event, _, _ := CutEvent(head)
	f, _ := ParseFormat(event)
	l.numbering = numbering{checksum: f.Checksum}
}

// A Progress is what a replica must store to continue numbering in the middle of a file.
type Progress struct {
	Logged   gtid.Set `json:"logged"`
	Stored   gtid.Set `json:"stored"`
	Sequence uint64   `json:"sequence"`
	Checksum bool     `json:"checksum"`
}

// Progress returns the state after the last published batch, or nil unless IsNewer. The pipeline is paused.
func (l *Log) Progress() *Progress {
	if !l.IsNewer() {
		return nil
	}
	logged, stored := l.History().sets()
	return &Progress{logged, stored, l.numbering.published, l.numbering.checksum}
}

// Resume continues from a result of Progress. The pipeline is paused.
func (l *Log) Resume(p *Progress) {
	if p != nil {
		l.History().replace(p.Logged, p.Stored)
		l.numbering = numbering{checksum: p.Checksum, published: p.Sequence, sequence: p.Sequence, lastCommitted: p.Sequence}
	}
}

// AppendComment appends a group whose statement is only a comment. MySQL 8.4 records the GTID of such a group only if
// the group is a transaction.
func (l *Log) AppendComment(dst []byte, h Header, q Query) []byte {
	if !l.IsNewer() {
		return AppendQuery(dst, h, &q)
	}
	q.ExplicitTimestamps, q.BeginsGroup = true, false
	for _, q.Text = range [][]byte{[]byte("BEGIN"), q.Text, []byte("COMMIT")} {
		dst = AppendQuery(dst, h, &q)
	}
	return dst
}
