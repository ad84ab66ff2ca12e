package sql

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A tableVersion identifies the rows of a table. DDL and repairs reopen a table, which gives it another source. The zero
// value means that the engine cannot tell.
type tableVersion struct {
	source  *planner.Source
	changes uint64
}

// A cachedGrantTable is a grant table as it was last read.
type cachedGrantTable struct {
	version tableVersion
	rows    *accounts.Table
}

// A grantTableCache holds the grant tables by name.
type grantTableCache struct {
	mu     sync.Mutex
	tables map[string]cachedGrantTable
}

func (c *grantTableCache) get(name string) cachedGrantTable {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tables[name]
}

func (c *grantTableCache) put(name string, t cachedGrantTable) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.tables == nil {
		c.tables = map[string]cachedGrantTable{}
	}
	c.tables[name] = t
}

func (c *grantTableCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tables = nil
}

// grantTableReader reads the grant tables with ordinary queries, unless they are unchanged since the last one.
type grantTableReader struct{ session *Session }

// Table implements accounts.Source.
func (t grantTableReader) Table(name string) (*accounts.Table, error) {
	cache := &t.session.server.grantTables
	version := t.version(name) // before the query, so that a concurrent change outdates the result
	if known := cache.get(name); version.source != nil && known.version == version {
		return known.rows, nil
	}
	var c grantTableCollector
	err := t.session.Run([]byte("SELECT * FROM mysql.`"+name+"`"), &c)
	if errno.IsNoSuchTable(err) && (name == "host" || name == "procs_priv" || name == "proxies_priv" || slices.Contains(accounts.RoleTables, name)) {
		return nil, nil // other versions of MySQL lack this table
	}
	if err != nil {
		return nil, err
	}
	cache.put(name, cachedGrantTable{version, c.rows})
	return c.rows, nil
}

func (t grantTableReader) version(name string) tableVersion {
	if source, err := t.session.server.tables.Open(mysqlSchema, name); err == nil {
		if counter, ok := source.Rows.(disk.ChangeCounter); ok {
			if changes, settled := counter.Changes(); settled {
				return tableVersion{source, changes}
			}
		}
	}
	return tableVersion{}
}

// A grantTableCollector is an Output that fills an accounts.Table.
type grantTableCollector struct {
	results.Collector
	rows *accounts.Table
}

func (c *grantTableCollector) Columns(columns []Column) error {
	err := c.Collector.Columns(columns)
	c.rows = accounts.NewTable(c.Names)
	return err
}

func (c *grantTableCollector) Row(row []values.Value) error {
	c.rows.Add(row)
	return nil
}
