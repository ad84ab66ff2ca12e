package applier

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk/binlog"
)

// ApplyAll applies the row events in a sequence of complete events. It applies each cascade record after the row that
// caused it. If there are such records, the host must not run the cascades itself.
func (r *RowApplier) ApplyAll(events, cascades []byte) error {
	defer func() { r.unread = nil }()
	for end := 0; len(events) > 0; {
		event, rest, err := binlog.CutEvent(events)
		if err != nil {
			return err
		}
		events, r.unread, end = rest, rest, end+len(event)
		switch kind := binlog.TypeOfEvent(event); {
		case kind == binlog.TableMapEvent:
			err = r.addTableMap(event)
		case kind == binlog.QueryEvent && r.control.Parse(event) == nil:
			r.noteMode(&r.control)
		case kind.IsRows():
			cascades, err = r.addWithCascades(event, end, cascades)
		}
		if err != nil {
			return err
		}
	}
	if len(cascades) > 0 {
		return fmt.Errorf("%w: a cascade record has no preceding row", binlog.ErrCorrupt)
	}
	return r.Flush()
}

// addWithCascades adds a rows event that ends at the offset `end`, splitting it after each row that caused a cascade.
// It returns the cascades of later events.
func (r *RowApplier) addWithCascades(event []byte, end int, cascades []byte) (later []byte, err error) {
	e, err := r.parseRows(event)
	for err == nil && len(cascades) > 0 {
		c, rest, err := binlog.CutCascade(cascades)
		if err != nil {
			return nil, err
		}
		if c.Offset > end {
			break
		}
		cut := len(e.Images) - (end - c.Offset)
		if cut < 0 {
			return nil, fmt.Errorf("%w: a cascade precedes its row", binlog.ErrCorrupt)
		}
		part := e
		part.Flags, part.Images, e.Images = e.Flags&^binlog.RowsStatementEnd, e.Images[:cut], e.Images[cut:]
		if _, err = r.addRows(part); err == nil {
			err = r.addCascade(&c, &part)
		}
		if err != nil {
			return nil, err
		}
		cascades = rest
	}
	if err == nil {
		_, err = r.addRows(e)
	}
	return cascades, err
}

// addCascade adds the rows of a cascade to the statement that caused it. A table keeps one table map for the whole
// statement, because the row search tracks the statement's changes to that table.
func (r *RowApplier) addCascade(c *binlog.Cascade, cause *rowEvent) error {
	e := rowEvent{header: cause.header}
	if err := e.Parse(c.Rows); err != nil {
		return err
	}
	if err := r.addTableMap(c.TableMap); err != nil {
		return err
	}
	last := len(r.maps) - 1
	added := r.maps[last]
	first := slices.IndexFunc(r.maps, func(m *mappedTable) bool { return m.Schema == added.Schema && m.Name == added.Name })
	if e.table, e.Flags, added.ID = r.maps[first], cause.Flags, noTableID; first < last {
		r.maps = r.maps[:last]
	}
	_, err := r.addRows(e)
	return err
}

// noTableID does not fit in a six-byte table ID, so no event of the log can refer to a cascade's table map.
const noTableID = 1 << 48
