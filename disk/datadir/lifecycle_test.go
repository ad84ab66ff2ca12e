package datadir

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	copyName = "#sql-65a0b1c2_1"
	noTable  = -1
)

func openWithSchema(t *testing.T, folder dio.FS) *Dir {
	_, keepsNames := folder.(namingFS)
	d, err := OpenFolder(folder, Options{Write: true, SyncKeepsName: keepsNames, PoolBytes: 1, LogFileBytes: 1 << 20})
	mustSucceed(t, err)
	mustSucceed(t, d.CreateSchema("s", 8))
	return d
}

// recoveredRows returns the number of rows that s.t has after recovery, or noTable. Nothing else may be left.
func recoveredRows(crashed *diotest.FS) (int, error) {
	d, err := OpenFolder(crashed, Options{Write: true, PoolBytes: 1})
	if err != nil {
		return 0, err
	}
	n, err := rowsOf(d, "t")
	if errors.Is(err, ErrNoTable) && !d.isInDictionary("s/t") {
		return noTable, d.DropSchema("s")
	}
	if left := leftOf(d); left != "" {
		err = errors.Join(err, errors.New(left+" was left behind"))
	}
	return n, err
}

// A lifeStep is a statement, with the rows that it leaves and the syncs that it needs.
type lifeStep struct {
	name                 string
	rows, innodb, myisam int
	run                  func() error
}

func lifeOfTable(d *Dir, engine string) []lifeStep {
	var table *disk.Table
	create := func() (err error) {
		table, err = makeFilled(d, "t", engine, 0)
		return err
	}
	copyWith := func(rows int) func() error {
		return func() error {
			by, err := makeFilled(d, copyName, engine, rows)
			if err != nil {
				return err
			}
			return d.Replace(table, by)
		}
	}
	truncate, drop := func() error { return d.Truncate(table) }, func() error { return d.Drop(table) }
	return []lifeStep{
		{"CREATE", 0, 3, 3, create}, {"ALTER", 3, 7, 6, copyWith(3)}, {"TRUNCATE", 0, 1, 3, truncate}, {"TRUNCATE again", 0, 1, 0, truncate},
		{"ALTER without rows", 0, 6, 4, copyWith(0)}, {"ALTER again", 2, 7, 6, copyWith(2)}, {"DROP", noTable, 2, 1, drop}, {"CREATE again", 0, 3, 3, create},
	}
}

func TestSyncsOfDDL(t *testing.T) {
	for i, engine := range []string{"InnoDB", "MyISAM"} {
		m := namingFS{diotest.New(), new(int)}
		for _, step := range lifeOfTable(openWithSchema(t, m), engine) {
			*m.syncs = 0
			if mustSucceed(t, step.run()); *m.syncs > []int{step.innodb, step.myisam}[i] {
				t.Errorf("%s, %s: %d syncs", engine, step.name, *m.syncs)
			}
		}
	}
}

// A power failure leaves the state before or after a statement, and never undoes a statement that has ended.
func TestPowerFailureInDDL(t *testing.T) {
	testenv.LongOnly(t)
	tears, failures := diotest.Tears(testenv.Seed(t)), 0
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		m, before := diotest.New(), noTable
		for _, step := range lifeOfTable(openWithSchema(t, m), engine) {
			check := func(when any, tears []diotest.Tear, allowed ...int) {
				for _, tear := range tears {
					failures++
					if n, err := recoveredRows(m.Crash(tear)); err != nil || !slices.Contains(allowed, n) {
						t.Errorf("%s, %s, %v, %s: %d rows, %v", engine, step.name, when, tear.Name, n, err)
					}
				}
			}
			m.Before(func(e diotest.Event) error {
				if strings.Contains("write sync syncfolder rename remove truncate", e.Call) {
					check(e, append(tears[1:4:4], tears[4+failures/4%12]), before, step.rows)
				}
				return nil
			})
			mustSucceed(t, step.run())
			check("afterwards", tears[:4], step.rows)
			before = step.rows
		}
	}
	t.Logf("%d power failures", failures)
}

