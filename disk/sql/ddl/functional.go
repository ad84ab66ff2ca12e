package ddl

import (
	"strconv"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// addFunctionalPart adds an expression to a key. A hidden generated column holds the expression's value.
func (d *Builder) addFunctionalPart(x *disk.Index, e ast.Expr) error {
	switch _, isColumn := e.(*ast.Column); {
	case x.Primary():
		return errno.New(errno.FunctionalPrimaryKey)
	case x.Flags&disk.IndexFulltext != 0:
		return errno.New(errno.FunctionalFulltext)
	case x.Flags&disk.IndexSpatial != 0:
		return errno.New(errno.FunctionalSpatial)
	case isColumn:
		return errno.New(errno.FunctionalOnColumn)
	}
	def := ast.ColumnDefinition{Type: ast.DataType{Name: "bigint", Length: -1}, Generated: e, Invisible: true} // setFunctionalType sets the real type
	for n := 1; def.Name == "" || d.checkNameIsFree(-1, def.Name) != nil; n++ {
		def.Name = "!hidden!" + strconv.Itoa(n)
	}
	at := len(d.Table.Columns)
	if err := d.AddColumn(&def, at); err != nil {
		return err
	}
	d.Table.Columns[at].Functional = true
	x.Parts = append(x.Parts, disk.KeyPart{Column: at})
	return nil
}

// declaredColumnCount returns the number of columns that precede those of the functional key parts.
func (d *Builder) declaredColumnCount() int {
	n := len(d.Table.Columns)
	for n > 0 && d.Table.Columns[n-1].Functional {
		n--
	}
	return n
}

func (d *Builder) dropUnusedFunctionalColumns() {
	for at := len(d.Table.Columns) - 1; at >= 0; at-- {
		if d.Table.OwnerOf(at) == "" && d.Table.Columns[at].Functional {
			d.dropColumnAt(at)
		}
	}
}

// setFunctionalType gives the column of a functional key part a type that holds every value of its expression.
func (d *Builder) setFunctionalType(c *disk.Column, of *values.Type) error {
	if c.IsMultiValued() {
		return d.setElementType(c)
	}
	info, _ := collation.Lookup(of.Collation)
	t := ast.DataType{Length: -1, Decimals: -1}
	switch class := of.Class(); {
	case of.Column == disk.TypeJSON || of.Column == disk.TypeGeometry:
		return errno.New(errno.FunctionalOnJSON)
	case of.Column == disk.TypeDate || of.Column == disk.TypeOldDate:
		t.Name = "date"
	case of.HasDate():
		t.Name, t.Length = "datetime", int(of.Fraction)
	case of.IsTemporal():
		t.Name, t.Length = "time", int(of.Fraction)
	case class == values.ClassInt:
		t.Name, t.Unsigned = "bigint", of.Unsigned
	case class == values.ClassDecimal:
		t.Name, t.Decimals = "decimal", min(int(of.Decimals), decimalsMax)
		t.Length = min(max(of.Precision(), t.Decimals)+1, decimalMax)
	case class == values.ClassDouble:
		t.Name = "double"
	case of.Column.IsBlob() || of.CharLength()*info.CharMax >= varcharMax-info.CharMax:
		return errno.New(errno.FunctionalOnBlob)
	default:
		t.Name, t.Length, t.Collation = "varchar", of.CharLength(), info.Name
	}
	c.Flags, c.Collation = disk.FlagNullable, collation.Binary
	return d.setType(c, &t)
}
