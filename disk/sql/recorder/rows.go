package recorder

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A stream is a cache of events, together with the state of the row events that a statement is adding to it.
type stream struct {
	cache    binlog.Cache
	cascades binlog.Cache // only in a replicated log
	streamState
	mapped  []*planner.Source // the tables for which the statement has logged a table map
	ids     []uint64          // the IDs in those maps; the log may give a table a new ID at any time
	patch   []byte
	dialect binlog.Dialect
}

// A streamState describes the last rows event, which is completed when the next one begins or the statement ends.
type streamState struct {
	source *planner.Source // nil: no event is open
	start  int64
	header binlog.Header
	flags  uint16
	id     uint64
}

// A streamMark is a point to which a stream can be rolled back.
type streamMark struct {
	length, cascades int64
	state            streamState
	mapped           int
}

func (s *stream) mark() streamMark {
	return streamMark{s.cache.Len(), s.cascades.Len(), s.streamState, len(s.mapped)}
}

func (s *stream) undo(to streamMark) {
	s.cache.Truncate(to.length)
	s.cascades.Truncate(to.cascades)
	s.streamState, s.mapped = to.state, s.mapped[:min(to.mapped, len(s.mapped))]
}

func (s *stream) reset() {
	s.cache.Reset()
	s.cascades.Reset()
	clear(s.mapped)
	s.streamState, s.mapped = streamState{}, s.mapped[:0]
}

// closeRows gives the open event its size and its final flags.
func (s *stream) closeRows(more uint16) error {
	if s.source == nil {
		return nil
	}
	const fixedPart = binlog.HeaderSize + 8 // up to the flags
	s.patch = s.dialect.AppendRowsHeader(s.patch[:0], s.header, s.id, s.flags|more, 0)
	binlog.SetLength(s.patch, uint32(s.cache.Len()-s.start))
	s.source = nil
	return s.cache.Patch(s.start, s.patch[:fixedPart])
}

// endRows ends the rows of a statement.
func (s *stream) endRows() error {
	clear(s.mapped)
	s.mapped = s.mapped[:0]
	return s.closeRows(binlog.RowsStatementEnd)
}

// addRow appends the images of a changed row, and the cascaded changes that it caused. If that fails, the stream is
// left unchanged.
func (r *Recorder) addRow(s *stream, source *planner.Source, before, after [][]byte, caused []disk.CascadedChange) (err error) {
	mark := s.mark()
	defer func() {
		if err != nil {
			s.undo(mark)
		}
	}()
	if !slices.Contains(s.mapped, source) {
		if err := r.mapTables(s, source); err != nil {
			return err
		}
	}
	kind, images := binlog.UpdateRowsEvent, r.scratch[:0]
	if before != nil {
		images = s.dialect.AppendRow(images, source.Table, source.Rows.Form(), before)
	} else {
		kind = binlog.WriteRowsEvent
	}
	if after != nil {
		images = s.dialect.AppendRow(images, source.Table, source.Rows.Form(), after)
	} else {
		kind = binlog.DeleteRowsEvent
	}
	r.scratch = images
	if len(images) > binlog.EventSizeMax-tableMapBytesMax {
		return errEventTooLarge
	}
	if t := source.Table; after != nil && !r.pending.modeOfKey {
		if keyed := t.Columns[len(t.Columns)-1].Functional; keyed || !r.pending.hasMode && len(t.Checks) > 0 {
			r.pending.mode, r.pending.hasMode, r.pending.modeOfKey = uint64(r.session.Mode), true, keyed
		}
	}
	flags := r.rowsFlags()
	if s.source != source || s.header.Type != kind || s.flags != flags || s.cache.Len()-s.start+int64(len(images)) > int64(r.server.RowEventBytes) {
		if err := s.closeRows(0); err != nil {
			return err
		}
		s.streamState = streamState{source: source, start: s.cache.Len(), header: r.header(), flags: flags, id: s.ids[slices.Index(s.mapped, source)]}
		s.header.Type = kind
		r.scratch = s.dialect.AppendRowsHeader(images, s.header, s.id, flags, len(s.dialect.Columns(source.Table)))
		if err := s.cache.Append(r.scratch[len(images):]); err != nil {
			return err
		}
	}
	if err := s.cache.Append(images); err != nil {
		return err
	}
	return r.addCascades(s, caused)
}

// cascadeBytes is about the size of one record of cascades.
const cascadeBytes = 64 << 10

// addCascades appends the changes that the stream's last row has caused.
func (r *Recorder) addCascades(s *stream, changes []disk.CascadedChange) error {
	for {
		if r.server.Replicated && r.batch.size+s.cache.Len()+s.cascades.Len() > ReplicatedBytesMax {
			return binlog.ErrCacheFull
		}
		if len(changes) == 0 {
			return nil
		}
		r.scratch, changes = s.dialect.AppendCascade(r.scratch[:0], s.cache.Len(), changes, cascadeBytes)
		if err := s.cascades.Append(r.scratch); err != nil {
			return err
		}
	}
}

// tableMapBytesMax is an upper bound on the size of the headers that precede rows.
const tableMapBytesMax = 32 << 10

func (r *Recorder) rowsFlags() (flags uint16) {
	if !r.variables.ForeignKeyChecks {
		flags |= binlog.RowsNoForeignKeyChecks
	}
	if !r.variables.UniqueChecks {
		flags |= binlog.RowsRelaxedUniqueChecks
	}
	return flags
}

// mapTables appends the table maps that a slave needs before the statement's first row. If a table is missing from the
// footprint, the rows so far become a separate statement, and all tables are mapped again.
func (r *Recorder) mapTables(s *stream, source *planner.Source) error {
	if err := s.closeRows(binlog.RowsStatementEnd); err != nil {
		return err
	}
	if s.ids = s.ids[:len(s.mapped)]; len(s.mapped) == 0 {
		for _, t := range r.footprint.tables {
			if t.changes != 0 && t.kind == Permanent && r.rowStream(t.source) == s && r.server.Filter.Admits(t.source.Schema) {
				s.mapped = append(s.mapped, t.source)
			}
		}
	}
	if !slices.Contains(s.mapped, source) {
		s.mapped = append(s.mapped, source)
	}
	r.scratch = r.scratch[:0]
	if r.server.Log.IsNewer() {
		s.dialect = binlog.Dialect{Newer: true, Shared: r.server.Replicated, FullMetadata: r.server.Variables.Number("binlog_row_metadata") != 0}
	}
	for i, t := range s.mapped {
		if i == len(s.ids) {
			s.ids = append(s.ids, r.server.Log.TableID(t.Table))
		}
		r.scratch = s.dialect.AppendTableMap(r.scratch, r.header(), s.ids[i], t.Table)
		if r.pending.zone == "" && s.dialect.NeedsZone(t.Table) {
			r.pending.zone = r.variables.Text("time_zone")
		}
	}
	return s.cache.Append(r.scratch)
}

// rowStream returns the stream for a table's rows. The rows of CREATE TABLE … SELECT go to the same stream as the
// table's definition.
func (r *Recorder) rowStream(source *planner.Source) *stream {
	if source.Table.Transactional() || source == r.unit.created {
		return &r.transaction
	}
	return &r.statement
}
