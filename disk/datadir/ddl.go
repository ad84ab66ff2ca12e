package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
)

// A Schema is a database.
type Schema struct{ Name string }

// Schemas lists the databases that a statement can name.
func (d *Dir) Schemas() (schemas []Schema, err error) {
	folders, err := d.disk.List(".")
	if err != nil {
		return nil, err
	}
	for _, f := range folders {
		if isDirectory(d.path, f) && !isForeignFile(f.Name()) && (!d.o.Write || isEncodedFolder(f.Name())) {
			schemas = append(schemas, Schema{collation.TableName(f.Name())})
		}
	}
	return schemas, nil
}

// HasSchema reports whether a database exists, without listing all databases.
func (d *Dir) HasSchema(name string) (bool, error) {
	if folder := collation.FileName(name); collation.TableName(folder) == name && d.o.Write {
		if exists, _ := d.exists(folder + "/" + schemaFile); exists { // after an error, the listing decides
			return true, nil
		}
	}
	all, err := d.Schemas()
	return slices.ContainsFunc(all, func(s Schema) bool { return s.Name == name }), err
}

// CreateSchema creates a database, or changes the default collation of an existing one.
func (d *Dir) CreateSchema(name string, id uint16) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	folder := collation.FileName(name)
	err := d.disk.MakeFolder(folder)
	if err == nil {
		err = d.disk.SyncFolder(".")
	}
	if err == nil {
		err = d.writeAtomically(folder+"/"+schemaFile, frm.AppendSchema(nil, id))
	}
	return err
}

// DropSchema removes a database. Its tables must already have been dropped.
func (d *Dir) DropSchema(name string) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	folder := collation.FileName(name)
	tables, err := d.listFRMFiles(folder)
	if err == nil && len(tables) > 0 {
		err = fmt.Errorf("%s: %w", name, ErrNotEmpty)
	}
	if err == nil {
		err = d.dropMySQLScratch(folder)
	}
	if err == nil {
		err = d.removeCheckFiles(folder)
	}
	if err == nil {
		err = d.disk.Remove(folder + "/" + schemaFile)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		if err = d.disk.Remove(folder); err == nil {
			d.droppedFrom.Delete(folder)
			d.triggerNames.Delete(folder)
		}
	}
	return errors.Join(err, d.disk.SyncFolder("."))
}

func (d *Dir) checkWritable() error {
	if !d.o.Write {
		return fmt.Errorf("the directory: %w", disk.ErrReadOnly)
	}
	if err := d.halfDone.Load(); err != nil {
		return *err
	}
	return nil
}

const tempSuffix = ".new" // the suffix of a file that will replace another file

// writeFile writes and syncs a small file, which readFile must be able to read. If writing fails, it removes the file.
func (d *Dir) writeFile(name string, data []byte) error {
	if err := frm.CheckFileSize(strings.TrimSuffix(name, tempSuffix), data); err != nil {
		return err
	}
	f, err := d.disk.Open(name, dio.Create)
	if err != nil {
		return err
	}
	if size, failed := f.Size(); failed != nil || size > 0 {
		err = f.Truncate(0)
	}
	if err == nil {
		_, err = f.WriteAt(data, 0)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, d.disk.Remove(name))
	}
	return nil
}

// writeAtomically writes a small file so that a crash leaves either the old or the new contents.
func (d *Dir) writeAtomically(name string, data []byte) error {
	err := d.writeFile(name+tempSuffix, data)
	if err != nil {
		return err
	}
	if err = d.disk.Rename(name+tempSuffix, name); err != nil {
		return err
	}
	return d.disk.SyncFolder(path.Dir(name))
}

// engineFor returns the engine that creates and drops a table's data files, or nil if the table has none.
func (d *Dir) engineFor(t *disk.Table) (disk.Definer, error) {
	if err := d.checkWritable(); err != nil {
		return nil, err
	}
	switch t.Kind() {
	case disk.InnoDB:
		return innodbOf(d)
	case disk.MyISAM:
		if definer, ok := any(d.myisam).(disk.Definer); ok {
			return definer, nil
		}
	case disk.Archive:
		return d.archive, nil
	case disk.CSV:
		return d.csv, nil
	case disk.Merge:
		return mergeEngine{d}, nil
	case disk.Memory, disk.Blackhole:
		return nil, nil
	case disk.Federated:
		return unsupportedEngine{}, nil
	}
	return nil, engineError(t)
}

// PathOf returns the path of a table's files without their extensions.
func PathOf(schema, table string) string {
	return collation.FileName(schema) + "/" + collation.FileName(table)
}

