package accounts

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// store is an in-memory stand-in for the tables of the mysql schema.
type store map[string][]map[string]string

func (s store) Table(name string) (*Table, error) {
	all := map[string]string{}
	for _, row := range s[name] {
		maps.Copy(all, row)
	}
	columns := slices.Sorted(maps.Keys(all))
	t := NewTable(columns)
	for _, row := range s[name] {
		var out []values.Value
		for _, column := range columns {
			out = append(out, values.OfString([]byte(row[column])))
		}
		t.Add(out)
	}
	return t, nil
}

func (s store) apply(changes []Change) {
	for _, c := range changes {
		at := slices.IndexFunc(s[c.Table], func(row map[string]string) bool {
			for k, v := range c.Key {
				if row[k] != v {
					return false
				}
			}
			return true
		})
		switch {
		case at < 0 && c.Set == nil:
			continue
		case at < 0:
			at = len(s[c.Table])
			s[c.Table] = append(s[c.Table], maps.Clone(c.Key))
		case c.Set == nil:
			s[c.Table] = slices.Delete(s[c.Table], at, at+1)
			continue
		}
		maps.Copy(s[c.Table][at], c.Set)
	}
}

func root() store {
	all := map[string]string{"User": "root", "Host": "localhost"}
	setPrivilegeColumns(all, allPrivileges, false)
	return store{"user": {all}, "proxies_priv": {{"User": "root", "Host": "localhost", "Proxied_user": "", "Proxied_host": "", "With_grant": "1"}}}
}

// A replay runs the statements of testdata/grants.txt.
type replay struct {
	store  store
	by     Grantor
	known  *Accounts
	tables map[string][]string
}

func (r *replay) run(t *testing.T, text string) (lines []string, err error) {
	a, err := Load(r.store, r.known, personality.MySQL55)
	if err != nil {
		t.Fatal(err)
	}
	r.known = a
	r.by.Context = a.NewSecurityContext(a.Login("root", "localhost", ""), "root", "localhost", "")
	parsed, _, err := parser.Parse([]byte(text), &parser.Options{Charset: 33})
	if err != nil {
		return nil, err
	}
	var changes []Change
	switch s := parsed.(type) {
	case *ast.Grant:
		changes, err = a.Grant(s, &r.by)
	case *ast.CreateUser:
		changes, err = a.Create(s, &r.by)
	case *ast.DropUser:
		changes, err = a.Drop(s, &r.by)
	case *ast.RenameUser:
		changes, err = a.Rename(s, &r.by)
	case *ast.Show:
		name, host := r.by.Context.name, r.by.Context.host
		if s.Account != nil {
			name, host = r.by.resolveAccount(*s.Account)
		}
		return a.ShowGrants(name, host)
	case *ast.Use:
		r.by.Schema = s.Schema
	case *ast.SetStatement:
		if s.Items[0].Kind != ast.AssignPassword {
			r.by.NoAutoCreate = strings.Contains(text, "no_auto")
			return nil, nil
		}
		hash := strings.Split(text, "'")[1]
		if strings.Contains(text, "password(") {
			hash = Hash([]byte(hash))
		}
		changes, err = a.SetPassword(s.Items[0].Account, hash, &r.by)
	default: // the statement creates a table or routine that other statements refer to
		for _, name := range []string{"t", "v"} {
			if strings.Contains(text, "test."+name+" ") {
				r.tables["test."+name] = []string{"x", "y"}
			}
		}
	}
	r.store.apply(changes)
	return nil, err
}

