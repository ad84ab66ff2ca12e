package tablecache

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
)

// A Directory stores databases and tables. disk/datadir implements it with MySQL's file layout.
type Directory interface {
	disk.Definer
	Schemas() ([]datadir.Schema, error)
	SchemaCollation(n datadir.Name) (uint16, error)
	CreateSchema(name string, collation uint16) error
	DropSchema(name string) error

	Tables(schema string) ([]datadir.Name, error)
	Find(schema, table string) (datadir.Name, error)
	Definition(n datadir.Name) (*disk.Table, error)
	View(n datadir.Name) (*frm.View, error)
	Triggers(n datadir.Name) ([]frm.Trigger, error)
	SetTriggers(n datadir.Name, triggers []frm.Trigger) error
	MoveTriggers(from, to datadir.Name, triggers []frm.Trigger, moveTable func() error) error
	CreateView(schema, name string, v *frm.View) error
	RenameView(schema, from, to string) error
	DropView(schema, name string) error
	Open(t *disk.Table) (disk.OpenTable, error)
	Begin(o disk.TransactionOptions) (disk.Transaction, error)
	Commits() disk.CommitPipeline // nil: the directory cannot have a binary log or follow a master
}