// With many keys, the state in a MyISAM header spans sectors, so TRUNCATE cannot overwrite it atomically.
func TestPowerFailureInTruncateOfIndexedTable(t *testing.T) {
	testenv.LongOnly(t)
	for _, keys := range []int{1, 60} {
		m := diotest.New()
		d := openWithSchema(t, m)
		table := &disk.Table{Schema: "s", Name: "t", Engine: "MyISAM", Collation: 8, Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Collation: 8}}}
		for i := range keys {
			table.Indexes = append(table.Indexes, disk.Index{Name: fmt.Sprint("k", i), Algorithm: 1, Parts: []disk.KeyPart{{}}})
		}
		mustSucceed(t, errors.Join(frm.Layout(table, nil), d.Create(table, nil)))
		rows, err := d.Open(table)
		mustSucceed(t, err)
		x, _ := d.Begin(disk.TransactionOptions{})
		for i := range byte(200) {
			mustSucceed(t, x.Insert(rows, [][]byte{{i, 0, 0, 0}}))
		}
		mustSucceed(t, errors.Join(x.Commit(), rows.Close()))
		check := func(allowed ...int) {
			for _, tear := range diotest.Tears(1)[:8] {
				after := openWithSchema(t, m.Crash(tear))
				n, err := rowsOf(after, "t")
				_, failed := after.myisam.Verify(table, func(damage error) { err = errors.Join(err, damage) })
				if err != nil || failed != nil || !slices.Contains(allowed, n) {
					t.Errorf("%d keys, %s: %d rows, %v, %v", keys, tear.Name, n, err, failed)
				}
			}
		}
		m.Before(func(e diotest.Event) error {
			if strings.HasPrefix(e.Call, "sync") || e.Call == "truncate" {
				check(0, 200)
			}
			return nil
		})
		mustSucceed(t, d.Truncate(table))
		check(0)
	}
}

// The steps are those with which earlier releases dropped an InnoDB table and replaced a MyISAM table.
func TestInterruptedDDLOfEarlierRelease(t *testing.T) {
	testenv.LongOnly(t)
	m := diotest.New()
	d := openWithSchema(t, m)
	expect := func(want int, step error) {
		t.Helper()
		if n, err := recoveredRows(m.Crash(diotest.Tears(1)[2])); step != nil || err != nil || n != want {
			t.Fatal(n, step, err)
		}
	}
	table, err := makeFilled(d, "t", "InnoDB", 2)
	e, _ := innodbOf(d)
	expect(2, errors.Join(err, d.writeFile("s/t.pnd", nil)))
	expect(noTable, e.DropUnsynced(table))
	expect(noTable, m.Remove("s/t.frm"))
	expect(noTable, m.Remove("s/t.pnd"))

	_, err = makeFilled(d, "t", "MyISAM", 2)
	by, failed := makeFilled(d, copyName, "MyISAM", 3)
	expect(2, errors.Join(err, failed))
	expect(3, d.writeFile("panda-exchange", []byte("s/t\n"+by.Path+"\nMyISAM\nMyISAM\n")))
	for _, end := range []string{".MYI", ".MYD", ".crc.opt", ".frm"} {
		expect(3, m.Remove("s/t"+end))
	}
	expect(3, d.writeFile(by.Path+".pnd", []byte("move\ns/t\n")))
	for _, end := range []string{".MYD", ".MYI", ".crc.opt", ".frm"} {
		expect(3, m.Rename(by.Path+end, "s/t"+end))
	}
}

// All exchanges use one log file.
func TestConcurrentExchanges(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	m.Before(func(diotest.Event) error { runtime.Gosched(); return nil })
	var running sync.WaitGroup
	for i := range 4 {
		old, err := makeFilled(d, fmt.Sprint("t", i), "CSV", 0)
		mustSucceed(t, err)
		running.Go(func() {
			for range 5 {
				by, err := makeFilled(d, fmt.Sprint(copyName, i), "CSV", 0)
				if err == nil {
					err = d.Replace(old, by)
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
}

func TestDroppedFilesStayAwayAfterClose(t *testing.T) {
	m := diotest.New()
	d := openWithSchema(t, m)
	table, err := makeFilled(d, "t", "InnoDB", 0)
	mustSucceed(t, errors.Join(err, d.Drop(table), d.Close()))
	if files, _ := m.Crash(diotest.Tears(1)[0]).List("s"); len(files) != 1 {
		t.Error(files)
	}
}