func TestGrants(t *testing.T) {
	r := &replay{store: root(), tables: map[string][]string{}}
	r.by.Columns = func(schema, table string) ([]string, bool) {
		names, ok := r.tables[schema+"."+table]
		return names, ok
	}
	r.by.RoutineExists = func(_, name string, _ bool) bool { return name == "p" }
	file, err := os.Open("testdata/grants.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var statement string
	var want []string
	check := func() {
		if statement == "" {
			return
		}
		got, err := r.run(t, statement)
		if e := (&errno.Error{}); errors.As(err, &e) {
			got = []string{fmt.Sprintf("E%d %s", e.Code, e.Text)}
		} else if err != nil {
			got = []string{err.Error()}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s\n panda: %s\n MySQL: %s", statement, strings.Join(got, "\n              "), strings.Join(want, "\n              "))
		}
	}
	for lines := bufio.NewScanner(file); lines.Scan(); {
		if text, ok := strings.CutPrefix(lines.Text(), "> "); ok {
			check()
			statement, want = text, nil
		} else {
			want = append(want, lines.Text())
		}
	}
	check()
}

// TestGrantOrder checks that grants are listed in 5.5.9's order. That order depends on when they were granted, and FLUSH
// PRIVILEGES changes it.
func TestGrantOrder(t *testing.T) {
	s := root()
	s.apply([]Change{{"user", accountKey("b", "localhost"), map[string]string{}}})
	known, err := Load(s, nil, personality.MySQL55)
	if err != nil {
		t.Fatal(err)
	}
	for _, of := range []string{"d1.t1", "d2.t1", "d1.t2", "d1.t9", "d1.t8", "d1.a1", "d1.long_table_name", "d2.long_table_name", "d2.zz"} {
		schema, table, _ := strings.Cut(of, ".")
		s.apply([]Change{{"tables_priv", map[string]string{"Host": "localhost", "User": "b", "Db": schema, "Table_name": table}, map[string]string{"Table_priv": "Create"}}})
	}
	for _, before := range []struct {
		*Accounts
		want string
	}{
		{known, "d1.t1 d2.zz d1.t9 d1.t8 d2.t1 d1.t2 d1.a1 d1.long_table_name d2.long_table_name"},
		{nil, "d1.t2 d2.zz d2.t1 d1.t8 d1.long_table_name d1.t1 d1.a1 d1.t9 d2.long_table_name"},
	} {
		a, err := Load(s, before.Accounts, personality.MySQL55)
		if err != nil {
			t.Fatal(err)
		}
		var listed []string
		for _, o := range a.tables {
			listed = append(listed, o.schema+"."+o.name)
		}
		if have := strings.Join(listed, " "); have != before.want {
			t.Errorf("%s\nwant %s", have, before.want)
		}
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct {
		host, ip, pattern string
		want              bool
	}{
		{"localhost", "127.0.0.1", "localhost", true},
		{"localhost", "127.0.0.1", "127.0.0.1", true},
		{"localhost", "127.0.0.1", "127.%", true},
		{"web1.Example.com", "10.0.0.5", "%.example.com", true},
		{"web1.example.com", "10.0.0.5", "web_.example.com", true},
		{"web1.example.com", "10.0.0.5", `web\_.example.com`, false},
		{"10.0.0.5", "10.0.0.5", "10.0.0.0/255.255.255.0", true},
		{"10.0.1.5", "10.0.1.5", "10.0.0.0/255.255.255.0", false},
		{"localhost", "", "%", true},
		{"localhost", "", "", true},
		{"localhost", "", "127.0.0.1", false},
	} {
		if got := new(Accounts).matchHost(c.host, c.ip, c.pattern); got != c.want {
			t.Errorf("%s %s from %s: %v", c.pattern, c.host, c.ip, got)
		}
	}
}

func TestRights(t *testing.T) {
	s := root()
	s.apply([]Change{
		{"user", accountKey("a", "%"), map[string]string{}},
		{"user", accountKey("", "localhost"), map[string]string{}},
		{"db", map[string]string{"Host": "%", "User": "a", "Db": `shop\_%`}, map[string]string{"Select_priv": "Y"}},
		{"tables_priv", map[string]string{"Host": "%", "User": "a", "Db": "test", "Table_name": "t"}, map[string]string{"Table_priv": "Insert", "Column_priv": "Select"}},
		{"columns_priv", map[string]string{"Host": "%", "User": "a", "Db": "test", "Table_name": "t", "Column_name": "x"}, map[string]string{"Column_priv": "Select"}},
	})
	a, err := Load(s, nil, personality.MySQL55)
	if err != nil {
		t.Fatal(err)
	}
	if l := a.Login("a", "localhost", "127.0.0.1"); l.User != "" {
		t.Fatalf("localhost must take precedence over %%: %+v", l)
	}
	r := a.NewSecurityContext(a.Login("a", "web", "10.0.0.1"), "a", "web", "10.0.0.1")
	texts := func(errs ...error) (out []string) {
		for _, err := range errs {
			out = append(out, fmt.Sprint(err))
		}
		return out
	}
	got := texts(r.RequireSchema(Select, "shop_1"), r.RequireSchema(Select, "shopx1"), r.RequireTable(Insert, "test", "t"), r.RequireTable(Update|Insert, "test", "t"),
		r.RequireAnyColumn(Select, "test", "t"), r.RequireAnyColumn(Update, "test", "t"), r.RequireGlobal(Super))
	want := []string{"<nil>", "Access denied for user 'a'@'%' to database 'shopx1'", "<nil>", "UPDATE command denied to user 'a'@'web' for table 't'",
		"<nil>", "UPDATE command denied to user 'a'@'web' for table 't'",
		"Access denied; you need (at least one of) the SUPER privilege(s) for this operation"}
	if !slices.Equal(got, want) {
		t.Fatalf("%q", got)
	}
	if !r.CanSeeSchema("test") || r.CanSeeSchema("mysql") {
		t.Fatal("SHOW DATABASES")
	}
}

func TestNewSchema(t *testing.T) {
	statements := BootstrapSQL(personality.MySQL55)
	if len(statements) != 24+4 {
		t.Fatal(len(statements))
	}
	for _, text := range statements {
		if _, rest, err := parser.Parse([]byte(text), &parser.Options{Charset: 33}); err != nil || len(rest) > 0 {
			t.Errorf("%v: %s", err, text)
		}
	}
}
