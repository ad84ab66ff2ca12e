package datadir

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb"
)

// A KeyReader reads single rows of an InnoDB table by their primary key. See innodb.KeyReader.
type KeyReader struct {
	reader any // an *innodb.KeyReader; see innodbOf
}

// NewKeyReader returns a reader of some columns of a table with a primary key. ok is false if the table does not support
// such a reader.
func NewKeyReader(r disk.OpenTable, columns []bool, connection uint64) (k KeyReader, ok bool) {
	if reader := innodb.NewKeyReader(r, columns, connection); reader != nil {
		return KeyReader{reader}, true
	}
	return k, false
}

// Read returns a row as a transaction of the directory sees it, or the latest committed row if t is nil. If ok is false,
// the caller must scan the table instead.
func (k KeyReader) Read(t disk.Transaction, key [][]byte) (row *disk.Row, ok bool) {
	if t == nil {
		return k.reader.(*innodb.KeyReader).Read(nil, key)
	}
	if whole, ok := t.(*transaction); ok {
		return k.reader.(*innodb.KeyReader).Read(whole.parts[0].(*innodb.Transaction), key)
	}
	return nil, false
}

// Lock locks a row exclusively and returns it. If the result is nil, the caller must scan the table instead.
func (k KeyReader) Lock(t disk.Transaction, key [][]byte) (*disk.Row, error) {
	if whole, ok := t.(*transaction); ok {
		return k.reader.(*innodb.KeyReader).Lock(whole.parts[0].(*innodb.Transaction), key)
	}
	return nil, nil
}
