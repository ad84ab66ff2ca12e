package ddl

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func isCSV(t *disk.Table) bool { return t.Kind() == disk.CSV }

// checkCSV rejects indexes on a CSV table. It also rejects AUTO_INCREMENT, which needs an index.
func (d *Builder) checkCSV() error {
	if !isCSV(&d.Table) {
		return nil
	}
	for i := range d.Table.Columns {
		if d.Table.Columns[i].Check == disk.CheckAutoIncrement {
			return errno.New(errno.TableCantHandleAutoIncrement)
		}
	}
	if len(d.Table.Indexes) > 0 {
		return errno.New(errno.TooManyKeys, 0)
	}
	return nil
}

// CheckEngineSupport rejects a finished definition if the table's engine cannot store one of the columns.
func CheckEngineSupport(t *disk.Table) error {
	if err := checkArchiveIndexes(t); err != nil {
		return err
	}
	memory, csv := t.Kind() == disk.Memory, isCSV(t)
	for i := range t.Columns {
		switch c := &t.Columns[i]; {
		case memory && c.Type.IsBlob():
			return errno.New(errno.TableCantHandleBlob)
		case csv && c.Type == disk.TypeGeometry:
			return errno.New(errno.CheckNotImplemented, "GEOMETRY")
		case csv && c.Nullable():
			return errno.New(errno.CheckNotImplemented, "nullable columns")
		}
	}
	return nil
}

// checkArchiveIndexes rejects every index of an ARCHIVE table except one on its AUTO_INCREMENT column.
func checkArchiveIndexes(t *disk.Table) error {
	if t.Kind() != disk.Archive || len(t.Indexes) == 0 {
		return nil
	}
	switch parts := t.Indexes[0].Parts; {
	case len(t.Indexes) > 1:
		return errno.New(errno.TooManyKeys, 1)
	case len(parts) > 1:
		return errno.New(errno.TooManyKeyParts, 1)
	case t.Columns[parts[0].Column].Check != disk.CheckAutoIncrement || !t.Columns[parts[0].Column].Type.IsInteger():
		return errno.New(errno.CantCreateTable, t.Schema+"."+t.Name, -1)
	}
	return nil
}
