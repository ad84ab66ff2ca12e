package mysqlsql

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The variable `stored` lists literals that a column may be unable to store exactly.
var stored = append([]string{
	"'12abc'", "'abc'", "'1e2'", "'1.5'", "'2.5'", "-1.5", "2.5", "300", "70000", "-40000", "1e10", "1e40", "-1e40", "'99999999999'", "'  7 '", "1e0/3", "'12345678901234567890123'",
	"'2010-02-30'", "'2010-13-01'", "'2010-1-2 3:4:5'", "'10-11-12'", "'2010-11-12 25:00:00'", "'2010-00-00'", "0", "'0000-00-00'", "'12:60:00'", "'900:00:00'", "'1 2:3:4'", "1234567",
	"'a,b'", "'b'", "'B '", "'ccc'", "'x,y,x'", "'x,q'", "7", "8", "2", "'2'", "'9'", "x'ff'", "x'0102030405'", "1024", "1023", "'żółw ślimak żółw'", "'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa'",
	"'a                                   '", "0.004", "0.005", "-0.006", "99999.5", "1e-5", "'1.239'", "'-5'", "1970", "'70'", "'69'", "1900", "2156", "'00'", "'0000'", "20101112131415", "'20101112131415'",
	"'1960-01-01'", "'2040-01-01'", "now()", "curdate()", "curtime()", "1.7976931348623157e308", "'1e400'", "'żółw'", "_latin1 x'e9'", "'日本'",
}, literals...)

// The function `kept` returns the value of panda's column after an INSERT, with the warnings.
func kept(local *eval.Session, literal string, c *disk.Column, strict bool) (r *reply) {
	r = new(reply)
	defer func() {
		if p := recover(); p != nil {
			r = &reply{failed: fmt.Sprintf("PANIC %v", p)}
		}
	}()
	tree, err := parser.ParseExpr([]byte(literal), &parser.Options{Charset: utf8General, NoPlaceholders: true})
	if err != nil {
		return &reply{failed: err.Error()}
	}
	x, err := expressions.Compile(tree, &scope{session: local})
	if err != nil {
		return &reply{failed: err.Error()}
	}
	f := &eval.Context{Session: local}
	v := x.Eval(f)
	value, problem, err := values.Store(nil, &v, x.Type(), c, disk.FormRow, values.StoreOptions{Zone: time.UTC})
	if err != nil {
		return &reply{failed: err.Error()}
	}
	if problem.Code != 0 {
		e := problem.Error(c.Name, 1, strict)
		level := "Warning"
		if problem.Note {
			level = "Note"
		}
		if strict && problem.FailsInStrictMode() {
			return &reply{failed: fmt.Sprintf("error %d: %s", e.Code, e.Text)}
		}
		r.warnings = append(r.warnings, fmt.Sprintf("%s %d %s", level, e.Code, e.Text))
	}
	if c.Type == disk.TypeString && !c.IsText() && value != nil { // the engine pads the value
		value = append(value, make([]byte, c.Length-len(value))...)
	}
	back := values.FromColumn(c, disk.FormRow, value, time.UTC)
	t := values.TypeOf(c)
	r.texts = []string{sent(&back, &t)}
	return r
}

// The function `inserted` returns the value of MySQL's column after the same INSERT.
func inserted(t *testing.T, s *mysqld.Server, literal string, c *disk.Column) *reply {
	t.Helper()
	a, err := s.Ask("insert into t.row (" + c.Name + ") values (" + literal + ")")
	var refused *mysqld.Error
	if errors.As(err, &refused) {
		return &reply{failed: fmt.Sprintf("error %d: %s", refused.Code, refused.Text)}
	}
	if err != nil {
		t.Fatal(err)
	}
	r := new(reply)
	if a.Warnings > 0 {
		for _, w := range s.Query("show warnings") {
			if !strings.Contains(string(w[2]), "doesn't have a default value") {
				r.warnings = append(r.warnings, fmt.Sprintf("%s %s %s", w[0], w[1], w[2]))
			}
		}
	}
	r.texts = []string{quoted(s.Query("select " + c.Name + " from t.row")[0][0])}
	s.Must("truncate t.row")
	return r
}

// TestStore inserts literals into columns of all types, with and without strict mode.
func TestStore(t *testing.T) {
	s := mysqld.Start(t, mysqld.NewDir(t))
	from := tableOf(t, s)
	s.Must("truncate t.row")
	for _, c := range from.columns { // no other column may refuse the row
		if !c.Nullable() && c.Type != disk.TypeTimestamp {
			value := "1"
			if c.Type == disk.TypeDate || c.Type == disk.TypeDateTime {
				value = "2000-01-01"
			}
			s.Must("alter table t.row alter %s set default '%s'", c.Name, value)
		}
	}
	local := session()
	count := testenv.Scale(500, 10000)
	r := rand.New(rand.NewPCG(testenv.Seed(t), 2))
	var wrong differences
	for i := range count {
		literal, c := stored[r.IntN(len(stored))], &from.columns[1+r.IntN(len(from.columns)-1)]
		strict := i%4 == 3
		if strict {
			s.Must("set sql_mode='strict_all_tables'")
		}
		want, have := inserted(t, s, literal, c), kept(local, literal, c, strict)
		if strict {
			s.Must("set sql_mode=''")
			s.Must("truncate t.row")
		}
		if literal == "NULL" && !c.Nullable() {
			continue
		}
		if want.failed != have.failed || !slices.Equal(want.texts, have.texts) || !slices.Equal(want.warnings, have.warnings) {
			column := columnTypes[slices.IndexFunc(from.columns, func(d disk.Column) bool { return d.Name == c.Name })-1]
			wrong.add(i, "value", fmt.Sprintf("%s into %s, strict %v", literal, column, strict), want.String(), have.String())
		}
	}
	wrong.check(t, "store", count, 20)
}
