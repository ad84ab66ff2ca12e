package admin

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// checkTable reads every row through every index, and returns the messages of CHECK TABLE.
func checkTable(s Session, source *planner.Source) (lines []string) {
	t, indexes := source.Table, []int{-1}
	for i := range t.Indexes {
		if t.Indexes[i].Ordered() && !source.IsDisabled(&t.Indexes[i]) {
			indexes = append(indexes, i)
		}
	}
	rows, entries, hasZero := int64(0), make([]int64, len(t.Indexes)), false
	err := s.ScanIndexes(source, indexes, func(i int, row *disk.Row) error {
		if i < 0 {
			rows++
		} else {
			entries[i]++
			hasZero = hasZero || isZeroAutoIncrement(t, t.Indexes[i].Parts[0].Column, row)
		}
		return nil
	})
	for _, i := range indexes[1:] {
		if err == nil && entries[i] != rows {
			lines = append(lines, fmt.Sprintf("Warning: Index '%s' contains %d entries, should be %d.", t.Indexes[i].Name, entries[i], rows))
		}
	}
	if indexer, ok := source.Rows.(disk.WordIndexer); ok && err == nil {
		err = indexer.CheckWords()
	}
	if err == nil && lines == nil { // damaged files must not get checksums
		err = s.Protect(source)
	}
	switch {
	case err != nil && (s.ClientError(err).IsCircumstantial() || disk.IsOutOfDescriptors(err)):
		return []string{"Error: " + s.ClientError(err).Text, "status: Operation failed"}
	case err != nil:
		return []string{"Error: " + err.Error(), "error: Corrupt"}
	case lines != nil:
		return append(lines, "error: Corrupt")
	case hasZero && t.Kind() == disk.MyISAM:
		lines = append(lines, "warning: Found row where the auto_increment column has the value 0")
	}
	return append(lines, "status: OK")
}

// checkView returns the messages of CHECK TABLE for a view.
func checkView(s Session, view *planner.Source) (lines []string) {
	warnings, err := s.CheckView(view)
	if err == nil {
		return []string{"status: OK"}
	}
	failure := s.ClientError(err)
	for _, text := range append(warnings, failure.Text) {
		lines = append(lines, "Error: "+text)
	}
	if failure.IsCircumstantial() {
		return append(lines, "status: Operation failed")
	}
	return append(lines, "error: Corrupt")
}

// isZeroAutoIncrement reports whether a column is AUTO_INCREMENT and contains 0, which the server never generates.
func isZeroAutoIncrement(t *disk.Table, column int, row *disk.Row) bool {
	c := &t.Columns[column]
	if c.Check != disk.CheckAutoIncrement {
		return false
	}
	v := values.FromColumn(c, row.Form, row.Values[column], nil)
	return !v.IsNull() && v.Double() == 0
}
