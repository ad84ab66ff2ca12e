package datadir

import (
	"os"
	"path/filepath"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// Protect verifies an open table's checksums and metadata files. It adds damage detection to files that another program
// has written.
func (d *Dir) Protect(t *disk.Table, rows disk.OpenTable) error {
	if !d.o.Write {
		return nil
	}
	for _, part := range d.partsOf(t, disk.MyISAM) {
		if err := d.myisam.Protect(part); err != nil {
			return err
		}
	}
	for _, part := range d.partsOf(t, disk.InnoDB) {
		e, err := innodbOf(d)
		if err == nil {
			err = e.CheckDefinition(part)
		}
		if err != nil {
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

// protectDefinition verifies a table's .frm and .MRG files, and adds their checksums. The table works without the
// checksums, so a failure to write them, as on a full disk, is not an error.
func (d *Dir) protectDefinition(t *disk.Table) error {
	d.triggersMu.Lock()
	defer d.triggersMu.Unlock()
	if _, err := frm.ReadTable(d.disk, t.Path); err != nil {
		return err
	}
	if t.Kind() == disk.Merge { // the .MRG file comes first, since it must not be empty once the .frm file has a checksum
		_, u, err := d.readMergeList(t)
		if err != nil {
			return err
		}
		list, _ := d.readFile(t.Path + mergeExtension)
		if has, _ := frm.CheckUnion(list); !has && d.writeAtomically(t.Path+mergeExtension, frm.AppendCheckedUnion(nil, &u)) != nil {
			return nil
		}
	}
	if data, err := d.readFile(t.Path + ".frm"); err == nil && !frm.HasChecksum(data) {
		d.addChecksum(t.Path+".frm", data)
	}
	return nil
}

// addChecksum changes a .frm file in place, within one disk sector. It keeps the file's time, which is the table's
// CREATE_TIME.
func (d *Dir) addChecksum(name string, data []byte) {
	f, err := d.disk.Open(name, 0)
	if err != nil {
		return
	}
	defer f.Close()
	defer d.inventory.Own(name)()
	whole := filepath.Join(d.path, name)
	if before, err := os.Stat(whole); err == nil && d.path != "" {
		defer os.Chtimes(whole, time.Time{}, before.ModTime())
	}
	_ = frm.WriteChecksum(f, data) // see protectDefinition
}
