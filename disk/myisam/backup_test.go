package myisam

import (
	"bytes"
	"math/rand/v2"
	"path"
	"testing"
)

// The repair after a crash keeps the old data file only on request, and only if it drops a part of it. It always
// warns of that.
func TestRecoveryBacksUpDroppedRows(t *testing.T) {
	crashed, definition := newMemoryTable(t)
	_, err := work(Open(crashed, Options{Write: true}), definition, rand.New(rand.NewPCG(1, 5)), 30, 300)
	must(t, err)
	for _, c := range []struct {
		torn         string
		backUp, want bool
	}{{"t.MYD", true, true}, {"t.MYD", false, false}, {"t.MYI", true, false}} {
		m := kill(crashed)
		torn := contentOf(t, m, c.torn)
		torn = torn[:len(torn)/2]
		replace(t, m, c.torn, torn)
		warned := false
		rows, err := Open(m, Options{Write: true, ForceRepair: true, BackUp: c.backUp, Warn: func(string) { warned = true }}).Open(definition)
		if must(t, err); warned != (c.torn == "t.MYD") {
			t.Errorf("%+v: there is a warning: %t", c, warned)
		}
		must(t, rows.Close())
		files, err := m.List(".")
		must(t, err)
		found := false
		for _, f := range files {
			if path.Ext(f.Name()) == ".BAK" {
				if found = true; !bytes.Equal(contentOf(t, m, f.Name()), torn) {
					t.Errorf("%+v: %s is not the old data file", c, f.Name())
				}
			}
		}
		if found != c.want {
			t.Errorf("%+v: there is a backup: %t", c, found)
		}
	}
}
