package functions

import (
	"errors"
	"math"
	"regexp"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/jsondoc"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A JSONTable computes the rows of JSON_TABLE.
type JSONTable struct {
	call  Call // its argument is the document
	table *disk.Table
	rows  jsonRows
}

// jsonRows is a compiled COLUMNS clause with its path.
type jsonRows struct {
	path    jsondoc.Path
	columns []jsonColumn
	nested  []jsonRows
}

type jsonColumn struct {
	*ast.JSONColumn
	at               int // position in the table
	stored           *disk.Column
	path             jsondoc.Path
	onEmpty, onError []byte // the defaults, as stored
}

// NewJSONTable compiles JSON_TABLE. The table t has the columns of all COLUMNS clauses.
func NewJSONTable(s *eval.Session, document eval.Expression, rows *ast.JSONRows, t *disk.Table) (*JSONTable, error) {
	j := &JSONTable{call: Call{builtin: &builtin{name: "json_table"}, Args: []eval.Expression{document}}, table: t}
	j.call.prepareJSONArguments(nil)
	return j, j.rows.compile(&eval.Context{Session: s}, rows, t)
}

func (r *jsonRows) compile(ctx *eval.Context, tree *ast.JSONRows, t *disk.Table) (err error) {
	r.path, err = parseTablePath(tree.Path)
	for i := 0; i < len(tree.Columns) && err == nil; i++ {
		if c := &tree.Columns[i]; c.Nested != nil {
			r.nested = append(r.nested, jsonRows{})
			err = r.nested[len(r.nested)-1].compile(ctx, c.Nested, t)
		} else {
			at := t.Column(c.Name)
			r.columns = append(r.columns, jsonColumn{JSONColumn: c, at: at, stored: &t.Columns[at]})
			err = r.columns[len(r.columns)-1].compile(ctx)
		}
	}
	return err
}

func parseTablePath(text string) (jsondoc.Path, error) {
	path, err := jsondoc.ParsePath([]byte(text))
	if syntax, ok := errors.AsType[*jsondoc.SyntaxError](err); ok {
		return nil, errno.New(errno.InvalidJSONPath, syntax.Offset)
	}
	return path, err
}

func (c *jsonColumn) compile(ctx *eval.Context) (err error) {
	if c.Ordinality {
		return nil
	}
	if c.path, err = parseTablePath(c.Path); err != nil {
		return err
	}
	if c.onEmpty, err = c.compileDefault(ctx, c.OnEmpty); err != nil {
		return err
	}
	c.onError, err = c.compileDefault(ctx, c.OnError)
	return err
}

func (c *jsonColumn) compileDefault(ctx *eval.Context, r ast.JSONResponse) ([]byte, error) {
	if !r.HasDefault {
		return nil, nil
	}
	call := Call{builtin: &builtin{name: "JSON_TABLE"}}
	doc, ok := call.parseArgument(ctx, 0, []byte(r.Default))
	if !ok {
		return nil, ctx.Err
	}
	if doc.IsContainer() && c.stored.Type != disk.TypeJSON {
		return nil, errno.New(errno.InvalidDefault, c.Name)
	}
	return c.convert(ctx, doc)
}

// Run passes each row to the callback in disk.FormIndex, until the statement fails.
func (j *JSONTable) Run(ctx *eval.Context, each func(row [][]byte)) {
	defer ctx.Release(ctx.Mark())
	if doc, ok := j.call.evalDocument(ctx, 0); ok {
		j.rows.expand(ctx, doc, make([][]byte, len(j.table.Columns)), each)
	}
}

// expand produces the rows for the matches of the path, and reports whether there are any. Sibling NESTED PATHs take
// turns, and the columns of the others are NULL meanwhile.
func (r *jsonRows) expand(ctx *eval.Context, doc jsondoc.Value, row [][]byte, each func([][]byte)) bool {
	matches := doc.Select(r.path)
	for n := 0; n < len(matches) && ctx.Err == nil; n++ {
		for i := range r.columns {
			var err error
			if row[r.columns[i].at], err = r.columns[i].value(ctx, matches[n], n+1); err != nil {
				ctx.Fail(err)
				return true
			}
		}
		joined := false
		for i := range r.nested {
			joined = r.nested[i].expand(ctx, matches[n], row, each) || joined
		}
		if !joined {
			each(row)
		}
	}
	for i := range r.columns {
		row[r.columns[i].at] = nil
	}
	return len(matches) > 0
}

func (c *jsonColumn) value(ctx *eval.Context, doc jsondoc.Value, ordinal int) ([]byte, error) {
	if c.Ordinality {
		return c.convert(ctx, jsondoc.OfInteger(uint64(ordinal), false))
	}
	found := doc.Select(c.path)
	switch {
	case c.Exists:
		return c.convert(ctx, jsondoc.OfInteger(uint64(min(len(found), 1)), false))
	case len(found) == 0 && c.OnEmpty.Fails:
		return nil, errno.New(errno.MissingJSONTableValue, c.Name)
	case len(found) == 0:
		return c.onEmpty, nil
	}
	if doc = found[0]; len(found) > 1 {
		elements := make([]jsondoc.Member, len(found))
		for i := range found {
			elements[i].Value = found[i]
		}
		doc = jsondoc.OfArray(elements)
	}
	stored, err := c.convert(ctx, doc)
	if err != nil && !c.OnError.Fails {
		return c.onError, nil
	}
	return stored, err
}

// numberSyntaxes describes the strings that a numeric column accepts.
var numberSyntaxes = map[values.Class]struct {
	name    string
	pattern *regexp.Regexp
}{
	values.ClassInt:     {"INTEGER", regexp.MustCompile(`^\s*[-+]?\d+$`)},
	values.ClassDecimal: {"DECIMAL", regexp.MustCompile(`^\s*[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?\s*$`)},
	values.ClassDouble:  {"DOUBLE", regexp.MustCompile(`^\s*[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)},
}

// convert stores a JSON value in the column. Any loss other than rounding is an error.
func (c *jsonColumn) convert(ctx *eval.Context, doc jsondoc.Value) ([]byte, error) {
	to := values.TypeOf(c.stored)
	v, t := values.Value{}, values.JSONType(false)
	switch kind := doc.Kind(); {
	case kind == jsondoc.Null:
		return nil, nil
	case to.Column == disk.TypeJSON:
		v = ctx.Session.OfJSON(nil, doc)
	case doc.IsContainer():
		return nil, errno.New(errno.WrongJSONTableValue, c.Name)
	case to.IsTemporal():
		v, t.Column = values.OfString(zoneName.ReplaceAll(ctx.Session.AppendUnquoted([]byte{}, doc), []byte("$1"))), disk.TypeLongBlob
	case to.Class() == values.ClassString && kind == jsondoc.Opaque:
		v, t.Column, t.Collation = values.OfString(doc.Bytes()), disk.TypeLongBlob, collation.Binary
	case to.Class() == values.ClassString:
		v, t.Column = values.OfString(ctx.Session.AppendUnquoted([]byte{}, doc)), disk.TypeLongBlob
	default:
		var ok bool
		if v, ok = numberOfJSON(ctx, doc, to.Class()); !ok {
			return nil, errno.New(errno.InvalidJSONValueForCast, numberSyntaxes[to.Class()].name, c.Name, 1)
		}
	}
	stored, problem, err := values.Store(nil, &v, &t, c.stored, disk.FormIndex, ctx.Session.StoreOptions())
	if err != nil || problem.Code == 0 || problem.Note {
		return values.PadBinary(c.stored, stored), err
	}
	return nil, errno.New(errno.JSONTableValueOutOfRange, c.Name)
}

// zoneName matches a time that ends in Z, UTC or the like. As in MySQL, the name is ignored.
var zoneName = regexp.MustCompile(`(:[\d.]+) ?[A-Z]+$`)

// numberOfJSON prepares a JSON scalar for a numeric column.
func numberOfJSON(ctx *eval.Context, doc jsondoc.Value, class values.Class) (v values.Value, ok bool) {
	switch kind := doc.Kind(); {
	case kind == jsondoc.Int:
		return values.OfInt(doc.Int()), true
	case kind == jsondoc.Double && class == values.ClassInt:
		return values.OfDouble(math.RoundToEven(doc.Double())), true
	case kind != jsondoc.String:
		return ctx.Session.OfJSON(nil, doc), kind <= jsondoc.Bool
	case class == values.ClassDouble && len(doc.Bytes()) == 0:
		return values.OfDouble(0), true
	}
	if v = values.OfString(doc.Bytes()); class == values.ClassInt { // BIT would store the characters
		d := v.Decimal()
		v = values.OfDecimal(&d)
	}
	return v, numberSyntaxes[class].pattern.Match(doc.Bytes())
}
