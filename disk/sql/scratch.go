package sql

import (
	"maps"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// tempStorage holds the rows of a server's temporary tables. InnoDB and MyISAM tables are in a datadir.Scratch, which
// is opened on first use. Other tables are in memory.
type tempStorage struct {
	mu      sync.Mutex
	scratch *datadir.Scratch
	names   map[*planner.Source]TemporaryTable // of all sessions
}

// A TemporaryTable names a temporary table as the binary log does.
type TemporaryTable struct {
	Thread uint32 `json:"thread"`
	Schema string `json:"schema"`
	Name   string `json:"name"`
}

// TemporaryTables lists the temporary tables of all sessions.
func (s *Server) TemporaryTables() []TemporaryTable {
	s.tempStorage.mu.Lock()
	defer s.tempStorage.mu.Unlock()
	return slices.Collect(maps.Values(s.tempStorage.names))
}

// addTempTable registers a temporary table under its current name.
func (s *Session) addTempTable(source *planner.Source) {
	s.tempTables[tempKey(source.Schema, source.Name)] = source
	t := &s.server.tempStorage
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.names == nil {
		t.names = map[*planner.Source]TemporaryTable{}
	}
	t.names[source] = TemporaryTable{uint32(s.variables.ThreadID), source.Schema, source.Name}
}

// open returns the Scratch, or nil if tmpdir cannot be written.
func (t *tempStorage) open(tempDir string) *datadir.Scratch {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.scratch == nil {
		t.scratch, _ = datadir.OpenScratch(tempDir) // on an error, small tables still work without a Scratch
	}
	return t.scratch
}

// The method `opened` returns the Scratch of an existing table.
func (t *tempStorage) opened() *datadir.Scratch {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.scratch
}

// create returns empty storage for a table's rows.
func (t *tempStorage) create(table *disk.Table, autoIncrement uint64, tempDir string) (disk.OpenTable, error) {
	if table.Path = ""; datadir.FitsScratch(table) {
		if scratch := t.open(tempDir); scratch != nil {
			return scratch.Create(table, autoIncrement)
		}
	}
	m := memory.New(table, table.Transactional())
	if autoIncrement > 0 {
		m.AdvancePast(autoIncrement - 1)
	}
	return m, nil
}

// drop frees the rows of a table. source may be nil.
func (t *tempStorage) drop(source *planner.Source) {
	t.mu.Lock()
	delete(t.names, source)
	t.mu.Unlock()
	if source != nil && datadir.InScratch(source.Rows) {
		t.opened().Drop(source.Rows) // if Drop fails, the table's files stay until the server stops
	}
}

func (t *tempStorage) dropAll(tables map[string]*planner.Source) {
	for _, source := range tables {
		t.drop(source)
	}
	clear(tables)
}

func (t *tempStorage) close() {
	if scratch := t.opened(); scratch != nil {
		scratch.Close()
	}
}

// createTempTable gives the session an empty temporary table, in place of any with the same name.
func (s schemaChange) createTempTable(t *disk.Table, autoIncrement uint64) (*planner.Source, error) {
	if t.Transactional() && t.HasFulltext() {
		return nil, errno.New(errno.InnodbNoFtTempTable)
	}
	rows, err := s.server.tempStorage.create(t, autoIncrement, s.evalSession.TempDir)
	if err != nil {
		return nil, err
	}
	source := &planner.Source{Schema: t.Schema, Name: t.Name, Table: t, Rows: rows}
	s.dropTempTable(tempKey(t.Schema, t.Name))
	s.addTempTable(source)
	s.limitHeap(source)
	return source, nil
}

// dropTempTable drops the temporary table with a tempKey, if there is one.
func (s *Session) dropTempTable(key string) {
	s.server.tempStorage.drop(s.tempTables[key])
	delete(s.tempTables, key)
	s.plans.tempTableVersion++
}

// dropAllTempTables drops the temporary tables of all values of pseudo_thread_id.
func (s *Session) dropAllTempTables() {
	s.server.tempStorage.dropAll(s.tempTables)
	for _, tables := range s.parkedTempTables {
		s.server.tempStorage.dropAll(tables)
	}
}

// BeginScratch starts the transaction of the temporary tables that are not in memory.
func (s txnHost) BeginScratch() (disk.Transaction, error) {
	return s.session.server.tempStorage.opened().Begin(disk.TransactionOptions{Killed: func() <-chan struct{} { return s.session.evalSession.Killed }})
}
