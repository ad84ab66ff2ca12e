package datadir

import (
	"errors"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/myisam"
)

// TestCrashWhileTruncating checks that a crash during TRUNCATE leaves either all rows or none, and that rows can be
// inserted afterwards.
func TestCrashWhileTruncating(t *testing.T) {
	const rows = 50
	definition := &disk.Table{Schema: "s", Name: "t", Path: "t", Engine: "MyISAM", Collation: 8,
		Columns: []disk.Column{{Name: "a", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned | disk.FlagNumber, Collation: 63, CharMin: 1}},
		Indexes: []disk.Index{{Name: "PRIMARY", Unique: true, Algorithm: 1, Parts: []disk.KeyPart{{Column: 0}}}}}
	if err := frm.Layout(definition, nil); err != nil {
		t.Fatal(err)
	}
	row := func(a int) [][]byte { return [][]byte{disk.FormRow.AppendInt(nil, int64(a), 4, true)} }
	for call := 1; ; call++ {
		disks := diotest.New()
		e := myisam.Open(disks, myisam.Options{Write: true})
		opened := func() disk.OpenTable {
			r, err := e.Open(definition)
			if err != nil {
				t.Fatalf("call %d: %v", call, err)
			}
			return r
		}
		if err := e.Create(definition, nil); err != nil {
			t.Fatal(err)
		}
		r := opened()
		tx, _ := e.Begin(disk.TransactionOptions{})
		for a := range rows {
			if err := tx.Insert(r, row(a)); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(tx.Commit(), r.Close()); err != nil {
			t.Fatal(err)
		}
		disks.StopAt(call)
		done := e.Truncate(definition) == nil
		e = myisam.Open(disks.Crash(diotest.Tears(1)[2]), myisam.Options{Write: true}) // only the process has crashed, not the machine
		r = opened()
		c, err := r.Scan(&disk.Scan{Index: 0})
		n := 0
		for row := (*disk.Row)(nil); err == nil; n++ {
			if row, err = c.Next(); row == nil {
				break
			}
		}
		if err != nil || n != 0 && n != rows {
			t.Errorf("call %d: %d rows are left: %v", call, n, err)
		}
		tx, _ = e.Begin(disk.TransactionOptions{})
		if err := errors.Join(tx.Insert(r, row(rows)), tx.Commit(), r.Close()); err != nil {
			t.Errorf("call %d: %v", call, err)
		}
		if done {
			return
		}
	}
}
