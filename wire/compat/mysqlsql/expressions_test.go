package mysqlsql

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/fulltext"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/compat/sqlscript"
)

const (
	utf8General = 33
	nowSeconds  = 1300000000
	settings    = "set names utf8, sql_mode='', time_zone='+00:00', timestamp=1300000000"
)

// A reply holds everything that a client sees of the result of "SELECT expression".
type reply struct {
	texts    []string // NULL, or the value in quotes, for each row
	column   string
	warnings []string
	failed   string
}

func (r *reply) String() string {
	if r.failed != "" {
		return r.failed
	}
	return strings.Join(r.texts, ", ") + " " + r.column + " " + strings.Join(r.warnings, "; ")
}

func quoted(text []byte) string {
	if text == nil {
		return "NULL"
	}
	return fmt.Sprintf("%q", text)
}

// column matches an expression that reads the table.
var column = regexp.MustCompile(`\bc\d+\b|\bone\b`)

func selectOf(expression string) string {
	if column.MatchString(expression) {
		return "select " + expression + " from t.row"
	}
	return "select " + expression
}

// The function `asked` returns MySQL's reply.
func asked(t testing.TB, s *mysqld.Server, expression string) *reply {
	t.Helper()
	a, err := s.Ask(selectOf(expression))
	var refused *mysqld.Error
	if errors.As(err, &refused) {
		return &reply{failed: fmt.Sprintf("error %d: %s", refused.Code, refused.Text)}
	}
	if err != nil {
		t.Fatalf("the server crashed on %s: %v", expression, err)
	}
	c := a.Columns[0]
	r := &reply{column: fmt.Sprintf("type %d charset %d length %d decimals %d flags %d", c.Type, c.Charset, c.Length, c.Decimals, c.Flags)}
	for _, row := range a.Rows {
		r.texts = append(r.texts, quoted(row[0]))
	}
	if a.Warnings > 0 {
		for _, w := range s.Query("show warnings") {
			r.warnings = append(r.warnings, fmt.Sprintf("%s %s %s", w[0], w[1], w[2]))
		}
	}
	return r
}

// session returns a session with the same settings as the server's.
func session() *eval.Session {
	return &eval.Session{
		Zone: time.UTC, Now: time.Unix(nowSeconds, 0), Charset: utf8General, Collation: utf8General,
		User: "root@", Account: "@", Version: "5.5.9", RowCount: -1, FoundRows: 1, ConnectionID: 1, PseudoThreadID: 1,
		Limits: eval.Limits{GroupConcatMaxLen: 1024, MaxAllowedPacket: 64 << 20, DivPrecisionIncrement: 4},
	}
}

// A scope has the columns of one table.
type scope struct {
	session *eval.Session
	*table
	aggregates []expressions.Aggregate
}

func (s *scope) Session() *eval.Session { return s.session }

func (s *scope) Column(c *ast.Column) (eval.Expression, error) {
	for i := range s.columns {
		if strings.EqualFold(s.columns[i].Name, c.Name) {
			x := eval.NewColumn(0, i, &s.columns[i], disk.FormRow)
			x.Name = "`t`.`row`.`" + s.columns[i].Name + "`"
			return x, nil
		}
	}
	return nil, errno.New(errno.BadFieldError, c.Name, "field list")
}

func (s *scope) Subquery(*ast.Query) (eval.Subquery, error) {
	return nil, errno.New(errno.NotSupportedYet, "a subquery")
}

func (s *scope) Aggregate(tree *ast.Aggregate, args []eval.Expression) (eval.Expression, error) {
	a, err := expressions.NewAggregate(s.session, tree, args)
	if err != nil {
		return nil, err
	}
	s.aggregates = append(s.aggregates, a)
	return eval.NewAggregateRef(len(s.aggregates)-1, a.Type(), &expressions.AggregatePrinter{Tree: tree, Args: args}), nil
}

func (s *scope) Function(c *ast.Call, _ []eval.Expression) (eval.Expression, error) {
	return nil, errno.New(errno.SpDoesNotExist, "FUNCTION", c.Text)
}

func (s *scope) SystemVariable(v *ast.SystemVariable) (eval.Expression, error) {
	return nil, errno.New(errno.UnknownSystemVariable, v.Name)
}

// Library reads the table for MATCH, if the table has a FULLTEXT index.
func (s *scope) Library(_ []*eval.Column, boolean bool) (func(*eval.Context, func(*disk.Row)) error, error) {
	if !s.fulltext && !boolean {
		return nil, errno.New(errno.FtMatchingKeyNotFound)
	}
	return func(_ *eval.Context, each func(*disk.Row)) error {
		for _, row := range s.rows {
			each(row)
		}
		return nil
	}, nil
}

