package tablecache

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// A Cache holds the open tables and views of a data directory, and the rows of MEMORY tables.
type Cache struct {
	Dir     Directory
	Version atomic.Uint64 // incremented whenever a definition changes

	// OnOpen, if not nil, is called for each newly opened table before its first use.
	OnOpen func(s *planner.Source)

	parserOptions *parser.Options // for view definitions
	statistics    keptStatistics

	mu         sync.Mutex
	open       map[string]*planner.Source // by path
	memory     map[string]*memory.Table   // rows of MEMORY tables, until the server stops
	redefining map[string]chan struct{}   // by path; the channel is closed when the table's DDL has finished
	recovering map[string]chan struct{}   // likewise, for Rewrite and for the crash recovery of a MyISAM table
}

// New returns an empty cache for a directory. View definitions are parsed with the given options.
func New(dir Directory, grammar *parser.Options) *Cache {
	t := &Cache{Dir: dir, parserOptions: grammar, open: map[string]*planner.Source{}, memory: map[string]*memory.Table{},
		redefining: map[string]chan struct{}{}, recovering: map[string]chan struct{}{}}
	t.loadStatistics()
	return t
}

// ResolveName finds a table's files without opening them, so that a session waiting for the table does not block other
// sessions.
func (t *Cache) ResolveName(schema, name string) (datadir.Name, error) {
	path, version := datadir.PathOf(schema, name), t.Version.Load()
	t.mu.Lock()
	known, busy := t.open[path], t.redefining[path]
	t.mu.Unlock()
	if known != nil {
		return datadir.Name{Schema: known.Schema, Table: known.Name, Path: path}, nil
	}
	if busy != nil { // DDL is still changing the table's files
		<-busy
		return t.ResolveName(schema, name)
	}
	found, err := t.Dir.Find(schema, name)
	if err != nil && t.Version.Load() != version { // DDL may have begun meanwhile
		return t.ResolveName(schema, name)
	}
	if errors.Is(err, datadir.ErrNoTable) || errors.Is(err, datadir.ErrNoTables) {
		err = errno.New(errno.NoSuchTable, schema, name)
	}
	return found, err
}

// Exists reports whether a table or a view has a name.
func (t *Cache) Exists(schema, name string) (bool, error) {
	_, err := t.ResolveName(schema, name)
	if errno.IsNoSuchTable(err) {
		return false, nil
	}
	return err == nil, err
}

// Open returns the named table or view, loading it if necessary.
func (t *Cache) Open(schema, name string) (*planner.Source, error) {
	found, err := t.ResolveName(schema, name)
	if err != nil {
		return nil, err
	}
	t.mu.Lock()
	if busy := cmp.Or(t.redefining[found.Path], t.recovering[found.Path]); busy != nil { // only for callers without a lock on the table, such as information_schema
		t.mu.Unlock()
		<-busy
		return t.Open(schema, name)
	}
	defer t.mu.Unlock()
	if s := t.open[found.Path]; s != nil {
		return s, nil
	}
	s := &planner.Source{Schema: found.Schema, Name: found.Table}
	s.Table, err = t.Dir.Definition(found)
	if err == nil && s.Table.Kind() == disk.Merge {
		if busy := t.anyBusyTable(); busy != nil { // the busy table may be a child of this MERGE table; the caller locks children only later
			t.mu.Unlock()
			defer t.mu.Lock()
			<-busy
			return t.Open(schema, name)
		}
	}
	if err == nil {
		err = t.recover(s.Table)
	}
	switch {
	case errors.Is(err, frm.ErrView):
		s.View, err = t.loadView(found)
	case err == nil && isMemoryEngine(s.Table):
		m := t.memory[found.Path]
		if m == nil {
			m = memory.New(s.Table, false)
			t.memory[found.Path] = m
		}
		s.Rows = m
	case err == nil:
		if s.Rows, err = t.Dir.Open(s.Table); err == nil {
			t.statistics.Attach(s.Table, &s.Statistics)
			s.DisabledKeys = disabledKeys(s)
			for _, part := range MergeChildren(s) {
				s.Members = append(s.Members, part.Schema+"."+part.Table)
			}
		}
	}
	if err != nil {
		return nil, err
	}
	if t.OnOpen != nil && s.View == nil {
		t.OnOpen(s)
	}
	t.open[found.Path] = s
	return s, nil
}

func disabledKeys(s *planner.Source) (names []string) {
	for i := range s.Table.Indexes {
		if d, ok := s.Rows.(disk.KeyDisabler); ok && d.IsKeyDisabled(i) {
			names = append(names, s.Table.Indexes[i].Name)
		}
	}
	return names
}

