package infoschema

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// escapeExpression returns an expression as information_schema shows it. Clients undo these escapes.
var escapeExpression = strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace

// isListedColumn reports whether COLUMNS has a column. It has those that were declared INVISIBLE.
func isListedColumn(s *planner.Source, c *disk.Column) bool {
	_, generated := s.Rows.(disk.VirtualTable)
	return !c.Functional && !(c.Hidden && generated)
}

// columnExtra returns a column's EXTRA.
func (w *filler) columnExtra(c *disk.Column) string {
	var words []string
	switch {
	case c.IsGenerated():
		words = append(words, either(c.Generation == disk.GeneratedStored, "STORED GENERATED", "VIRTUAL GENERATED"))
	case c.Generation == disk.GeneratedDefault, c.DefaultsToNow() && w.isDictionary():
		words = append(words, "DEFAULT_GENERATED")
	}
	switch c.Check {
	case disk.CheckAutoIncrement:
		words = append(words, "auto_increment")
	case disk.CheckTimestampUpdate, disk.CheckTimestampAlways:
		words = append(words, "on update "+string(frm.AppendNow(nil, c)))
	}
	if c.Hidden {
		words = append(words, "INVISIBLE")
	}
	return strings.Join(words, " ")
}

// columnDefault returns a column's COLUMN_DEFAULT.
func (w *filler) columnDefault(t *disk.Table, c *disk.Column) any {
	switch {
	case c.IsGenerated():
		return null
	case c.Generation == disk.GeneratedDefault:
		return escapeExpression(c.Expression)
	}
	shown := formatDefault(t, c)
	if value, _ := shown.([]byte); len(value) > 0 && w.isDictionary() && c.Type.IsString() && !c.IsText() {
		return fmt.Sprintf("0x%X", bytes.TrimRight(value, "\x00"))
	}
	return shown
}

// datetimePrecision returns a type's DATETIME_PRECISION. c may be nil.
func datetimePrecision(c *disk.Column) any {
	if c == nil {
		return null
	}
	if typ := values.TypeOf(c); typ.IsTemporal() && typ.Column != disk.TypeDate {
		return c.Fraction()
	}
	return null
}

// typeName returns a type's COLUMN_TYPE.
func (w *filler) typeName(c *disk.Column) string {
	if w.isDictionary() {
		return string(frm.AppendPlainType(nil, c))
	}
	return string(frm.AppendType(nil, c))
}

// constantRows returns the personality's rows of a constant table.
func (w *filler) constantRows(name string) [][]string {
	return recordedRows(either(w.isDictionary(), dictionaryFolder, "") + name)
}

// fillCollations also fills COLLATION_CHARACTER_SET_APPLICABILITY, which has the first two columns.
func fillCollations(w *filler) error {
	var rows [][]string
	for _, row := range w.constantRows("collations") {
		if id, _ := strconv.Atoi(row[2]); !w.isDictionary() || collation.Exists(w.personality, uint16(id)) {
			rows = append(rows, row)
		}
	}
	return w.addRecorded(rows)
}

func fillKeywords(w *filler) error {
	for _, row := range w.constantRows("keywords") {
		if err := w.addRow(row[0], row[1]); err != nil { // addRecorded would misread the keyword NULL
			return err
		}
	}
	return nil
}

func fillCheckConstraints(w *filler) error {
	return w.eachTable(func(s *planner.Source) (err error) {
		for i := 0; s.View == nil && i < len(s.Table.Checks) && err == nil; i++ {
			c := &s.Table.Checks[i]
			err = w.addRow(catalogName, s.Schema, c.NameIn(s.Name), escapeExpression(c.Expression))
		}
		return err
	})
}

func fillGeometryColumns(w *filler) error {
	return w.eachTable(func(s *planner.Source) (err error) {
		for i := 0; s.Table != nil && i < len(s.Table.Columns) && err == nil; i++ {
			if c := &s.Table.Columns[i]; c.Type == disk.TypeGeometry && w.server.ColumnPrivileges(s, c.Name) != "" {
				system, _ := disk.ReferenceSystemName(uint64(c.SRID))
				err = w.addRow(catalogName, s.Schema, s.Name, c.Name, either[any](c.HasSRID, system, nil), either[any](c.HasSRID, int64(c.SRID), nil), w.typeName(c))
			}
		}
		return err
	})
}

func fillViewTableUsage(w *filler) error {
	return w.eachTable(func(s *planner.Source) (err error) {
		if s.View == nil || !w.server.CanShowView(s) {
			return nil
		}
		seen := map[[2]string]bool{}
		ast.Inspect(s.View.Query, func(node any) bool {
			// A stored view names the database of every table, so a bare name is a common table expression.
			if t, ok := node.(*ast.TableName); ok && err == nil && t.Schema != "" && !seen[[2]string{t.Schema, t.Name}] {
				seen[[2]string{t.Schema, t.Name}] = true
				err = w.addRow(catalogName, s.Schema, s.Name, catalogName, t.Schema, t.Name)
			}
			return true
		})
		return err
	})
}

func fillRoles(w *filler) error {
	for _, row := range w.server.RoleRows(w.table.Name) {
		if err := w.addRow(row...); err != nil {
			return err
		}
	}
	return nil
}
