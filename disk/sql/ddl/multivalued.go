package ddl

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// elementLengthMax is the length of the longest string in a multi-valued key part, as in MySQL.
const elementLengthMax = 512

// setElementType gives the column of a multi-valued key part the type that its CAST names.
func (d *Builder) setElementType(c *disk.Column) error {
	e, err := d.treeOf(c.Expression)
	if err != nil {
		return err
	}
	t := e.(*ast.Cast).Type
	switch t.Name {
	case "signed", "unsigned":
		t.Name, t.Unsigned = "bigint", t.Name == "unsigned"
	case "char", "binary":
		if t.Length < 0 || t.Length > elementLengthMax {
			return errno.New(errno.NotSupportedYet, "CAST-ing data to array of char/binary BLOBs")
		}
		if t.Name = "var" + t.Name; t.Name == "varchar" {
			t.Collation = "utf8mb4_0900_bin"
		}
	case "date", "datetime", "time", "decimal":
	default:
		return errno.New(errno.NotSupportedYet, "CAST-ing data to array of "+strings.ToUpper(t.Name))
	}
	c.Flags, c.Collation = disk.FlagNullable, collation.Binary
	return d.setType(c, &t)
}

func checkMultiValuedPart(t *disk.Table, x *disk.Index, p disk.KeyPart) error {
	switch {
	case t.Kind() != disk.InnoDB:
		return errno.New(errno.CheckNotImplemented, "multi-valued indexes")
	case p.Descending:
		return errno.New(errno.WrongUsage, "multi-valued index", "explicit index order")
	case slices.ContainsFunc(x.Parts, func(other disk.KeyPart) bool { return other != p && t.Columns[other.Column].IsMultiValued() }):
		return errno.New(errno.NotSupportedYet, "more than one multi-valued key part per index")
	case x.Unique:
		return errno.New(errno.NotSupportedYet, "a UNIQUE multi-valued index")
	}
	return nil
}