// Create creates an empty table. t must have its schema, its name and its layout (frm.Layout); Create sets its Path.
// See CheckNoOrphan.
func (d *Dir) Create(t *disk.Table, details *disk.Details) error {
	t.Path = PathOf(t.Schema, t.Name)
	if err := checkNameLength(t.Name, nil); err != nil {
		return err
	}
	definition, err := frm.AppendChecked(nil, t)
	if err != nil {
		return err
	}
	if err := d.checkUnused(t); err != nil {
		return err
	}
	if len(t.Partitions) > 0 {
		return d.createPartitions(t, details, definition)
	}
	engine, err := d.engineFor(t)
	if err != nil {
		return err
	}
	if isInnoDB(t) {
		return d.createInnoDB(t, details, definition)
	}
	pending := t.Path + ".frm" + tempSuffix // see undoCreate
	if err = d.writeFile(pending, definition); err != nil {
		return err
	}
	if t.Kind() == disk.MyISAM {
		err = d.myisam.CreateUnsynced(t, details)
	} else if engine != nil {
		err = engine.Create(t, details)
	}
	if err == nil {
		err = d.disk.Rename(pending, t.Path+".frm")
	}
	if err == nil && !isAlterCopy(t.Path) {
		err = d.disk.SyncFolder(path.Dir(t.Path))
	}
	if err != nil {
		err = errors.Join(err, d.undoCreate(t.Path))
	}
	return err
}

// checkUnused returns ErrTableExists if a table or a view has the path of t.
func (d *Dir) checkUnused(t *disk.Table) error {
	if exists, err := d.exists(t.Path + ".frm"); !exists {
		return err
	}
	return fmt.Errorf("%s: %w", t, ErrTableExists)
}

// HasLostPartitionList reports whether a partitioned table's .par file is missing or damaged, so that only DropRemains can
// find its partitions.
func (d *Dir) HasLostPartitionList(t *disk.Table) bool {
	if len(t.Partitions) == 0 {
		return false
	}
	_, err := d.requirePartitionList(t.Path)
	return errors.Is(err, frm.ErrDamaged)
}

// Drop removes a table, which must not be open.
func (d *Dir) Drop(t *disk.Table) error {
	if len(t.Partitions) > 0 {
		if _, err := d.readPartitionList(t.Path); err != nil { // recovery could not read it either
			return fmt.Errorf("%s.par: %w", t.Path, err)
		}
		d.usePartitionReserve()
		return d.applyPartitionDDL(intentDropParts, t.Path, "")
	}
	engine, err := d.engineFor(t)
	if err != nil {
		return err
	}
	if isInnoDB(t) {
		return d.dropInnoDB(t)
	}
	if err := d.syncRedo(); err != nil {
		return err
	}
	if t.Kind() == disk.MyISAM {
		return d.dropFiles(t, d.myisam.DropUnsynced)
	}
	if filesOfEngines[t.Kind()] != nil {
		return d.dropFiles(t, engine.Drop)
	}
	return d.removeIfExists(t.Path + ".frm")
}

// Rename renames a table, which must not be open. `to` has the new schema and name. See CheckNoOrphan.
func (d *Dir) Rename(t, to *disk.Table) error {
	to.Path = PathOf(to.Schema, to.Name)
	if err := d.CheckRename(t, to.Schema, to.Name); err != nil {
		return err
	}
	if err := d.checkUnused(to); err != nil {
		return err
	}
	if len(t.Partitions) > 0 {
		return d.applyPartitionDDL(intentRenameParts, t.Path, to.Path)
	}
	engine, err := d.engineFor(t)
	if err != nil {
		return err
	}
	if isInnoDB(t) {
		return d.renameInnoDB(t, to, false)
	}
	if engine == nil {
		return d.renameDurably(t.Path+".frm", to.Path+".frm")
	}
	return d.renameFiles(engine, t, to)
}

// CheckRename returns an error if a table's files could not take a name, or could not move to a database.
func (d *Dir) CheckRename(t *disk.Table, schema, name string) error {
	if err := d.CheckNewName(t, name); err != nil {
		return err
	}
	if err := d.checkFilesExist(t); err != nil {
		return err
	}
	return d.checkMovable(path.Dir(t.Path), path.Dir(PathOf(schema, name)))
}