func (t *Cache) anyBusyTable() chan struct{} {
	for _, tables := range []map[string]chan struct{}{t.redefining, t.recovering} {
		for _, busy := range tables {
			return busy
		}
	}
	return nil
}

// recover checks and repairs a table that was open during a crash. This reads all its rows, so recover releases t.mu
// meanwhile.
func (t *Cache) recover(table *disk.Table) error {
	if r, ok := t.Dir.(tableRebuilder); !ok || !r.NeedsRecovery(table) {
		return nil
	}
	done := make(chan struct{})
	t.recovering[table.Path] = done
	t.mu.Unlock()
	defer func() {
		t.mu.Lock()
		delete(t.recovering, table.Path)
		close(done)
	}()
	rows, err := t.Dir.Open(table)
	if err != nil {
		return err
	}
	return rows.Close()
}

// OpenDefinition is Open, but also succeeds for a table whose rows cannot be read. The field Rows is then nil.
func (t *Cache) OpenDefinition(schema, name string) (*planner.Source, error) {
	s, err := t.Open(schema, name)
	if !errno.IsTableFileError(err) {
		return s, err
	}
	found, err := t.ResolveName(schema, name)
	if err != nil {
		return nil, err
	}
	s = &planner.Source{Schema: found.Schema, Name: found.Table}
	s.Table, err = t.Dir.Definition(found)
	return s, err
}

// Rebuild recreates a table's files from its definition and its rows, and returns warnings. The caller must have
// exclusive use of the table.
func (t *Cache) Rebuild(schema, name string) (warnings []string, err error) {
	s, err := t.OpenDefinition(schema, name)
	if err != nil {
		return nil, err
	}
	if r, ok := t.Dir.(tableRebuilder); ok && s.Table != nil {
		err = t.Rewrite(s, func() (err error) {
			warnings, err = r.Rebuild(s.Table)
			return err
		})
	}
	return warnings, err
}

// Optimize frees the space of a MyISAM table's deleted rows. The caller must have exclusive use of the table.
func (t *Cache) Optimize(s *planner.Source, killed <-chan struct{}) error {
	r, ok := t.Dir.(tableRebuilder)
	if !ok {
		return nil
	}
	return t.Rewrite(s, func() error { return r.Optimize(s.Table, killed) })
}

// ViewTables returns the tables in the FROM clause of a view, or nil for a base table.
func (t *Cache) ViewTables(n datadir.Name) []*ast.TableName {
	t.mu.Lock()
	s := t.open[n.Path]
	t.mu.Unlock()
	if s == nil {
		s, _ = t.Open(n.Schema, n.Table)
	}
	if s == nil || s.View == nil {
		return nil
	}
	return appendTableNames(nil, s.View.Query.Selects[0].From)
}

func appendTableNames(all []*ast.TableName, from ast.TableRef) []*ast.TableName {
	switch r := from.(type) {
	case *ast.TableName:
		return append(all, r)
	case *ast.Join:
		return appendTableNames(appendTableNames(all, r.Left), r.Right)
	}
	return all
}

func isMemoryEngine(t *disk.Table) bool {
	return t.Kind() == disk.Memory
}

// loadView parses the query in a view's file.
func (t *Cache) loadView(n datadir.Name) (*planner.View, error) {
	v, err := t.Dir.View(n)
	if err != nil {
		return nil, err
	}
	s, _, err := parser.Parse([]byte(v.Text()), t.parserOptions)
	if err != nil {
		return nil, err
	}
	selected, ok := s.(*ast.SelectStatement)
	if !ok {
		return nil, errno.New(errno.ViewInvalid, n.Schema, n.Table)
	}
	return &planner.View{Query: selected.Query, Schema: n.Schema, Definition: v}, nil
}

// OpenTables returns the open tables and views, sorted by name.
func (t *Cache) OpenTables() (all []*planner.Source) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.open {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b *planner.Source) int {
		return cmp.Or(strings.Compare(a.Schema, b.Schema), strings.Compare(a.Name, b.Name))
	})
	return all
}

// Redefine closes a table and runs the callback to change its files. No session can open the table until the callback
// returns.
func (t *Cache) Redefine(source *planner.Source, do func() error) error {
	return t.redefine(source.Schema, source.Name, source.Table.Path, do)
}

// Rewrite is Redefine for a callback that may take long, but leaves the .frm file alone. ResolveName does not wait for
// it, so statements wait for the table's metadata lock instead, where KILL and lock_wait_timeout apply.
func (t *Cache) Rewrite(source *planner.Source, do func() error) error {
	path, done := source.Table.Path, make(chan struct{})
	t.mu.Lock()
	if recovered := t.recovering[path]; recovered != nil { // see redefine
		t.mu.Unlock()
		<-recovered
		return t.Rewrite(source, do)
	}
	t.recovering[path] = done
	t.mu.Unlock()
	defer func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.recovering, path)
		close(done)
	}()
	t.Evict(source.Schema, source.Name)
	return do()
}

