package datadir

import (
	"errors"
	"io/fs"
	"path"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
)

// DROP TABLE first gives the .frm file this extension, so that no program finds a definition without its data:
//
//	InnoDB    rename .frm (sync), dictionary (sync), remove .ibd and the renamed file
//	MyISAM    rename .frm, remove .MYI, remove .MYD and the renamed file (sync)
//	others    likewise, beginning with the data file
//
// The second step is the commit point.
const droppedExtension = frm.DroppedExtension

func (d *Dir) dropInnoDB(t *disk.Table) error {
	return withDictionary(d, nil, func(e *innodb.Engine) error {
		err := d.renameDurably(t.Path+".frm", t.Path+droppedExtension)
		if errors.Is(err, fs.ErrNotExist) { // an orphan
			return e.Drop(t)
		}
		if err == nil && !e.Has(t.Path) { // a copy of another table's files
			return settleDrop(d, e, t.Path)
		}
		if err == nil {
			err = e.DropUnsynced(t)
		}
		if err == nil {
			d.droppedFrom.Store(path.Dir(t.Path), true)
			return d.disk.Remove(t.Path + droppedExtension)
		}
		if e.Failed() == nil { // after a fatal error, only recovery can tell what the dictionary contains
			err = errors.Join(err, settleDrop(d, e, t.Path))
		}
		return err
	})
}

// syncDrops makes sure that no dropped file returns after a clean stop.
func (d *Dir) syncDrops() (err error) {
	for folder := range d.droppedFrom.Range {
		if failed := d.disk.SyncFolder(folder.(string)); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// dropFiles drops a table whose engine is not InnoDB.
func (d *Dir) dropFiles(t *disk.Table, removeData func(*disk.Table) error) error {
	err := d.disk.Rename(t.Path+".frm", t.Path+droppedExtension)
	if errors.Is(err, fs.ErrNotExist) { // recovery is repeating the drop
		return errors.Join(removeData(t), d.disk.SyncFolder(path.Dir(t.Path)))
	} else if err != nil {
		return err
	}
	if err = removeData(t); err != nil {
		return errors.Join(err, d.renameDurably(t.Path+droppedExtension, t.Path+".frm"))
	}
	return d.removeIfExists(t.Path + droppedExtension)
}

// settleDrop undoes an interrupted DROP TABLE, or completes it if it has passed its commit point.
func settleDrop(d *Dir, e *innodb.Engine, table string) error {
	dropped := table + droppedExtension
	isReused, err := d.exists(table + ".frm")
	switch {
	case err != nil:
		return err
	case isReused:
		return d.removeIfExists(dropped)
	case e.Has(table):
		return d.renameDurably(dropped, table+".frm")
	}
	p := probe{dir: d}
	t, damaged := frm.Parse(p.read(dropped))
	isUndone := damaged != nil // its engine is unknown, so another DROP TABLE must finish the work
	if !isUndone && filesOfEngines[t.Kind()] != nil {
		t.Path = table
		isUndone = t.Kind() == disk.MyISAM && p.has(table+".MYI") || p.isInPlace(t)
	}
	switch {
	case p.err != nil:
		return p.err
	case isUndone:
		return d.renameDurably(dropped, table+".frm")
	case t.Kind() == disk.MyISAM:
		err = d.myisam.DropUnsynced(&disk.Table{Path: table})
	case filesOfEngines[t.Kind()] != nil:
		engine, _ := d.engineFor(t) // the engine is known, and the directory is writable
		err = engine.Drop(t)
	default:
		err = d.removeUnsynced(table + ".ibd")
	}
	if err != nil {
		return err
	}
	return d.removeIfExists(dropped)
}
