package ddl

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// RowFormatWarnings returns the warnings for a row format that InnoDB does not use. The definition keeps the format.
func RowFormatWarnings(t *disk.Table, mayCompress bool) (notes []*errno.Error) {
	if t.Kind() != disk.InnoDB {
		return nil
	}
	note := func(text string) {
		notes = append(notes, &errno.Error{Code: errno.IllegalHaCreateOption, State: "HY000", Text: "InnoDB: " + text})
	}
	if t.KeyBlockSize > 0 && !mayCompress {
		note("KEY_BLOCK_SIZE requires innodb_file_format > Antelope.")
	}
	switch size := t.KeyBlockSize; {
	case size > 0 && (!mayCompress || size > 16 || size&(size-1) != 0):
		note(fmt.Sprintf("ignoring KEY_BLOCK_SIZE=%d.", size))
	case size > 0 && t.RowFormat != disk.RowFormatDefault && t.RowFormat != disk.RowFormatCompressed:
		note(fmt.Sprintf("ignoring KEY_BLOCK_SIZE=%d unless ROW_FORMAT=COMPRESSED.", size))
	}
	switch t.RowFormat {
	case disk.RowFormatCompressed:
		if !mayCompress {
			note("ROW_FORMAT=COMPRESSED requires innodb_file_format > Antelope.")
			note("assuming ROW_FORMAT=COMPACT.")
		}
	case disk.RowFormatFixed:
		note("assuming ROW_FORMAT=COMPACT.")
	}
	return notes
}
