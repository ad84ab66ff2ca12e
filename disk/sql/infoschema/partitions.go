package infoschema

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// fillPartitions adds a row for each partition and for each unpartitioned table. MySQL 8.4 also lists views.
func fillPartitions(w *filler) error {
	return w.eachTable(func(s *planner.Source) error {
		switch {
		case s.View != nil && w.isDictionary():
			return w.addRow(catalogName, s.Schema, s.Name, nil, nil, nil, nil, nil, nil, nil, nil, nil, 0, 0, 0, 0, 0, 0, nil, nil, nil, nil, "", "")
		case s.View != nil:
			return nil
		}
		list := []partitions.Info{{}}
		rows := []disk.OpenTable{s.Rows}
		if of, ok := s.Rows.(disk.Partitioned); ok && len(s.Table.Partitions) > 0 {
			d, err := partitions.FromTable(s.Table)
			if err != nil {
				return nil // skip it, like a table that cannot be opened
			}
			list, rows = d.Describe(s.Table, frm.Format{Personality: w.personality}), of.Parts()
		}
		for i := range min(len(list), len(rows)) {
			if err := w.addPartition(s, &list[i], rows[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func (w *filler) addPartition(s *planner.Source, p *partitions.Info, rows disk.OpenTable) error {
	orNull := func(text string) any {
		if text == "" {
			return nil
		}
		return text
	}
	number := func(n int) any {
		if n == 0 {
			return nil
		}
		return n
	}
	count, bytes, average := disk.EstimateRows(rows), rows.Bytes(), int64(0)
	if count > 0 {
		average = bytes / count
	}
	return w.addRow(catalogName, s.Schema, s.Name, orNull(p.Name), orNull(p.Sub), number(p.Position), number(p.SubPosition), orNull(p.Method), orNull(p.SubMethod),
		orNull(p.Expression), orNull(p.SubExpression), orNull(p.Description), count, average, bytes, either[any](w.isDictionary(), 0, nil), disk.IndexBytesOf(rows), 0, nil, nil, nil, nil, p.Comment, either(p.Name != "", "default", ""))
}
