package sqltest

import (
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/memory"
)

// A Directory is an in-memory data directory. It is safe for concurrent use.
type Directory struct {
	mu       sync.Mutex
	schemas  map[string]uint16 // default collation by database
	tables   map[string]*memory.Table
	views    map[string]*frm.View
	triggers map[string][]frm.Trigger
}

// New returns a Directory with one empty database, named `test`.
func New() *Directory {
	return &Directory{schemas: map[string]uint16{"test": 8}, tables: map[string]*memory.Table{}, views: map[string]*frm.View{}, triggers: map[string][]frm.Trigger{}}
}

func path(schema, name string) string { return schema + "/" + name }

func (d *Directory) Schemas() (all []datadir.Schema, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name := range d.schemas {
		all = append(all, datadir.Schema{Name: name})
	}
	slices.SortFunc(all, func(a, b datadir.Schema) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

func (d *Directory) CreateSchema(name string, collation uint16) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.schemas[name] = collation
	return nil
}

func (d *Directory) DropSchema(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.schemas, name)
	return nil
}

func (d *Directory) SchemaCollation(n datadir.Name) (uint16, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.schemas[n.Schema], nil
}

func (d *Directory) Tables(schema string) (names []datadir.Name, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	add := func(at string) {
		if of, name, _ := strings.Cut(at, "/"); schema == "" || of == schema {
			names = append(names, datadir.Name{Schema: of, Table: name, Path: at})
		}
	}
	for at := range d.tables {
		add(at)
	}
	for at := range d.views {
		add(at)
	}
	return names, nil
}

func (d *Directory) Find(schema, table string) (datadir.Name, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	at := path(schema, table)
	if d.tables[at] == nil && d.views[at] == nil {
		return datadir.Name{}, datadir.ErrNoTable
	}
	return datadir.Name{Schema: schema, Table: table, Path: at}, nil
}

func (d *Directory) Definition(n datadir.Name) (*disk.Table, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if t := d.tables[n.Path]; t != nil {
		return t.Table(), nil
	}
	return nil, frm.ErrView
}

func (d *Directory) View(n datadir.Name) (*frm.View, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.views[n.Path], nil
}

func (d *Directory) Open(t *disk.Table) (disk.OpenTable, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.tables[t.Path], nil
}

func (d *Directory) Create(t *disk.Table, details *disk.Details) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	t.Path = path(t.Schema, t.Name)
	m := memory.New(t, t.Kind() == disk.InnoDB)
	if details != nil && details.AutoIncrement > 0 {
		m.AdvancePast(details.AutoIncrement - 1)
	}
	d.tables[t.Path] = m
	return nil
}

func (d *Directory) Drop(t *disk.Table) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.tables, t.Path)
	delete(d.triggers, t.Path)
	return nil
}

func (d *Directory) Rename(t, to *disk.Table) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	m := d.tables[t.Path]
	delete(d.tables, t.Path)
	to.Path = path(to.Schema, to.Name)
	m.Rename(to)
	d.tables[to.Path] = m
	return nil
}

func (d *Directory) Truncate(t *disk.Table) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tables[t.Path].Truncate()
	return nil
}

func (d *Directory) Begin(disk.TransactionOptions) (disk.Transaction, error) {
	return &memory.Transaction{}, nil
}

// Commits returns nil: tables in memory have no commit stage.
func (d *Directory) Commits() disk.CommitPipeline { return nil }

func (d *Directory) CreateView(schema, name string, v *frm.View) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.views[path(schema, name)] = v
	return nil
}

func (d *Directory) RenameView(schema, from, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.views[path(schema, to)] = d.views[path(schema, from)]
	delete(d.views, path(schema, from))
	return nil
}

func (d *Directory) DropView(schema, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.views, path(schema, name))
	return nil
}

func (d *Directory) Triggers(n datadir.Name) ([]frm.Trigger, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.triggers[n.Path], nil
}

func (d *Directory) SetTriggers(n datadir.Name, triggers []frm.Trigger) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.triggers[n.Path] = triggers
	return nil
}

// MoveTriggers is like datadir.Dir.MoveTriggers.
func (d *Directory) MoveTriggers(from, to datadir.Name, triggers []frm.Trigger, moveTable func() error) error {
	err := moveTable()
	if err == nil {
		err = d.SetTriggers(from, nil)
	}
	if err == nil && to.Path != "" {
		err = d.SetTriggers(to, triggers)
	}
	return err
}
