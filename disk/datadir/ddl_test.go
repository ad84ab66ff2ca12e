package datadir

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/internal/testenv"
)

// defineAtRandom creates, renames, replaces and drops tables until the disk fails. Each table has the given number of
// partitions, which may be 0.
func defineAtRandom(m *diotest.FS, parts int) error {
	d, err := open(m, "", Options{Write: true})
	if err != nil {
		return err
	}
	if err = d.CreateSchema("s", 8); err != nil {
		return err
	}
	r := rand.New(rand.NewPCG(1, 1))
	there := map[string]*disk.Table{}
	for i := range 14 {
		name, other := fmt.Sprint("t", r.IntN(4)), fmt.Sprint("t", r.IntN(4))
		switch t, to := there[name], there[other]; {
		case t == nil:
			t = &disk.Table{Schema: "s", Name: name, Engine: "InnoDB", Collation: 8}
			for j := range 1 + i%3 {
				t.Columns = append(t.Columns, disk.Column{Name: fmt.Sprint("c", j), Type: disk.TypeLong, Length: 11, Flags: disk.FlagSigned, Collation: 8})
			}
			details := &disk.Details{}
			if parts > 0 {
				t.Partitions, t.PartitionsEngine, t.Engine = []byte(" PARTITION BY HASH (c0)"), disk.EngineNumber("InnoDB"), "partition"
				details.Partitions = []string{"p0", "p1", "p2"}[:parts]
			}
			if err = frm.Layout(t, nil); err == nil {
				err = d.Create(t, details)
			}
			there[name] = t
		case to == nil:
			renamed := *t
			renamed.Name = other
			err = d.Rename(t, &renamed)
			delete(there, name)
			there[other] = &renamed
		case to != t:
			err = d.Replace(t, to)
			replaced := *to
			replaced.Name, replaced.Path = t.Name, t.Path
			there[name] = &replaced
			delete(there, other)
		default:
			err = d.Drop(t)
			delete(there, name)
		}
		if err != nil {
			return err
		}
	}
	return d.Close()
}

// TestDefinitionsAfterCrash simulates process crashes and power failures during DDL. After the next start, the
// dictionary, the .ibd files and the .frm files must agree.
func TestDefinitionsAfterCrash(t *testing.T) { crashDefinitions(t, testenv.Scale(25, 120), 0) }

func TestPartitionsAfterCrash(t *testing.T) { crashDefinitions(t, testenv.Scale(20, 80), 2) }

func crashDefinitions(t *testing.T, crashes, parts int) {
	m := diotest.New()
	if err := defineAtRandom(m, parts); err != nil {
		t.Fatal(err)
	}
	last := m.Calls()
	tears := diotest.Tears(1)
	for i := range crashes {
		at := last/20 + i*(last-last/20)/crashes
		m := diotest.New()
		m.StopAt(at)
		if err := defineAtRandom(m, parts); err == nil {
			continue
		}
		after := m.Crash(tears[i%len(tears)])
		if err := checkDefinitions(after); err != nil {
			t.Errorf("call %d, %s: %v", at, tears[i%len(tears)].Name, err)
		}
	}
}

// checkDefinitions opens each existing table, and creates a table under each unused name.
func checkDefinitions(m *diotest.FS) error {
	d, err := open(m, "", Options{Write: true})
	if err != nil {
		return err
	}
	names, err := d.Tables("")
	if err != nil && !errors.Is(err, ErrNoTables) {
		return err
	}
	seen := map[string]bool{}
	for _, n := range names {
		seen[n.Table] = true
		t, err := d.Definition(n)
		if err != nil {
			return err
		}
		rows, err := d.Open(t)
		if err != nil {
			return err
		}
		if p, ok := rows.(disk.Partitioned); ok {
			p.Route(func([][]byte) (int, error) { return len(p.Parts()) - 1, nil }, nil)
		}
		x, err := d.Begin(disk.TransactionOptions{})
		if err != nil {
			return err
		}
		values := make([][]byte, len(t.Columns))
		for i := range values {
			values[i] = make([]byte, 4)
		}
		if err = errors.Join(x.Insert(rows, values), x.Commit(), rows.Close()); err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
	}
	if err = d.CreateSchema("s", 8); err != nil {
		return err
	}
	for i := range 4 {
		t := &disk.Table{Schema: "s", Name: fmt.Sprint("t", i), Engine: "InnoDB", Collation: 8, Columns: []disk.Column{{Name: "c", Type: disk.TypeLong, Length: 11, Collation: 8}}}
		if seen[t.Name] {
			continue
		}
		if err = frm.Layout(t, nil); err == nil {
			err = d.Create(t, nil)
		}
		if err != nil {
			return err
		}
	}
	files, err := m.List(".")
	for _, f := range files {
		if isLeftover(f.Name()) {
			err = errors.Join(err, fmt.Errorf("%s was not removed", f.Name()))
		}
	}
	return errors.Join(err, d.Close())
}

// isLeftover reports whether a file of an open directory belongs to an operation that should have ended.
func isLeftover(name string) bool {
	return strings.HasPrefix(name, "panda-") && name != InitializeFile && name != innodb.InUseFile && name != witnessFile && name != partitionReserveFile
}
