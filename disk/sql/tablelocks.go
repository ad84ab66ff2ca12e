package sql

import (
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// tableLocks holds the metadata locks of a session and its LOCK TABLES state.
type tableLocks struct {
	manager            *mdl.Manager
	owner              mdl.Owner
	lockedTables       mdl.LockedTables                   // nil unless LOCK TABLES is in effect
	readLocalSnapshots map[mdl.TableRef]*planner.Source   // tables locked READ LOCAL, as they were when locked
	globalRead         []string                           // the lock of FLUSH TABLES WITH READ LOCK, which outlasts transactions
	last               struct{ schema, name, key string } // see keyOf
	data               dataLocks
	counters           *variables.SessionStatus
	favorsDDL          bool // see Personality.FavorsDDL; false for the server's own sessions

	gates       []string                  // gate locks of the moving databases that the session uses
	checkSchema func(schema string) error // called after a database was locked; may be nil
}

// keyOf returns the key of a table's lock. It does not allocate if the table is the same as in the previous call.
func (l *tableLocks) keyOf(schema, name string) string {
	if k := &l.last; k.key == "" || k.schema != schema || k.name != name {
		k.key = schema + "." + name
		k.schema, k.name = k.key[:len(schema)], k.key[len(schema)+1:]
	}
	return l.last.key
}

// acquire takes a lock until the end of the transaction, or of LOCK TABLES.
func (l *tableLocks) acquire(key string, mode mdl.Mode) error {
	defer l.countLock()
	return l.acquireUncounted(key, mode)
}

func (l *tableLocks) acquireUncounted(key string, mode mdl.Mode) error {
	l.owner.Waited = false
	return l.manager.Acquire(&l.owner, key, mode, &l.owner.TransactionLocks)
}

// countLock counts the last request in Table_locks_immediate or Table_locks_waited.
func (l *tableLocks) countLock() {
	if !l.countWait() {
		l.counters.Add(variables.TableLocksImmediate, 1)
	}
}

// countWait reports whether the lock owner had to wait, and if so increments Table_locks_waited.
func (l *tableLocks) countWait() bool {
	if l.owner.Waited {
		l.counters.Add(variables.TableLocksWaited, 1)
	}
	return l.owner.Waited
}

func (l *tableLocks) acquireForStatement(key string, mode mdl.Mode) error {
	return l.manager.Acquire(&l.owner, key, mode, &l.owner.StatementLocks)
}

func (l *tableLocks) acquireGlobalIntention() error {
	return l.manager.AcquireGlobalIntention(&l.owner)
}

func (l *tableLocks) releaseStatement() {
	l.releaseData()
	l.manager.Release(&l.owner, &l.owner.StatementLocks)
}

func (l *tableLocks) releaseTransaction()       { l.manager.Release(&l.owner, &l.owner.TransactionLocks) }
func (l *tableLocks) releaseGlobalRead()        { l.manager.Release(&l.owner, &l.globalRead) }
func (l *tableLocks) releaseGates()             { l.manager.Release(&l.owner, &l.gates) }
func (l *tableLocks) holdsGlobalReadLock() bool { return len(l.globalRead) > 0 }

// releaseSince releases all but the first `count` locks of the transaction. It does not undo upgrades.
func (l *tableLocks) releaseSince(count int) {
	all := l.owner.TransactionLocks
	if len(all) <= count {
		return
	}
	var added []string
	kept := slices.Clone(all[:count])
	for _, key := range all[count:] {
		if slices.Contains(all[:count], key) || l.lockedTables.Needs(key) { // the second for a renamed table
			kept = append(kept, key)
		} else {
			added = append(added, key)
		}
	}
	l.owner.TransactionLocks = kept
	l.manager.Release(&l.owner, &added)
}

// releaseFormerNames unlocks the names that DDL has taken from tables under LOCK TABLES.
func (l *tableLocks) releaseFormerNames(before mdl.LockedTables) {
	maps.DeleteFunc(before, func(name mdl.TableRef, _ bool) bool {
		_, kept := l.lockedTables[name]
		return kept
	})
	var former []string
	l.owner.TransactionLocks = slices.DeleteFunc(l.owner.TransactionLocks, func(key string) bool {
		gone := before.Needs(key) && !l.lockedTables.Needs(key)
		if gone {
			former = append(former, key)
		}
		return gone
	})
	l.manager.Release(&l.owner, &former)
}

// acquireGlobalRead waits until other sessions have unlocked their tables and finished their writes, and blocks
// further writes. It records the lock in the list `held`.
func (l *tableLocks) acquireGlobalRead(held *[]string) error {
	if err := l.manager.WaitForLockedTables(&l.owner); err != nil {
		return err
	}
	return l.manager.Acquire(&l.owner, mdl.GlobalKey, mdl.ReadOnly, held)
}

// beginWrite waits for the global read locks of other sessions. It fails if this session holds one.
func (l *tableLocks) beginWrite() error {
	if l.holdsGlobalReadLock() {
		return errno.New(errno.CantUpdateWithReadlock)
	}
	return l.acquireGlobalIntention()
}

// awaitDDL waits until no other session has a table locked exclusively. It keeps no lock, and returns false if the
// wait fails.
func (l *tableLocks) awaitDDL(key string) bool {
	var held []string
	if l.manager.Acquire(&l.owner, key, mdl.SharedRead, &held) != nil {
		return false
	}
	l.manager.Release(&l.owner, &held)
	return true
}

// acquireSchema locks a database, so that DROP DATABASE cannot run concurrently with DDL on the database's tables.
func (l *tableLocks) acquireSchema(schema string, mode mdl.Mode) error {
	if err := l.acquire(schema+".", mode); err != nil || l.checkSchema == nil {
		return err
	}
	return l.checkSchema(schema)
}

// lockSchema is acquireSchema for statements that create, alter or drop a database. It waits for a global read
// lock first.
func (l *tableLocks) lockSchema(schema string, mode mdl.Mode) error {
	if err := l.acquireGlobalIntention(); err != nil {
		return err
	}
	return l.acquireSchema(schema, mode)
}
