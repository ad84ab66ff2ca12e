package sql

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
)

// Names of the locks that serialize changes of the server's catalogs. They contain no dot, unlike the names of tables.
const (
	accountsLock = "accounts"
	programsLock = "routines and events"
)

// withCatalogLock changes a catalog, and prevents other sessions from changing it at the same time. It uses a metadata
// lock, so KILL ends the wait and deadlocks are detected.
func (l *tableLocks) withCatalogLock(lock string, change func() error) error {
	var held []string
	if err := l.manager.Acquire(&l.owner, lock, mdl.Exclusive, &held); err != nil {
		return err
	}
	defer l.manager.Release(&l.owner, &held)
	return change()
}

// tablesOfCatalogs lists the tables of the mysql schema that hold each catalog.
var tablesOfCatalogs = map[string][]string{
	accountsLock: append([]string{"user", "db", "host", "tables_priv", "columns_priv", "procs_priv", "proxies_priv"}, accounts.RoleTables...),
	programsLock: {"proc", "event", "plugin"},
}

// useCatalog is withCatalogLock for a callback in which an internal session uses the catalog's tables in the given mode. That
// session cannot be killed and is invisible to deadlock detection, so this session waits for the tables in its place.
func (l *tableLocks) useCatalog(lock string, mode mdl.Mode, use func() error) error {
	if err := l.checkCatalogUnlocked(lock, mode); err != nil {
		return err
	}
	return l.withCatalogLock(lock, func() error {
		if err := l.lockCatalogTables(mode, lock); err != nil {
			return err
		}
		return use()
	})
}

// checkCatalogUnlocked fails if the session's own LOCK TABLES would block an internal session on a catalog's table.
func (l *tableLocks) checkCatalogUnlocked(lock string, mode mdl.Mode) error {
	for _, table := range tablesOfCatalogs[lock] {
		if known, readOnly := l.lockedTables.CheckAccess(mysqlSchema, table, "", mdl.SharedWrite, true); known && (readOnly == nil || mode.Writes()) {
			return errno.New(errno.TableNotLocked, table)
		}
	}
	return nil
}

// keysOfCatalogs returns the lock keys of the catalogs' tables.
func keysOfCatalogs(locks ...string) (keys []string) {
	for _, lock := range locks {
		for _, table := range tablesOfCatalogs[lock] {
			keys = append(keys, mysqlSchema+"."+table)
		}
	}
	return keys
}

// lockCatalogTables locks the tables of catalogs until the statement ends. It never waits while it holds some of them,
// because LOCK TABLES, as mysqldump sends it, takes them in another order.
func (l *tableLocks) lockCatalogTables(mode mdl.Mode, locks ...string) error {
	var held []string
	for keys := keysOfCatalogs(locks...); ; {
		busy := slices.IndexFunc(keys, func(key string) bool { return !l.manager.TryAcquire(&l.owner, key, mode, &held) })
		if busy < 0 {
			l.owner.StatementLocks = append(l.owner.StatementLocks, held...)
			return nil
		}
		l.manager.Release(&l.owner, &held)
		if err := l.manager.Acquire(&l.owner, keys[busy], mode, &held); err != nil {
			return err
		}
	}
}

// holdCatalogs takes the locks of catalogs and their tables until the statement ends, for a statement that must not
// fail on them after its first change. programsLock comes before accountsLock.
func (l *tableLocks) holdCatalogs(locks ...string) error {
	for _, lock := range locks {
		if err := l.checkCatalogUnlocked(lock, mdl.SharedWrite); err != nil {
			return err
		}
	}
	if len(locks) > 1 { // the statement has the first one's tables, and must not wait with them
		tables := keysOfCatalogs(locks[0])
		l.manager.Release(&l.owner, &tables)
	}
	for _, lock := range locks {
		if err := l.acquireForStatement(lock, mdl.Exclusive); err != nil {
			return err
		}
	}
	return l.lockCatalogTables(mdl.SharedWrite, locks...)
}

// changeCatalog is useCatalog for a change. It also waits for a global read lock in place of the internal session.
func (l *tableLocks) changeCatalog(lock string, change func() error) error {
	l.releaseData() // SET may hold a data lock from reading the catalog's table
	if err := l.beginWrite(); err != nil {
		return err
	}
	return l.useCatalog(lock, mdl.SharedWrite, change)
}
