package partitions

import (
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// Release 1.0.0-rc1 stored qualified columns, and kept the qualifiers when the table was renamed.
func TestQualifiersAreIgnored(t *testing.T) {
	table := &disk.Table{Schema: "d", Name: "renamed", Columns: []disk.Column{{Name: "a", Type: disk.TypeLong, Length: 11}, {Name: "key", Type: disk.TypeLong, Length: 11}},
		Partitions: []byte("PARTITION BY HASH (t.a + `d`.`t`.`a` DIV 1.5 + .t.a MOD`t`.key) PARTITIONS 2")}
	d, err := FromTable(table)
	if err != nil {
		t.Fatal(err)
	}
	if want := "`a` + `a` DIV 1.5 +`a` MOD`key`"; d.function != want {
		t.Errorf("the function is %q, want %q", d.function, want)
	}
	if _, err := NewRouter(d, table, disk.FormIndex, eval.NewSession(0, parserOptions.Charset, parserOptions.Charset)); err != nil {
		t.Error(err)
	}
}
