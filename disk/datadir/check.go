package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/myisam"
)

// A Checker verifies the tables of a directory that was opened read-only, with Options.Force.
type Checker struct {
	dir      *Dir
	innodb   innodbChecker
	progress func(bytes int64)
}

// An innodbChecker is an *innodb.Checker; see innodbOf.
type innodbChecker interface {
	CheckTable(t *disk.Table, damaged func(error)) (rows int64, err error)
	CheckSystem(damaged func(error))
}

// NewChecker returns a Checker that calls `progress` with the number of file bytes that it has verified.
func (d *Dir) NewChecker(progress func(bytes int64)) (*Checker, error) {
	e, err := innodbOf(d)
	if err != nil {
		return nil, err
	}
	return &Checker{d, e.NewChecker(progress), progress}, nil
}

// storedParts returns the tables that hold a table's rows: the table itself, or its partitions.
func (d *Dir) storedParts(t *disk.Table) (parts []*disk.Table, err error) {
	if t.Kind() != disk.PartitionEngine && len(t.Partitions) == 0 {
		return []*disk.Table{t}, nil
	}
	engines, paths, err := d.listPartitions(t)
	for i := range paths {
		part := *t
		part.Path, part.Engine, part.Partitions = paths[i], engines[i], nil
		parts = append(parts, &part)
	}
	return parts, err
}

// CountParts returns the number of partitions that Open reads, or 1 if the table is not partitioned.
func (d *Dir) CountParts(t *disk.Table) (int, error) {
	parts, err := d.storedParts(t)
	return len(parts), err
}

// FileBytes returns the size of the data and index files in the directory and its databases.
func (d *Dir) FileBytes(in func(tablePath string) bool) (total int64) {
	schemas, _ := d.SchemaNames()
	if !d.singleSchema {
		schemas = append(schemas, Name{})
	}
	for _, s := range schemas {
		files, _ := d.disk.List(path.Clean(s.Path))
		for _, f := range files {
			table, _, _ := strings.Cut(strings.TrimSuffix(f.Name(), path.Ext(f.Name())), partitionSeparator)
			switch path.Ext(f.Name()) {
			case ".ibd", ".MYD", ".CSV", ".ARZ":
				if in(s.Path + table) {
					total += f.Size()
				}
			case "":
				if strings.HasPrefix(f.Name(), "ibdata") {
					total += f.Size()
				}
			}
		}
	}
	return total
}

// CheckTable calls `damaged` with everything that is wrong with a table's files, and returns its number of rows.
func (c *Checker) CheckTable(t *disk.Table, damaged func(error)) (rows int64) {
	parts, err := c.dir.storedParts(t)
	if p := (probe{dir: c.dir}); err != nil {
		damaged(err)
	} else if len(t.Partitions) > 0 && !p.has(t.Path+".par") && t.Kind() == disk.PartitionEngine { // MySQL 5.7's native InnoDB partitions have no .par file
		damaged(fmt.Errorf("%s.par: %w", t.Path, cmp.Or(p.err, errNoPartitionList)))
	} else if len(t.Partitions) > 0 {
		if err := c.dir.checkPartitionList(t.Path); err != nil {
			damaged(err)
		}
	}
	for _, part := range parts {
		n := int64(0)
		switch part.Kind() {
		case disk.InnoDB:
			n, err = c.innodb.CheckTable(part, damaged)
		case disk.MyISAM:
			n, err = c.dir.myisam.Verify(part, damaged)
			if info, failed := os.Stat(filepath.Join(c.dir.path, part.Path+".MYD")); failed == nil {
				c.progress(info.Size())
			}
		default:
			n, err = c.readRows(part)
		}
		if rows += n; err != nil {
			damaged(err)
		}
	}
	return rows
}

// CheckTriggers calls `damaged` if a table's .TRG file is damaged or missing. It returns the missing .TRN files, which
// Audit recreates.
func (c *Checker) CheckTriggers(n Name, damaged func(error)) (missing []string) {
	triggers, err := c.dir.Triggers(n)
	if err != nil {
		damaged(err)
	}
	return (&probe{dir: c.dir}).missingTriggerNames(n, triggers)
}

// readRows checks a table whose engine has no indexes, by reading all its rows.
func (c *Checker) readRows(t *disk.Table) (rows int64, err error) {
	opened, err := c.dir.Open(t)
	if err != nil {
		return 0, err
	}
	defer opened.Close()
	cursor, err := opened.Scan(&disk.Scan{Index: -1})
	if err != nil {
		return 0, err
	}
	defer cursor.Close()
	if t.Kind() == disk.Merge { // its underlying tables are checked separately
		return 0, nil
	}
	defer c.progress(opened.Bytes())
	for ; ; rows++ {
		if row, err := cursor.Next(); row == nil || err != nil {
			return rows, err
		}
	}
}

// CheckSystem checks InnoDB's system tablespace. Call it after checking the tables.
func (c *Checker) CheckSystem(damaged func(error)) { c.innodb.CheckSystem(damaged) }

// ErrNoRepair means that a table's engine does not support repairs.
var ErrNoRepair = errors.New("only MyISAM tables can be repaired")

// Repair rebuilds the files of a MyISAM table from its readable rows, and returns notes for the user, also on where it has
// kept the old data files. The new files get the same owner as the old files.
func (c *Checker) Repair(t *disk.Table) (notes []string, err error) {
	parts, err := c.dir.storedParts(t)
	if err != nil {
		return nil, err
	}
	folder, err := dio.Folder(c.dir.path)
	if err != nil {
		return nil, err
	}
	engine := myisam.Open(withOwner(folder, c.dir.path), myisam.Options{Write: true, IsCatalog: isSystemTable})
	defer func() { err = errors.Join(err, engine.Close()) }()
	for _, part := range parts {
		if part.Kind() != disk.MyISAM {
			return notes, ErrNoRepair
		}
		base := filepath.Join(c.dir.path, part.Path)
		old, err := os.Stat(base + ".MYD")
		if err != nil {
			return notes, err
		}
		backup := myisam.BackupName(base)
		if err := os.Link(base+".MYD", backup); err != nil {
			return notes, err
		}
		kept := "the old data file is kept as " + backup
		warnings, err := engine.Repair(part)
		if err != nil {
			if now, failed := os.Stat(base + ".MYD"); failed == nil && os.SameFile(now, old) { // the link would change with the table
				return notes, errors.Join(err, os.Remove(backup))
			}
			return append(notes, kept), err
		}
		_ = keepOwner(base+myisam.SumsSuffix, old) // the server replaces the checksum file if it cannot read it
		if notes = append(append(notes, warnings...), kept); errors.Join(keepOwner(base+".MYD", old), keepOwner(base+".MYI", old)) != nil {
			return notes, fmt.Errorf("%s: the new files could not be given to the owner of the old ones", base)
		}
	}
	return notes, nil
}

func keepOwner(name string, old fs.FileInfo) error {
	owner := old.Sys().(*syscall.Stat_t)
	return errors.Join(os.Chmod(name, old.Mode().Perm()), os.Chown(name, int(owner.Uid), int(owner.Gid)))
}
