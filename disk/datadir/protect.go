package datadir

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// Protect verifies an open table's checksums and small files. It adds damage detection to files that another program has
// written.
func (d *Dir) Protect(t *disk.Table, rows disk.OpenTable) error {
	if !d.o.Write {
		return nil
	}
	for _, part := range d.partsOf(t, disk.MyISAM) {
		if err := d.myisam.Protect(part); err != nil {
			return err
		}
	}
	if text, ok := rows.(interface{ Protect() error }); ok {
		if err := text.Protect(); err != nil {
			return err
		}
	}
	if err := d.protectDefinition(t); err != nil {
		return err
	}
	return d.confirmTriggerNames(Name{Schema: t.Schema, Table: t.Name, Path: t.Path})
}

// protectDefinition verifies a table's .frm and .MRG files, and adds their checksums. The table works without those, so
// a failure to write them, as on a full disk, is no error.
func (d *Dir) protectDefinition(t *disk.Table) error {
	d.triggersMu.Lock()
	defer d.triggersMu.Unlock()
	if _, err := frm.ReadTable(d.disk, t.Path); err != nil {
		return err
	}
	if t.Kind() == disk.Merge { // first, since a .frm file with a checksum rules out an empty list
		_, u, err := d.readMergeList(t)
		if err != nil {
			return err
		}
		list, _ := d.readFile(t.Path + mergeExtension)
		if has, _ := frm.CheckUnion(list); !has && d.writeAtomically(t.Path+mergeExtension, frm.AppendCheckedUnion(nil, &u)) != nil {
			return nil
		}
	}
	if data, err := d.readFile(t.Path + ".frm"); err == nil && frm.AddChecksum(data) {
		_ = d.writeAtomically(t.Path+".frm", data)
	}
	return nil
}
