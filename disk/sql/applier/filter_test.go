package applier

import (
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
)

func TestIsLike(t *testing.T) {
	check := func(pattern, name string, want bool) {
		t.Helper()
		if new(Filter).isLike([]rune(pattern), []rune(name)) != want {
			t.Errorf("%q LIKE %q is not %v", name, pattern, want)
		}
	}
	check("shop%.%", "shop2.orders", true)
	check("shop%.%", "shop.", true)
	check("%.t_", "d.T1", true)
	check(`my\_d.%`, "my_d.t", true)
	check(`my\_d.%`, "myxd.t", false)
	check("%a%b.c", "aab.b.c", true)
	check("d.t", "d.t1", false)
	check("d.t_", "d.t", false)
}

func TestParseErrorSet(t *testing.T) {
	for list, want := range map[string]string{"": "OFF", "off": "OFF", "1062, 1032": "1032,1062", "All": "ALL"} {
		if s, err := ParseErrorSet(list); err != nil || s.String() != want {
			t.Errorf("%q: %s, %v", list, s, err)
		}
	}
}

func TestUpdatedTablesAreCountedAsWritten(t *testing.T) {
	update, _, err := parser.Parse([]byte("UPDATE a RIGHT JOIN b USING (k) SET b.v = 1"), &parser.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, tables := changedObjects(update, 0b10); len(tables) != 1 || tables[0].Name != "b" {
		t.Errorf("the changed tables are %+v", tables)
	}
}

func TestListedDatabaseIsCreated(t *testing.T) {
	f := Filter{DoSchemas: []string{"d"}, WildDoTables: []string{"d.order%"}}
	for p, want := range map[personality.Personality]bool{personality.MySQL55: false, personality.MySQL84: true} {
		if got := f.passesStatement(&ast.CreateSchema{Name: "d"}, &Statement{Personality: p}); got != want {
			t.Errorf("%s: %v", p, got)
		}
		if f.passesStatement(&ast.DropSchema{Name: "other"}, &Statement{Personality: p}) {
			t.Errorf("%s drops another database", p)
		}
	}
}

func TestCaseOfTableRules(t *testing.T) {
	for _, sensitive := range []bool{false, true} {
		for _, f := range []Filter{{DoTables: []string{"d.orders"}}, {WildDoTables: []string{"d.ord%"}}} {
			if f.CaseSensitive = sensitive; !f.PassesRows("d", "orders") || f.PassesRows("d", "Orders") == sensitive {
				t.Errorf("%+v", f)
			}
		}
	}
}
