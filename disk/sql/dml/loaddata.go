package dml

import (
	"errors"
	"fmt"
	"io"
	"maps"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml/rowfile"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A LoadData executes one LOAD DATA statement.
type LoadData struct {
	Insert
	load   *ast.LoadData
	format *rowfile.Format
	fields []fieldTarget
	sets   []assignment
}

// A fieldTarget is the column or user variable that receives a field.
type fieldTarget struct {
	column int    // -1 for a variable
	name   string // as written in the statement
}

// AsInsert returns an INSERT that names the same columns as a LOAD DATA: first the field list, then the columns of SET.
// The parameter `shown` lists the columns of the table or view.
func AsInsert(q *ast.LoadData, shown []disk.Column) *ast.Insert {
	insert := &ast.Insert{Table: q.Table, Replace: q.Replace, Ignore: q.Ignore || q.Local && !q.Replace}
	for _, f := range fieldsOf(q, shown) {
		if c, ok := f.(*ast.Column); ok {
			insert.Columns = append(insert.Columns, c)
		}
	}
	for _, set := range q.Set {
		insert.Columns = append(insert.Columns, set.Column)
	}
	return insert
}

// fieldsOf returns a statement's field list, which defaults to all columns.
func fieldsOf(q *ast.LoadData, shown []disk.Column) []ast.Expr {
	fields := q.Fields
	for i := 0; len(q.Fields) == 0 && i < len(shown); i++ {
		if !shown[i].Hidden {
			fields = append(fields, &ast.Column{Name: shown[i].Name})
		}
	}
	return fields
}

// NewLoadData plans a LOAD DATA statement.
func NewLoadData(known *eval.Session, target *planner.InsertTarget, q *ast.LoadData, shown []disk.Column, insert *ast.Insert, checks []ViewCondition, format *rowfile.Format) (l *LoadData, err error) {
	l = &LoadData{Insert: Insert{statement: insert, target: target}, load: q, format: format}
	table := target.Table.Table
	l.assigned = make([]bool, len(table.Columns))
	var columns []int
	for _, c := range insert.Columns {
		at := table.Column(c.Name)
		if at < 0 {
			return nil, errno.New(errno.BadFieldError, c.Name, "field list")
		}
		columns, l.assigned[at] = append(columns, at), true
	}
	for _, f := range fieldsOf(q, shown) {
		switch f := f.(type) {
		case *ast.Column:
			l.fields, columns = append(l.fields, fieldTarget{columns[0], f.Name}), columns[1:]
		case *ast.UserVariable:
			if format.Fixed() && !q.XML {
				return nil, errno.New(errno.LoadFromFixedSizeRowsToVar)
			}
			l.fields = append(l.fields, fieldTarget{-1, f.Name})
		}
	}
	if len(checks) > 0 {
		l.view = checks[0].view
	}
	if l.checks, err = compileChecks(target, checks); err != nil {
		return nil, err
	}
	return l, l.compileSets(known, columns)
}

// compileSets compiles the SET clause, in which the variables of the field list are strings.
func (l *LoadData) compileSets(known *eval.Session, columns []int) error {
	before, types := maps.Clone(known.Variables), maps.Clone(known.VariableTypes)
	defer func() { known.Variables, known.VariableTypes = before, types }()
	for _, p := range l.fields {
		if t := l.fieldType(); p.column < 0 {
			known.SetVariable(p.name, values.Value{}, &t)
		}
	}
	l.target.ShowToSubqueries()
	for i, set := range l.load.Set {
		value, err := l.target.CompileValue(set.Value)
		if err == nil && value != nil {
			err = l.target.Table.CheckAssignable(columns[i])
		}
		if err != nil {
			return err
		}
		l.sets = append(l.sets, assignment{columns[i], value})
	}
	return nil
}

// Begin attaches the Writer. Warnings of LOAD DATA do not become errors.
func (l *LoadData) Begin(w *Writer) {
	l.Insert.Begin(w)
	l.MultiRow, l.AssignsAutoIncrement, l.loading = true, false, true
}

// ReadsTarget reports whether a subquery of the SET clause reads the table.
func (l *LoadData) ReadsTarget(p *planner.Planner) bool { return p.SubqueryReads(l.target.Table) }

// Info returns the info string of the OK packet.
func (l *LoadData) Info() string {
	deleted, skipped := l.Duplicates, uint64(0)
	if !l.statement.Replace {
		deleted, skipped = 0, l.Duplicates
	}
	return fmt.Sprintf("Records: %d  Deleted: %d  Skipped: %d  Warnings: %d", l.Records, deleted, skipped, l.WarningCount)
}

// IsText reports whether the file has a character set other than binary.
func (l *LoadData) IsText() bool { return l.format.Charset != collation.Binary }

// BeginsWithText reports whether the file's first bytes are text, and so may be a byte order mark. The value of a binary
// column can begin with the same bytes, and INTO OUTFILE writes them unchanged.
func (l *LoadData) BeginsWithText() bool {
	if !l.IsText() {
		return false
	}
	if l.load.XML || l.load.Skip > 0 || len(l.fields) == 0 || l.fields[0].column < 0 {
		return true
	}
	c := &l.table.Columns[l.fields[0].column]
	isBinary := c.Type == disk.TypeBit || c.Type.IsString() && c.Type != disk.TypeJSON && !c.IsText()
	return !isBinary || !l.format.BeginsWithValue(c.Type.IsString())
}

// Load inserts the rows of a file.
func (l *LoadData) Load(r io.Reader) (err error) {
	defer l.applyStrictError(&err)
	defer l.unlockAutoIncrement()
	defer l.keepIDAfterFailure(&err)
	if l.load.XML {
		return l.endBulkLoad(l.readXML(r))
	}
	return l.endBulkLoad(l.readLines(r))
}

func (l *LoadData) readLines(r io.Reader) error {
	in := rowfile.NewReader(r, l.format)
	if l.format.Fixed() {
		in.Widths = l.widths()
	}
	in.Skip(l.load.Skip, len(l.fields))
	for {
		fields, more := in.ReadLine(len(l.fields))
		if !more {
			return in.Err()
		}
		if err := l.insertRow(fields, in.ExtraFields); err != nil {
			return err
		}
	}
}

func (l *LoadData) readXML(r io.Reader) error {
	var names []string
	for _, p := range l.fields {
		names = append(names, p.name)
	}
	in := rowfile.NewXMLReader(r, l.format.Charset, l.load.RowTag, names)
	for row := 0; ; row++ {
		fields, more := in.Row()
		if !more {
			return in.Err()
		}
		if row < l.load.Skip {
			continue
		}
		if err := l.insertRow(fields, false); err != nil {
			return err
		}
	}
}

// widths returns the field widths of a file without terminators. These widths are the columns' display widths.
func (l *LoadData) widths() (widths []int) {
	for _, p := range l.fields {
		t := values.TypeOf(&l.table.Columns[p.column])
		widths = append(widths, int(t.ByteLength()))
	}
	return widths
}

// fieldType returns the type of a field of the file.
func (l *LoadData) fieldType() values.Type {
	return values.Type{Column: disk.TypeVarString, Collation: l.format.Charset, Coercibility: values.CoercibilityImplicit}
}

// insertRow builds a row from the fields of a line, and inserts it.
func (l *LoadData) insertRow(fields []rowfile.Field, surplus bool) (err error) {
	mark := l.ctx.Mark()
	defer l.ctx.Release(mark)
	made := l.startRow()
	t := l.fieldType()
	for i, p := range l.fields {
		v := values.Value{}
		if i < len(fields) && !fields[i].Null {
			v = values.OfString(fields[i].Text)
			if err := l.checkEncoding(fields[i].Text, p.column); err != nil {
				return err
			}
		}
		switch {
		case p.column < 0:
			l.EvalSession.SetVariable(p.name, v, &t)
		case i >= len(fields):
			made[p.column] = l.missingField(p.column)
		case l.table.Columns[p.column].IsGenerated(): // the field is skipped
		case v.IsNull():
			made[p.column] = l.nullField(p.column)
		default:
			if made[p.column], err = l.convertValue(p.column, &v, &t); err != nil {
				return err
			}
		}
	}
	for _, a := range l.sets {
		if a.value == nil {
			made[a.column], err = l.defaultValue(a.column)
		} else {
			v := a.value.Eval(l.ctx)
			made[a.column], err = l.convertValue(a.column, &v, a.value.Type())
		}
		if err = errors.Join(err, l.ctx.Err); err != nil {
			return err
		}
	}
	if err = l.writeRow(made); err != nil || !surplus {
		return err
	}
	l.wroteRow = true
	l.Warn("Warning", errno.New(errno.WarnTooManyRecords, l.Statement.Row)) // strict mode stops the statement after this row
	l.applyStrictError(&err)
	return err
}

// checkEncoding refuses a file in another character set. LOCAL implies IGNORE, which would cut each text at its first
// invalid byte. The column is -1 for a user variable.
func (l *LoadData) checkEncoding(text []byte, column int) error {
	if !l.EvalSession.Personality.RejectsInvalidValues() || l.format.Fixed() || column >= 0 && !l.table.Columns[column].IsText() {
		return nil
	}
	if valid := values.WellFormedLen(text, l.format.Charset); valid < len(text) {
		info, _ := collation.Lookup(l.format.Charset)
		return errno.New(errno.InvalidCharacterString, info.Charset, values.Printable(text[valid:]))
	}
	return nil
}

// missingField returns a column's value for a line that has too few fields: NULL if the column's default is NULL, and
// otherwise zero.
func (l *LoadData) missingField(column int) []byte {
	l.Warn("Warning", errno.New(errno.WarnTooFewRecords, l.Statement.Row))
	switch c := &l.table.Columns[column]; {
	case l.format.Fixed() && l.EvalSession.Personality.RejectsInvalidValues() && l.columnDefaults()[column] != nil:
		return l.columnDefaults()[column]
	case l.columnDefaults()[column] == nil && c.Nullable() && !l.format.Fixed():
		return nil
	case c.Type.IsTimestamp() && !c.Nullable():
		return l.currentTimestamp(c)
	default:
		return l.implicitDefault(c)
	}
}

// nullField is the value of a column whose field is NULL.
func (l *LoadData) nullField(column int) []byte {
	switch c := &l.table.Columns[column]; {
	case c.Nullable() || column == l.autoColumn:
		return nil
	case l.takesNowForNull(c):
		return l.currentTimestamp(c)
	case l.defersNulls:
		return nil
	default:
		l.Warn("Warning", errno.New(errno.WarnNullToNotnull, c.Name, l.Statement.Row))
		return l.implicitDefault(c)
	}
}
