package variables

import (
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/internal/alloctest"
)

func TestStatus(t *testing.T) {
	st := NewStatus()
	st.SetFunc(Uptime, func() uint64 { return 5 })
	a, b := st.NewSession(false), st.NewSession(false)
	a.Add(ComSelect, 2)
	b.Add(ComSelect, 3)
	b.Publish()
	b.Reset()
	read := func(k *SessionStatus, scope ast.Scope) map[string]string {
		all := map[string]string{}
		k.Each(scope, func(name, value string) { all[name] = value })
		if len(all) != 287 {
			t.Fatal(len(all))
		}
		return all
	}
	if got := read(a, ast.ScopeSession)["Com_select"]; got != "2" {
		t.Fatal(got)
	}
	all := read(b, ast.ScopeGlobal)
	if all["Com_select"] != "5" || all["Uptime"] != "5" || all["Slave_running"] != "OFF" {
		t.Fatal(all)
	}
	if got := read(b, ast.ScopeSession)["Com_select"]; got != "0" {
		t.Fatal(got)
	}
	alloctest.Zero(t, "Counts", func() { a.Add(Questions, 1); a.Publish() })
}

func TestCountOfAComputedCounter(t *testing.T) {
	st := NewStatus()
	st.SetFunc(SlaveOpenTempTables, func() uint64 { return 3 })
	if got := st.Count(SlaveOpenTempTables); got != 3 {
		t.Errorf("got %d", got)
	}
}