// Discard is Redefine for a callback that removes or replaces all rows.
func (t *Cache) Discard(source *planner.Source, do func() error) error {
	if rows, ok := source.Rows.(disk.Discardable); ok {
		rows.ExpectRemoval()
	}
	return t.Redefine(source, do)
}

// Replace closes two tables, and runs a callback that drops the first and gives its name to the second.
func (t *Cache) Replace(old, by *planner.Source, replace func(old, by *disk.Table) error) error {
	return t.Discard(old, func() error {
		if err := t.Redefine(by, func() error { return replace(old.Table, by.Table) }); err != nil {
			return err
		}
		renamed := *by.Table
		renamed.Name, renamed.Path = old.Name, old.Table.Path
		t.DropMemoryTable(renamed.Path)
		t.renameMemoryTable(by.Table, &renamed)
		return nil
	})
}

// Rename gives a table an unused name, and stores `triggers` there. No session can open either name meanwhile: a reader
// without a lock would cache the table before its triggers and its MEMORY rows have followed.
func (t *Cache) Rename(source *planner.Source, schema, name string, triggers []frm.Trigger) error {
	from := datadir.Name{Schema: source.Schema, Table: source.Name, Path: source.Table.Path}
	to := datadir.Name{Schema: schema, Table: name, Path: datadir.PathOf(schema, name)}
	renamed := *source.Table
	renamed.Schema, renamed.Name, renamed.Path = schema, name, ""
	move := func() error {
		err := t.Dir.Rename(source.Table, &renamed)
		if err == nil {
			t.renameMemoryTable(source.Table, &renamed)
			t.EvictMergeTablesOf(schema, name) // cached MERGE tables were opened without this table
		}
		return err
	}
	return t.Redefine(source, func() error {
		return t.redefine(schema, name, to.Path, func() error { return t.Dir.MoveTriggers(from, to, triggers, move) })
	})
}

// PutView creates or replaces a view. It refuses a view whose stored text exceeds the parser's limits.
func (t *Cache) PutView(schema, name string, v *frm.View) error {
	if strings.Contains(v.Definer.User+v.Definer.Host, "\n") { // the file has one line for each field
		return errno.New(errno.MalformedDefiner)
	}
	_, _, err := parser.Parse([]byte(v.Text()), t.parserOptions)
	if e, ok := err.(*errno.Error); ok && (e.Code == errno.StackOverrunNeedMore || e.Code == errno.OutOfResources || strings.HasPrefix(e.Text, errno.ParserStackFull)) {
		return err
	}
	return t.redefine(schema, name, datadir.PathOf(schema, name), func() error { return t.Dir.CreateView(schema, name, v) })
}

// RenameView gives a view an unused name in its database.
func (t *Cache) RenameView(schema, from, to string) error {
	return t.redefine(schema, from, datadir.PathOf(schema, from), func() error { return t.Dir.RenameView(schema, from, to) })
}

// DropView removes a view.
func (t *Cache) DropView(schema, name string) error {
	return t.redefine(schema, name, datadir.PathOf(schema, name), func() error { return t.Dir.DropView(schema, name) })
}

// IsView reports whether a name is that of a view, without reading its query.
func (t *Cache) IsView(schema, name string) (bool, error) {
	found, err := t.ResolveName(schema, name)
	if err == nil {
		_, err = t.Dir.Definition(found)
	}
	if errors.Is(err, frm.ErrView) {
		return true, nil
	}
	return false, err
}

func (t *Cache) redefine(schema, name, path string, do func() error) error {
	done := make(chan struct{})
	t.mu.Lock()
	t.redefining[path] = done
	recovered := t.recovering[path]
	t.mu.Unlock()
	if recovered != nil { // a reader without a lock, such as information_schema, is recovering the table
		<-recovered
	}
	t.Evict(schema, name)
	err := do()
	t.mu.Lock()
	delete(t.redefining, path)
	t.mu.Unlock()
	close(done)
	return err
}

// Evict closes a table whose definition is changing, and the MERGE tables that include it.
func (t *Cache) Evict(schema, name string) {
	if found, err := t.Dir.Find(schema, name); err == nil {
		t.evict(found)
	} else if !errors.Is(err, datadir.ErrNoTable) && !errors.Is(err, datadir.ErrNoTables) {
		t.evict(datadir.Name{Schema: schema, Table: name, Path: datadir.PathOf(schema, name)})
	}
}

func (t *Cache) evict(found datadir.Name) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.close(found.Path)
	t.closeMergeTablesOf(found.Schema, found.Table)
	t.Version.Add(1)
}

