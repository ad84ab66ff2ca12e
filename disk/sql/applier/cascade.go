package applier

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk/binlog"
)

// ApplyAll applies the row events among whole events. It applies each record of cascades after the row that caused it,
// so the host must not follow foreign keys itself if there are any.
func (r *RowApplier) ApplyAll(events, cascades []byte) error {
	for end := 0; len(events) > 0; {
		event, rest, err := binlog.CutEvent(events)
		if err != nil {
			return err
		}
		events, end = rest, end+len(event)
		switch kind := binlog.TypeOfEvent(event); {
		case kind == binlog.TableMapEvent:
			err = r.addTableMap(event)
		case kind.IsRows():
			cascades, err = r.addWithCascades(event, end, cascades)
		}
		if err != nil {
			return err
		}
	}
	if len(cascades) > 0 {
		return fmt.Errorf("%w: a cascade follows no row", binlog.ErrCorrupt)
	}
	return r.Flush()
}

// addWithCascades adds a rows event that ends at an offset, in as many parts as cascades divide it. It returns the
// cascades of later events.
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

// addCascade adds the rows of a cascade to the statement of their cause. A table keeps one map for the whole statement,
// because the search for its rows remembers what the statement has done to them.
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

// noTableID exceeds the six bytes of a table's ID, so that no event of the log finds the map of a cascade.
const noTableID = 1 << 48
