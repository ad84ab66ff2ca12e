package admin

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// checksum adds up the checksums of a table's rows, in the form that they have in MySQL.
func checksum(s Session, source *planner.Source) (sum uint32, err error) {
	t, err := definitionInMySQL(s, source)
	if err != nil {
		return 0, err
	}
	session := s.Planner(nil).Session
	var converted disk.Row
	err = s.ScanTable(source, &disk.Scan{Index: -1}, func(row *disk.Row) (err error) {
		converted.Form, converted.Values = row.Form, append(converted.Values[:0], row.Values...)
		for i := 0; i < len(t.Columns) && err == nil; i++ {
			if from, to := &source.Table.Columns[i], &t.Columns[i]; row.Values[i] != nil && (from.Pack != to.Pack || from.Length != to.Length) {
				v, of := values.FromColumn(from, row.Form, row.Values[i], session.Zone), values.TypeOf(from)
				converted.Values[i], _, err = values.Store(nil, &v, &of, to, row.Form, values.StoreOptions{})
			}
		}
		sum += values.Checksum(t, &converted, session.Personality)
		return err
	})
	return sum, err
}

var narrowIntegerBytes = map[disk.Type]int{disk.TypeTiny: 1, disk.TypeShort: 2, disk.TypeInt24: 3, disk.TypeLong: 4}

// definitionInMySQL returns a table's definition with MySQL's types for the hidden columns of functional key parts. Those
// are the types of CREATE TABLE … SELECT, whereas panda's columns are wider and always nullable.
func definitionInMySQL(s Session, source *planner.Source) (*disk.Table, error) {
	t, removedBits := *source.Table, 0
	t.Columns = slices.Clone(t.Columns)
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.Functional {
			continue
		}
		if c.NullBit -= removedBits; c.IsMultiValued() || c.Type.IsString() {
			continue
		}
		made, err := selectedColumn(s, source, c.Expression)
		if err != nil {
			return nil, err
		}
		switch of := values.TypeOf(&made); {
		case c.Type.IsInteger() && narrowIntegerBytes[made.Type] > 0:
			c.Type, c.Length, c.Pack = made.Type, made.Length, narrowIntegerBytes[made.Type]
		case c.Type == disk.TypeDecimal && made.Type == c.Type && made.Length < c.Length:
			size := disk.SizedDecimal{byte(of.Precision()), of.Decimals}
			c.Length, c.Flags, c.Pack = made.Length, made.Flags, size.Size()-len(size)
		}
		if !made.Nullable() {
			c.Flags, c.NullBit, removedBits = c.Flags&^disk.FlagNullable, -1, removedBits+1
		}
	}
	return &t, nil
}

// selectedColumn returns the column in which CREATE TABLE … SELECT would store an expression over a table. The
// session's settings and a procedure's variables do not apply.
func selectedColumn(s Session, source *planner.Source, expression string) (disk.Column, error) {
	const divisionDigits = 4 // the default of div_precision_increment
	p := s.Planner(nil)
	fixed := *p.Session
	fixed.Mode, fixed.Limits.DivPrecisionIncrement = fixed.Mode&^eval.ModeNoUnsignedSubtraction, divisionDigits
	p.Session, p.Variable = &fixed, nil
	e, err := source.Expressions.Get(expression, p.Session.Personality)
	if err != nil {
		return disk.Column{}, err
	}
	q := &ast.Select{Items: []ast.SelectItem{{Expr: e}}, From: &ast.TableName{Schema: source.Schema, Name: source.Name}}
	plan, err := p.PlanQuery(&ast.Query{Selects: []*ast.Select{q}, All: []bool{false}})
	if err != nil {
		return disk.Column{}, err
	}
	return plan.CreateTableColumn(p.Session, 0), nil
}
