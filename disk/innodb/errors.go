package innodb

import (
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/innodb/undo"
)

var (
	// ErrNotInDictionary means that the table has a definition but InnoDB does not know it.
	ErrNotInDictionary = errors.New("InnoDB's dictionary does not have the table")
	// ErrOtherColumns means that a table's .frm file and InnoDB's dictionary describe different columns or indexes.
	ErrOtherColumns = errors.New("the .frm file does not match the table's rows")
	// ErrTablespaceMissing means that the file with the table's rows does not exist.
	ErrTablespaceMissing = errors.New("the file with the table's rows is missing")
	// ErrCorruptIndex means that a page does not match the page that points to it.
	ErrCorruptIndex = errors.New("the index is broken")
	// ErrNoSystemSpace means that a table without its own file was opened without the system tablespace.
	ErrNoSystemSpace = errors.New("the table's rows must be in its .ibd file or in ibdata1, but both files are missing")
	// ErrCorruptBlob means that the pages of an off-page column are damaged.
	ErrCorruptBlob = tablespace.ErrCorruptBlob
	// ErrUnclean means that MySQL did not shut down cleanly.
	ErrUnclean = tablespace.ErrUnclean
	// ErrPrepared means that an XA transaction is still prepared.
	ErrPrepared = tablespace.ErrPrepared
	// ErrTooManyColumns means that the row format cannot store a table's columns.
	ErrTooManyColumns = page.ErrTooManyFields
	// ErrRedundantRowTooLong is disk.ErrRowTooLong for ROW_FORMAT=REDUNDANT, which has a lower limit.
	ErrRedundantRowTooLong = fmt.Errorf("ROW_FORMAT=REDUNDANT: %w", disk.ErrRowTooLong)
	// ErrUndoTooLong means that the old values of a changed row do not fit in an undo page.
	ErrUndoTooLong = undo.ErrRecordTooLong

	// errRowIDTaken means that the dictionary's row ID counter lags behind the IDs used in a table without a primary key.
	errRowIDTaken = errors.New("the next row ID is already in use, so ibdata1 is older than the table's rows; put back the latest version of ibdata1, or dump the tables and load them into a new data directory")

	// errCopied prevents writes to a copied file: recovery would apply its redo to the table with the same space
	// ID.
	errCopied = errors.New("its file was copied here, and InnoDB's dictionary does not have it")
)
