package innodb

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/mvcc"
	"github.com/pandabeardb/panda/internal/testenv"
)

// lockSome takes locks in the ways that model.scan does not: it skips locked rows, unlocks some rows at once, and locks only the
// entries of a covering index.
func (m *model) lockSome(x *modelTrx, q modelRange) {
	s, lock := q.scan(), []disk.LockMode{disk.LockShared, disk.LockExclusive}[m.r.IntN(2)]
	s.Wait = []disk.WaitPolicy{disk.WaitForLock, disk.SkipLocked}[m.r.IntN(2)]
	covered := lock == disk.LockShared && q.index == byK && !m.hasRowIDs
	if covered {
		s.Columns = []bool{true, true, false, false}
	}
	c, err := x.Scan(m.tables[q.table], s, lock)
	m.must(err)
	defer c.Close()
	for rows := m.visible(x, lock); ; {
		row, err := c.Next()
		if m.blocked(err) || row == nil {
			return
		}
		have := parseModelRow(row.Values)
		key := modelKey{q.table, have.id}
		want, exists := rows[key]
		if covered {
			have.v, have.t = want.v, want.t
		}
		switch {
		case !exists || have != want:
			m.Fatalf("step %d: a scan returns %v, want %v (%v)", m.serial, have, want, exists)
		case x.Options.Isolation < disk.RepeatableRead && m.r.IntN(2) == 0:
			c.(disk.RowUnlocker).UnlockRow()
		case !covered:
			m.noteLock(x, key, lock != disk.LockShared)
		case m.committed[key].k == have.k:
			x.entries[key] = have.k
		}
	}
}

// lockKey locks a row with a KeyReader, unless the reader declines.
func (m *model) lockKey(x *modelTrx, key modelKey) {
	if ClusteredKey(m.tables[key.table].Table()) < 0 {
		return
	}
	row, err := NewKeyReader(m.tables[key.table], nil, 0).Lock(x.Transaction, [][]byte{integer(key.id)})
	if m.must(err); row == nil {
		return
	}
	if want, exists := m.visible(x, disk.LockExclusive)[key]; !exists || parseModelRow(row.Values) != want {
		m.Fatalf("step %d: the key reader locks %v, want %v (%v)", m.serial, row, want, exists)
	}
	m.noteLock(x, key, true)
}

// touch reads or changes one row, or a range that begins there.
func (m *model) touch(x *modelTrx, key modelKey) {
	q := modelRange{key.table, byID, key.id, key.id}
	if m.r.IntN(4) == 0 {
		q.index, q.high = []int{byID, byID, byK, byK, byV}[m.r.IntN(5)], q.low+m.r.IntN(3)
	}
	switch n := m.r.IntN(16); {
	case n < 5:
		row := m.mutate(key.table, modelRow{id: key.id}, 1)
		insert := []func(disk.OpenTable, [][]byte) error{x.Insert, x.InsertForReplace}[n/4]
		m.store(x, key.table, nil, row, insert(m.tables[key.table], row.values()))
	case n < 11:
		m.change(x, q, n < 8)
	case n < 13:
		m.scan(x, q, []disk.LockMode{disk.LockShared, disk.LockExclusive}[n%2])
	case n < 15:
		m.lockSome(x, q)
	default:
		m.lockKey(x, key)
	}
}

// contendedStep is like step, but its transactions last longer, and roll back much of their work.
func (m *model) contendedStep() {
	if m.serial++; len(m.active) < 3 || len(m.active) < 4 && m.r.IntN(20) == 0 {
		m.begin([]disk.Isolation{disk.ReadUncommitted, disk.ReadCommitted, disk.ReadCommitted, disk.RepeatableRead, disk.Serializable}[m.r.IntN(5)])
	}
	x, key, n := m.active[m.r.IntN(len(m.active))], modelKey{m.r.IntN(2), m.r.IntN(m.ids)}, m.r.IntN(100)
	if x.beginStatement(); n >= 15 && n < 80 && m.hasAmbiguousSnapshot(x) {
		n = 99
	}
	switch {
	case n < 7:
		m.scan(x, m.randomRange(), disk.LockNone)
		m.readKey(x, key.table)
	case n < 8:
		m.must(m.e.store.purgeAll())
	case n < 15:
		x.savepoints = append(x.savepoints, x.position())
	case n < 80:
		began := x.position()
		for range 1 + m.r.IntN(3) {
			m.touch(x, key)
		}
		if n < 35 { // the statement fails
			m.undo(x, began)
		}
	case n < 87:
		m.undoToSavepoint(x)
	default:
		m.end(x, n > 89)
		m.checkConstraints()
	}
}

// checkConstraints fails unless the committed rows have unique values, and each child has a parent.
func (m *model) checkConstraints() {
	for key, row := range m.committed {
		if _, ok := m.committed[modelKey{parents, row.k}]; key.table == children && !ok {
			m.Fatalf("step %d: %v has no parent", m.serial, row)
		}
		for otherKey, other := range m.committed {
			if otherKey != key && otherKey.table == key.table && row.v != "" && strings.EqualFold(row.v, other.v) {
				m.Fatalf("step %d: %v duplicates %v", m.serial, row, other)
			}
		}
	}
}

func (m *model) checkLockTable() {
	var active []*mvcc.Trx
	for _, x := range m.active {
		active = append(active, &x.Trx)
	}
	for _, opened := range m.tables {
		for _, o := range m.e.stateOf(opened.(*openTable)).indexStates {
			if err := o.CheckLocks(active); err != nil {
				m.Fatalf("step %d: %s, index %s: %v", m.serial, o.state.table, o.name, err)
			}
		}
	}
}

// TestLockModel is TestModel on so few rows that the transactions keep meeting at rows that a rollback has removed or restored.
func TestLockModel(t *testing.T) {
	first := testenv.Seed(t)
	for i := range uint64(testenv.Scale(6, 120)) {
		seed := first + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newModelWith(t, seed, 3+int(seed/2%4), true)
			s := m.e.store
			s.SpillBytes, s.LockBytes, s.MergedLocksMin = []int64{1, 2000, 1 << 20}[seed%3], []int64{1, 1 << 20}[seed%2], 2
			for range 2500 {
				m.contendedStep()
				m.checkLockTable()
			}
			for _, x := range slices.Clone(m.active) {
				m.end(x, true)
			}
			m.checkConstraints()
			m.checkPurged()
		})
	}
}
