package datadir

import (
	"cmp"
	"fmt"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

const (
	fileNameMax = 255
	// baseNameMax is the longest encoded name that leaves room for an extension.
	baseNameMax = fileNameMax - len(".frm")
)

// ErrNameTooLong means that a file of a table would have a longer name than file systems allow.
var ErrNameTooLong = fmt.Errorf("the name of the table or of a partition: %w", syscall.ENAMETOOLONG)

// checkNameLength checks that the files of a table and of its partitions can be named. It must run before the first
// change, because the steps that undo a failed operation would fail on the same names.
func checkNameLength(table string, partitionFiles []string) error {
	longest := 0
	for _, file := range partitionFiles {
		longest = max(longest, len(partitionSeparator)+len(file))
	}
	if len(collation.FileName(table))+longest > baseNameMax {
		return ErrNameTooLong
	}
	return nil
}

// IsReservedSchemaName reports whether a database's directory would have the name of one of InnoDB's files. The data
// directory could then not be opened again.
func IsReservedSchemaName(name string) bool { return serverFiles.MatchString(collation.FileName(name)) }

// CheckNewName returns ErrNameTooLong if the files of an existing table could not take the given table name.
func (d *Dir) CheckNewName(t *disk.Table, name string) error {
	if len(collation.FileName(name))+len(tempSuffix) > baseNameMax {
		if hasTriggers, err := d.exists(t.Path + ".TRG"); err != nil || hasTriggers { // the trigger file is rewritten
			return cmp.Or(err, ErrNameTooLong)
		}
	}
	var files []string
	if len(t.Partitions) > 0 {
		list, err := d.readPartitionList(t.Path)
		if err != nil {
			return err
		}
		for _, p := range list {
			files = append(files, p.File)
		}
	}
	return checkNameLength(name, files)
}
