package tablecache

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// IsDamage reports whether Open failed because a table's definition or data is damaged or missing.
func IsDamage(err error) bool {
	return errno.IsTableFileError(err) || errors.Is(err, frm.ErrDamaged) || errors.Is(err, frm.ErrFormat) ||
		datadir.IsDamage(err) || datadir.IsDataLost(err)
}

// OpenForDrop is Open, but also succeeds for a damaged table. The result then serves only to drop the table.
func (t *Cache) OpenForDrop(schema, name string) (*planner.Source, error) {
	s, err := t.Open(schema, name)
	if !IsDamage(err) {
		return s, err
	}
	lost := datadir.IsDataLost(err)
	found, err := t.ResolveName(schema, name)
	if err != nil {
		return nil, err
	}
	s = &planner.Source{Schema: found.Schema, Name: found.Table}
	s.Table, err = t.Dir.Definition(found)
	dir, ok := t.Dir.(tableInferrer)
	if ok && (lost || IsDamage(err) || errors.Is(err, frm.ErrView)) {
		s.Table, err = dir.InferTable(found), nil
	}
	return s, err
}

// A tableInferrer is a Directory that can guess a table's engine from its files.
type tableInferrer interface {
	InferTable(datadir.Name) *disk.Table
}

var _ tableInferrer = (*datadir.Dir)(nil)
