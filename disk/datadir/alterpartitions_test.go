package datadir

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
)

// withPartitions returns the definition of the table s.t. Its PARTITION BY clause is only the list of names.
func withPartitions(t *testing.T, engine string, names ...string) (*disk.Table, *disk.Details) {
	table := &disk.Table{Schema: "s", Name: "t", Path: "s/t", Engine: partitionedKind, Collation: 8,
		Partitions: []byte(strings.Join(names, " ")), PartitionsEngine: disk.EngineNumber(engine),
		Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8}}}
	if err := frm.Layout(table, nil); err != nil {
		t.Fatal(err)
	}
	return table, &disk.Details{Partitions: names}
}

// createThreePartitions opens a directory whose table has the partitions a, b and c, with one row each.
func createThreePartitions(t *testing.T, m *diotest.FS, engine string) *Dir {
	table, details := withPartitions(t, engine, "a", "b", "c")
	d, err := open(m, "", Options{Write: true})
	if err == nil {
		err = errors.Join(d.CreateSchema("s", 8), d.Create(table, details))
	}
	if err != nil {
		t.Fatal(err)
	}
	rows, err := d.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	x, err := d.Begin(disk.TransactionOptions{})
	for _, part := range rows.(disk.Partitioned).Parts() {
		err = errors.Join(err, x.Insert(part, [][]byte{{1, 0, 0, 1}}))
	}
	if err = errors.Join(err, x.Commit(), rows.Close()); err != nil {
		t.Fatal(err)
	}
	return d
}

// describePartitions returns the clause in the .frm file of s.t, and the name and row count of each partition.
func describePartitions(d *Dir) (string, error) {
	table, err := d.Definition(Name{Schema: "s", Table: "t", Path: "s/t"})
	if err != nil {
		return "", err
	}
	rows, err := d.Open(table)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	text := string(table.Partitions) + ":"
	for i, part := range rows.(disk.Partitioned).Parts() {
		c, err := rows.Scan(&disk.Scan{Index: -1, Parts: []int{i}})
		if err != nil {
			return "", err
		}
		row, err := c.Next()
		if c.Close(); err != nil {
			return "", err
		}
		text += fmt.Sprintf(" %s=%t", strings.TrimPrefix(part.Table().Path, "s/t#P#"), row != nil)
	}
	return text, nil
}

const threePartitions = "a b c: a=true b=true c=true"

var partitionChanges = []struct {
	keep, empty []string
	want        string
}{
	{keep: []string{"a", "b", "c", "d", "e"}, want: "a b c d e: a=true b=true c=true d=false e=false"},
	{keep: []string{"c"}, want: "c: c=true"},
	{keep: []string{"a", "d", "c"}, want: "a d c: a=true d=false c=true"},
	{empty: []string{"a", "c"}, want: "a b c: a=false b=true c=false"},
}

// eachPartitionFault repeats a change of partitions, with a fault at each disk call in turn. The callback `inject` sets
// up the fault, and `check` receives the result of the change.
func eachPartitionFault(t *testing.T, inject func(m *diotest.FS, call int), check func(name string, m *diotest.FS, d *Dir, call int, allowed []string)) {
	for _, engine := range []string{"InnoDB", "MyISAM"} {
		for i, change := range partitionChanges {
			run := func(call int) (m *diotest.FS, d *Dir, calls int, err error) {
				m = diotest.New()
				d = createThreePartitions(t, m, engine)
				before := m.Calls()
				if call > 0 {
					inject(m, call)
				}
				if change.empty != nil {
					table, _ := withPartitions(t, engine, "a", "b", "c")
					err = d.TruncatePartitions(table, change.empty)
				} else {
					err = d.ChangePartitions(withPartitions(t, engine, change.keep...))
				}
				return m, d, m.Calls() - before, err
			}
			_, d, calls, err := run(0)
			if got, failed := describePartitions(d); got != change.want || errors.Join(err, failed, d.Close()) != nil {
				t.Fatalf("%s: %q, want %q; %v, %v", engine, got, change.want, err, failed)
			}
			first, apart := 1, 1
			if !testenv.Long() { // the early calls only prepare the change
				first, apart = calls/2+4*i, 29
			}
			for call := first; call <= calls; call += apart {
				m, d, _, err := run(call)
				allowed := []string{change.want}
				if err != nil {
					allowed = append(allowed, threePartitions)
				}
				check(fmt.Sprintf("%s, %s, call %d", engine, change.want, call), m, d, call, allowed)
			}
		}
	}
}

// checkAfterCrash reopens the directory after a power failure and checks the table.
func checkAfterCrash(t *testing.T, name string, m *diotest.FS, call int, allowed []string) {
	tears := diotest.Tears(1)
	d, err := open(m.Crash(tears[call%len(tears)]), "", Options{Write: true})
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	if got, err := describePartitions(d); err != nil || !slices.Contains(allowed, got) {
		t.Errorf("%s: %q, %v; want one of %q", name, got, err, allowed)
	}
	if left := leftOf(d); left != "" {
		t.Errorf("%s: %s stays", name, left)
	}
	if err = d.Close(); err != nil {
		t.Error(err)
	}
}

func TestPartitionChangeIsAtomicInCrash(t *testing.T) {
	eachPartitionFault(t, func(m *diotest.FS, call int) { m.StopAt(call) }, func(name string, m *diotest.FS, _ *Dir, call int, allowed []string) {
		checkAfterCrash(t, name, m, call, allowed)
	})
}

// TestPartitionChangeAfterError makes one disk call fail. The state that the table has afterwards must not change at
// the next start.
func TestPartitionChangeAfterError(t *testing.T) {
	testenv.Slow(t)
	inject := func(m *diotest.FS, call int) {
		m.Before(func(diotest.Event) error {
			if call--; call == 0 {
				return errors.New("injected failure")
			}
			return nil
		})
	}
	eachPartitionFault(t, inject, func(name string, m *diotest.FS, d *Dir, call int, allowed []string) {
		m.Before(nil)
		if got, err := describePartitions(d); err == nil && d.Failed() == nil {
			if !slices.Contains(allowed, got) {
				t.Errorf("%s: %q; want one of %q", name, got, allowed)
			}
			allowed = []string{got}
		}
		checkAfterCrash(t, name, m, call, allowed)
	})
}