func (*scope) WordIndex([]*eval.Column) func() *fulltext.Index { return nil }

func (*scope) StoredIndex([]*eval.Column) (*expressions.StoredIndex, error) { return nil, nil }

func (*scope) NeedsParser([]*eval.Column) bool { return false }

var _ expressions.FulltextScope = (*scope)(nil)

// The function `computed` returns panda's reply.
func computed(s *eval.Session, expression string, from *table) (r *reply) {
	r = new(reply)
	fail := func(err error) *reply {
		var e *errno.Error
		if errors.As(err, &e) {
			return &reply{failed: fmt.Sprintf("error %d: %s", e.Code, e.Text)}
		}
		return &reply{failed: err.Error()}
	}
	defer func() {
		if p := recover(); p != nil {
			r = &reply{failed: fmt.Sprintf("PANIC %v", p)}
		}
	}()
	statement, _, err := parser.Parse([]byte(selectOf(expression)), &parser.Options{Charset: utf8General, NoPlaceholders: true})
	if err != nil {
		return fail(err)
	}
	tree := statement.(*ast.SelectStatement).Query.Selects[0].Items[0].Expr

	s.Warn = func(level string, e *errno.Error) {
		r.warnings = append(r.warnings, fmt.Sprintf("%s %d %s", level, e.Code, e.Text))
	}
	names := &scope{session: s, table: from}
	x, err := expressions.Compile(tree, names)
	if err != nil {
		return fail(err)
	}
	if c, ok := x.(interface{ SetName(name string) }); ok {
		c.SetName(expression)
	}
	d := expressions.Describe(x, utf8General)
	r.column = fmt.Sprintf("type %d charset %d length %d decimals %d flags %d", d.Type, d.Collation, d.Length, d.Decimals, d.Flags)
	rows := from.rows
	if !column.MatchString(expression) {
		rows = rows[:1]
	}
	f := &eval.Context{Session: s}
	if len(names.aggregates) > 0 {
		names.group(f, rows)
		rows = rows[:1]
	}
	for i, row := range rows {
		f.RowNumber = i + 1
		f.Rows = []*disk.Row{row}
		v := x.Eval(f)
		if f.Err != nil {
			return fail(f.Err)
		}
		if t := x.Type(); t.NeedsOutputConversion() {
			v = f.ConvertForOutput(v, t)
		}
		r.texts = append(r.texts, sent(&v, x.Type()))
	}
	return r
}

// group computes the aggregates of all rows.
func (s *scope) group(ctx *eval.Context, rows []*disk.Row) {
	var sums []expressions.Accumulator
	for _, a := range s.aggregates {
		sums = append(sums, a.New())
	}
	for i, row := range rows {
		ctx.RowNumber, ctx.Rows = i+1, []*disk.Row{row}
		for _, sum := range sums {
			sum.Add(ctx)
		}
	}
	for _, sum := range sums {
		ctx.Aggregates = append(ctx.Aggregates, sum.Result(ctx))
	}
}

// The function `sent` returns a value as the client receives it, in utf8.
func sent(v *values.Value, t *values.Type) string {
	if v.IsNull() {
		return "NULL"
	}
	text := values.AppendText([]byte{}, v, t)
	if id := t.Collation; id != collation.Binary && id != utf8General && t.Class() == values.ClassString {
		text, _ = values.ConvertCharset([]byte{}, text, id, utf8General)
	}
	return quoted(text)
}

// columnTypes lists the column types of the table that expressions read; each column's name is c and a number.
var columnTypes = []string{
	"int", "int unsigned not null", "tinyint", "smallint unsigned", "mediumint", "bigint", "bigint unsigned", "int(8) zerofill",
	"decimal(10,2)", "decimal(5,0) unsigned", "decimal(30,10)", "float", "double", "double(10,3)", "float unsigned",
	"char(10)", "varchar(20) not null", "varchar(20) character set latin1", "varchar(10) collate utf8_bin", "varbinary(10)", "binary(4)",
	"text", "blob", "tinytext", "date", "datetime", "timestamp", "time", "year", "enum('a','b','ccc')", "set('x','y','z')", "bit(10)",
	"varchar(300)", "mediumtext", "date not null", "datetime not null", "bit(1)",
}

