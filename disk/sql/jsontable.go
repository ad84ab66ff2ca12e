package sql

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// defineResultTable builds the definition of a JSON_TABLE. Its columns are nullable, and have the connection's
// collation by default.
func defineResultTable(s *eval.Session, name string, columns []ast.ColumnDefinition) (*disk.Table, error) {
	d := ddl.NewBuilder("", name, &ddl.Defaults{Personality: s.Personality, Engine: "MEMORY", Collation: s.Collation, Strict: true,
		ExplicitTimestamps: true, ConvertString: s.FromClientCharset, Warn: func(string, *errno.Error) {}})
	for i := range columns {
		if err := d.AddColumn(&columns[i], i); err != nil {
			return nil, err
		}
	}
	return &d.Table, nil
}
