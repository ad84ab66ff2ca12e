package datadir

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
)

// CreateView writes a view, replacing an existing one.
func (d *Dir) CreateView(schema, name string, v *frm.View) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	return d.writeAtomically(viewFile(schema, name), frm.AppendCheckedView(nil, v))
}

// DropView removes a view.
func (d *Dir) DropView(schema, name string) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	file := viewFile(schema, name)
	return errors.Join(d.disk.Remove(file), d.disk.SyncFolder(collation.FileName(schema)))
}

// RenameView gives a view an unused name in its database.
func (d *Dir) RenameView(schema, from, to string) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	if err := d.checkUnused(&disk.Table{Schema: schema, Name: to, Path: PathOf(schema, to)}); err != nil {
		return err
	}
	return d.renameDurably(viewFile(schema, from), viewFile(schema, to))
}

func viewFile(schema, name string) string {
	return collation.FileName(schema) + "/" + collation.FileName(name) + ".frm"
}