// EvictMergeTablesOf closes the MERGE tables that include a table.
func (t *Cache) EvictMergeTablesOf(schema, name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closeMergeTablesOf(schema, name) {
		t.Version.Add(1)
	}
}

func (t *Cache) closeMergeTablesOf(schema, name string) (closed bool) {
	for path, s := range t.open {
		if slices.ContainsFunc(MergeChildren(s), func(n datadir.Name) bool { return n.Schema == schema && n.Table == name }) {
			t.close(path)
			closed = true
		}
	}
	return closed
}

func (t *Cache) close(path string) {
	if s := t.open[path]; s != nil && s.Rows != nil {
		s.Rows.Close()
	}
	delete(t.open, path)
	t.statistics.Forget(path)
}

// MergeChildren returns the underlying tables of a MERGE table.
func MergeChildren(s *planner.Source) (all []datadir.Name) {
	d, ok := s.Rows.(disk.Describer)
	if !ok || s.Table == nil || s.Table.Kind() != disk.Merge {
		return nil
	}
	details, err := d.Details()
	if err != nil {
		return nil
	}
	for _, file := range details.Union {
		all = append(all, datadir.MergeChildName(s.Schema, file))
	}
	return all
}

// NamesWithChildren returns the sorted qualified names of a table and, for a MERGE table, of its underlying tables.
func NamesWithChildren(source *planner.Source) []string {
	names := append([]string{source.Schema + "." + source.Name}, source.Members...)
	slices.Sort(names)
	return names
}

// renameMemoryTable keeps the rows of a MEMORY table under its new name.
func (t *Cache) renameMemoryTable(from, to *disk.Table) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m := t.memory[from.Path]; m != nil {
		delete(t.memory, from.Path)
		m.Rename(to)
		t.memory[to.Path] = m
	}
}

// FilledMemoryTables returns the paths of the MEMORY tables that have rows.
func (t *Cache) FilledMemoryTables() (paths []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for path, m := range t.memory {
		if m.Count() > 0 {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths
}

// MemoryTables returns the MEMORY tables that have been opened, by path.
func (t *Cache) MemoryTables() map[string]*memory.Table {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.memory)
}

// DropMemoryTable discards the rows of a MEMORY table.
func (t *Cache) DropMemoryTable(path string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.memory, path)
}

// Flush closes the non-transactional tables, whose files other programs may copy or modify. The callback `unused` must
// call the function passed to it if no session is using the table.
func (t *Cache) Flush(unused func(table string, do func())) {
	for _, s := range t.OpenTables() {
		if s.Table != nil && !s.Table.Transactional() && !isMemoryEngine(s.Table) {
			unused(s.Schema+"."+s.Name, func() { t.Evict(s.Schema, s.Name) })
		}
	}
}

// Names returns the names of a database's tables and views, in the order of their file names.
func (t *Cache) Names(schema string) ([]string, error) {
	found, err := t.Dir.Tables(schema)
	if errors.Is(err, datadir.ErrNoTables) {
		err = nil
	}
	slices.SortFunc(found, func(a, b datadir.Name) int { return strings.Compare(a.Path, b.Path) }) // the order of a directory listing
	names := make([]string, 0, len(found))
	for _, n := range found {
		if !n.IsEncoded() {
			if meant, err := t.Dir.Find(n.Schema, n.Table); err != nil || meant.Path != n.Path {
				continue
			}
		}
		names = append(names, n.Table)
	}
	return names, err
}

// NamesIncluding is like Names, but may omit all tables except the named one. It then does not list the database's folder.
func (t *Cache) NamesIncluding(schema, name string) ([]string, error) {
	if name == "" {
		return t.Names(schema)
	}
	switch found, err := t.Dir.Find(schema, name); {
	case errors.Is(err, datadir.ErrNoTable):
		return nil, nil
	case err == nil && found.Schema == schema && name[0] != '#':
		return []string{found.Table}, nil
	}
	return t.Names(schema)
}

// Close saves the statistics and closes all tables.
func (t *Cache) Close() (err error) {
	_ = t.SaveStatistics() // statistics can be sampled again, so a full disk does not fail the shutdown
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.open {
		if s.Rows != nil {
			err = errors.Join(err, s.Rows.Close())
		}
	}
	clear(t.open)
	return err
}

// A tableRebuilder is a Directory that can recreate a table's files.
type tableRebuilder interface {
	Rebuild(t *disk.Table) (warnings []string, err error)
	Optimize(t *disk.Table, killed <-chan struct{}) error
	NeedsRecovery(t *disk.Table) bool
}

var _ tableRebuilder = (*datadir.Dir)(nil)