// checkFilesExist returns an error if a table lacks a file that a rename would only miss after its commit point.
func (d *Dir) checkFilesExist(t *disk.Table) error {
	parts := []*disk.Table{t}
	if len(t.Partitions) > 0 {
		list, err := d.requirePartitionList(t.Path)
		if err != nil {
			return err
		}
		parts = nil
		for i := range list {
			parts = append(parts, partitionTable(t, t.Path, &list[i]))
		}
	}
	p := probe{dir: d}
	hasOwnFile := func(path string) bool {
		e, err := innodbOf(d)
		return err == nil && e.HasOwnFile(path)
	}
	for _, part := range parts {
		switch {
		case isInnoDB(part) && !p.has(part.Path+".ibd") && hasOwnFile(part.Path):
			return cmp.Or(p.err, fmt.Errorf("%s.ibd: %w", part.Path, innodb.ErrTablespaceMissing))
		case part != t && part.Kind() == disk.MyISAM && !p.isInPlace(part):
			return cmp.Or(p.err, fmt.Errorf("%s.MYD or .MYI: %w", part.Path, fs.ErrNotExist))
		}
	}
	return p.err
}

// checkMovable moves an empty file between two folders. They may be on different file systems, and no recovery could then
// complete a table's rename.
func (d *Dir) checkMovable(from, to string) error {
	if err := d.checkWritable(); err != nil || from == to {
		return err
	}
	const probe = "/panda-move" + tempSuffix // see tempFilePattern
	d.ddlMu.Lock()
	defer d.ddlMu.Unlock()
	f, err := d.disk.Open(from+probe, dio.Create)
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), d.disk.Rename(from+probe, to+probe), d.removeUnsynced(from+probe), d.removeUnsynced(to+probe))
}

// lockForDDL keeps InnoDB's purge and foreign keys from opening tables; see innodb.Engine.LockForDDL.
func (d *Dir) lockForDDL() (release func(), err error) {
	e, err := innodbOf(d)
	if err != nil {
		return nil, err
	}
	return e.LockForDDL()
}

// syncRedo must precede DDL that destroys rows or changes a .frm file, unless its commit point is in InnoDB's dictionary.
// Otherwise a crash could lose the commit that has copied those rows, or leave undo records for a definition that is gone.
func (d *Dir) syncRedo() error {
	e, err := innodbOf(d)
	if err != nil {
		return err
	}
	return e.SyncLog()
}

// Replace drops the table `old` and gives its name to the table `by`, as the last step of ALTER TABLE. A crash leaves
// one or the other. Neither may be open.
func (d *Dir) Replace(old, by *disk.Table) error {
	if len(old.Partitions) > 0 {
		if _, err := d.requirePartitionList(old.Path); err != nil { // the old partitions would stay
			return err
		}
	}
	switch {
	case len(old.Partitions) > 0 && len(by.Partitions) > 0:
		return d.applyPartitionDDL(intentReplaceParts, old.Path, by.Path)
	case old.Kind() == disk.MyISAM && by.Kind() == disk.MyISAM && path.Dir(old.Path) == path.Dir(by.Path):
		return d.overwriteMyISAM(old, by)
	case !isInnoDB(old) || !isInnoDB(by):
		return d.exchangeTables(old, by)
	}
	err := d.renameInnoDB(by, old, true)
	if err != nil && !d.isInDictionary(by.Path) {
		return d.leaveToRecovery(err)
	}
	return err
}

// ReferencedBy returns the foreign keys of other tables that refer to an InnoDB table.
func (d *Dir) ReferencedBy(t *disk.Table) ([]*disk.ForeignKeyError, error) {
	e, err := innodbOf(d)
	if err != nil {
		return nil, err
	}
	return e.ReferencedBy(t)
}

// HasForeignKey reports whether a database has a foreign key with the given name.
func (d *Dir) HasForeignKey(schema, name string) (bool, error) {
	e, err := innodbOf(d)
	if err != nil {
		return false, err
	}
	return e.HasForeignKey(schema, name)
}

// CanReference reports whether an InnoDB table can have a foreign key to `parent`.
func (d *Dir) CanReference(t, parent *disk.Table, key *disk.ForeignKey) bool {
	return innodb.CanReference(t, parent, key)
}

// Truncate empties a table, which must not be open. The error may be a PartlyEmptiedError.
func (d *Dir) Truncate(t *disk.Table) error {
	if t.RowEngine() == disk.InnoDB {
		release, err := d.lockForDDL()
		if err != nil {
			return err
		}
		defer release()
	} else if t.Kind() != disk.Memory {
		if err := d.syncRedo(); err != nil {
			return err
		}
	}
	if len(t.Partitions) > 0 {
		return d.truncatePartitions(t)
	}
	engine, err := d.engineFor(t)
	if err != nil || engine == nil {
		return err
	}
	return engine.Truncate(t)
}
