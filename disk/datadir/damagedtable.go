package datadir

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb"
)

// IsDataLost reports whether Open failed because InnoDB lacks a table's file, or has no such table in its dictionary.
func IsDataLost(err error) bool {
	return errors.Is(err, innodb.ErrTablespaceMissing) || errors.Is(err, innodb.ErrNotInDictionary)
}

// InferTable returns what Drop needs of a table whose .frm file cannot be trusted: its engine or its partitions, judging
// by the data that exists. A table without data counts as a MEMORY table, which has only the .frm file.
func (d *Dir) InferTable(n Name) *disk.Table {
	t := &disk.Table{Schema: n.Schema, Name: n.Table, Path: n.Path, Engine: "MEMORY"}
	for end, engine := range map[string]string{".MYI": "MyISAM", ".MYD": "MyISAM", ".ARZ": "ARCHIVE", ".CSV": "CSV", mergeExtension: "MRG_MYISAM"} {
		if d.exists(n.Path + end) {
			t.Engine = engine
		}
	}
	if e, err := d.innodb(); err == nil && e.Has(n.Path) {
		t.Engine = "InnoDB"
	} else if d.exists(n.Path + ".par") {
		t.Partitions = []byte("PARTITION BY") // Drop reads the list from that file
	}
	return t
}