var columnValues = [][]string{
	{"-5", "7", "-3", "65535", "-8388608", "9223372036854775807", "18446744073709551615", "42", "12345678.95", "99999", "-12345.0123456789", "1.5", "-2.25", "1234.567",
		"0.1", "'abc'", "'Żółw'", "'é'", "'Abc '", "x'00ff41'", "'ab'", "'some text'", "'blob'", "'12.5abc'", "'2010-02-28'", "'2010-12-31 23:59:59'",
		"'2011-01-02 03:04:05'", "'-12:34:56'", "2010", "'b'", "'x,z'", "b'1000001'", "'x'", "'5'", "'2000-01-31'", "'2000-02-29 12:00:00'", "1"},
	{"null", "0", "null", "null", "null", "null", "null", "null", "null", "null", "null", "null", "null", "null", "null", "null", "''", "null", "null", "null", "null",
		"null", "null", "null", "null", "null", "0", "null", "null", "null", "null", "null", "null", "null", "'0000-00-00'", "'0000-00-00 00:00:00'", "null"},
	{"2147483647", "4294967295", "127", "1", "8388607", "-9223372036854775808", "1", "12345678", "-0.01", "0", "0.0000000001", "3.4e38", "1.7e308", "-0.5", "12345.5",
		"'10'", "'2010-01-01'", "'a'", "'ABC'", "'1'", "'\\0\\0\\0\\0'", "'10:11:12'", "''", "' 5'", "'0000-00-00'", "'1000-01-01 00:00:00'", "'1970-01-01 00:00:01'",
		"'838:59:59'", "1901", "1", "''", "b'1111111111'", "'aaa'", "''", "'9999-12-31'", "'9999-12-31 23:59:59'", "0"},
}

// tableOf makes a table with columns of many types, and reads its definition and its rows.
func tableOf(t testing.TB, s *mysqld.Server) *table {
	s.Must(settings)
	names := make([]string, len(columnTypes))
	for i, typ := range columnTypes {
		names[i] = fmt.Sprintf("c%d %s", i, typ)
	}
	s.Must("create database t character set utf8")
	s.Must("%s", "create table t.row (one int, "+strings.Join(names, ", ")+") engine=myisam")
	for _, row := range columnValues {
		s.Must("%s", "insert into t.row values (1, "+strings.Join(row, ", ")+")")
	}
	s.Must("flush tables")
	file, err := os.ReadFile(s.Dir + "/t/row.frm")
	if err != nil {
		t.Fatal(err)
	}
	return read(t, file, s.Query("select * from t.row"))
}

// read builds the table from its .frm file and from its values as texts.
func read(t testing.TB, file []byte, rows [][][]byte) *table {
	definition, err := frm.Parse(file)
	if err != nil {
		t.Fatal(err)
	}
	result := &table{columns: definition.Columns, file: file, texts: rows}
	for i := range definition.Indexes {
		result.fulltext = result.fulltext || definition.Indexes[i].Flags&disk.IndexFulltext != 0
	}
	binary := values.Type{Collation: collation.Binary}
	for _, row := range rows {
		stored := &disk.Row{Values: make([][]byte, len(row))}
		for i, text := range row {
			if text == nil {
				continue
			}
			c := &definition.Columns[i]
			v, from := values.OfString(text), binary
			if c.IsText() {
				from.Collation = utf8General
			}
			value, problem, err := values.Store(nil, &v, &from, c, disk.FormRow, values.StoreOptions{Zone: time.UTC})
			if err != nil || problem.Code != 0 {
				t.Errorf("column %s keeps %q with %v %v", c.Name, text, problem, err)
			}
			stored.Values[i] = value
		}
		result.rows = append(result.rows, stored)
	}
	return result
}

type table struct {
	columns []disk.Column
	rows    []*disk.Row
	file    []byte     // its .frm
	texts   [][][]byte // what SELECT * gives

	fulltext bool // it has a FULLTEXT index
}

// TestExpressions compares the results of the expressions in testdata/expressions.txt.
func TestExpressions(t *testing.T) {
	text, err := os.ReadFile(cmp.Or(*inputFile, "testdata/expressions.txt"))
	if err != nil {
		t.Fatal(err)
	}
	s := mysqld.Start(t, mysqld.NewDir(t))
	from := tableOf(t, s)
	wrong, all := 0, 0
	local := session()
	var answers []answer
	for _, line := range bytes.Split(text, []byte{'\n'}) {
		expression := strings.TrimSpace(string(line))
		if expression == "" || strings.HasPrefix(expression, "#") {
			continue
		}
		all++
		want, have := asked(t, s, expression), computed(local, expression, from)
		answers = append(answers, answer{expression, want.String()})
		if differs(want, have) {
			wrong++
			t.Errorf("%s\n\twant %s\n\thave %s", expression, want, have)
		}
	}
	t.Logf("%d of %d differ", wrong, all)
	if *sqlscript.Rewrite && *inputFile == "" {
		record(t, from, answers)
	}
}

func differs(want, have *reply) bool {
	return want.failed != have.failed || !slices.Equal(want.texts, have.texts) || want.column != have.column || !slices.Equal(want.warnings, have.warnings)
}
