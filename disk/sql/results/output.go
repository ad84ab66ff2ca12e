package results

import "github.com/pandabeardb/panda/disk/sql/values"

// An Output receives the results of a statement in order. For a result set the calls are Columns, Row for each row, and
// End. For other results only End is called. An error from any method aborts the statement.
type Output interface {
	Columns(columns []Column) error
	// Row receives a row. Its values are valid until Row returns.
	Row(row []values.Value) error
	End(s *Status) error
	// File requests a file from the client for LOAD DATA LOCAL, and passes it to the callback in pieces. A nil piece
	// marks the end.
	File(name string, each func(piece []byte) error) error
}

// A Column is the metadata of a result column.
type Column struct {
	Schema, Table, TableOrigin string // the table's alias, and its original name
	Name, Origin               string // the column's alias, and its original name
	Type                       values.Type
	Flags                      ColumnFlags
	Default                    []byte // sent only for COM_FIELD_LIST
}

// ColumnFlags are the column flags of the MySQL protocol.
type ColumnFlags uint16

const (
	ColumnNotNull       ColumnFlags = 1
	ColumnPrimary       ColumnFlags = 2
	ColumnUnique        ColumnFlags = 4
	ColumnIndexed       ColumnFlags = 8
	ColumnBlob          ColumnFlags = 16
	ColumnUnsigned      ColumnFlags = 32
	ColumnZerofill      ColumnFlags = 64
	ColumnBinary        ColumnFlags = 128
	ColumnEnum          ColumnFlags = 256
	ColumnAutoIncrement ColumnFlags = 512
	ColumnTimestamp     ColumnFlags = 1024
	ColumnSet           ColumnFlags = 2048
	ColumnNoDefault     ColumnFlags = 4096
	ColumnOnUpdateNow   ColumnFlags = 8192
	ColumnInKey         ColumnFlags = 16384
	ColumnNumber        ColumnFlags = 32768
)

// A Status is the outcome of a statement, as sent in an OK or EOF packet.
type Status struct {
	Affected, InsertID uint64
	Warnings           int
	Info               string // "Records: 3  Duplicates: 0  Warnings: 0"
	Flags              StatusFlags
	EndsResultSet      bool // it follows a result set
}

// StatusFlags are the server status flags of the MySQL protocol.
type StatusFlags uint16

const (
	StatusInTransaction      StatusFlags = 1
	StatusAutocommit         StatusFlags = 2
	StatusMoreResults        StatusFlags = 8
	StatusNoGoodIndex        StatusFlags = 16
	StatusNoIndex            StatusFlags = 32
	StatusCursor             StatusFlags = 64
	StatusLastRow            StatusFlags = 128
	StatusSchemaDropped      StatusFlags = 256
	StatusNoBackslashEscapes StatusFlags = 512
	StatusMetadataChanged    StatusFlags = 1024
	StatusSlow               StatusFlags = 2048
	StatusOutParameters      StatusFlags = 4096
)
