package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/partitioned"
)

// mergeEngine creates and drops MERGE tables, each of which is a list of other tables.
type mergeEngine struct{ d *Dir }

const mergeExtension = ".MRG"

func (u mergeEngine) Create(t *disk.Table, details *disk.Details) error {
	list := &frm.Union{}
	if details != nil {
		list.Tables, list.Insert = details.Union, details.InsertInto
	}
	return u.d.writeAtomically(t.Path+mergeExtension, frm.AppendCheckedUnion(nil, list))
}

func (u mergeEngine) Drop(t *disk.Table) error { return u.d.removeIfExists(t.Path + mergeExtension) }

func (u mergeEngine) Rename(t, to *disk.Table) error {
	return u.d.renameDurably(t.Path+mergeExtension, to.Path+mergeExtension)
}

// Truncate empties the underlying tables.
func (u mergeEngine) Truncate(t *disk.Table) error {
	paths, _, err := u.d.readMergeList(t)
	for i := 0; i < len(paths) && err == nil; i++ {
		part := *t
		part.Path, part.Engine = paths[i], disk.MyISAM.String()
		err = u.d.Truncate(&part)
	}
	return err
}

// readMergeList reads a .MRG file and returns the paths of the underlying tables.
func (d *Dir) readMergeList(t *disk.Table) (paths []string, u frm.Union, err error) {
	data, err := d.readFile(t.Path + mergeExtension)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s%s: %w: it is missing; put back its latest version, or drop the table and create it again", t.Path, mergeExtension, frm.ErrDamaged)
	}
	if err != nil {
		return nil, u, err
	}
	hasChecksum, err := frm.CheckUnion(data)
	if !hasChecksum && !frm.IsUnion(data) { // MySQL writes an empty file for UNION=(), but its .frm files have no checksum
		if definition, failed := d.readFile(t.Path + ".frm"); ioFailure(failed) != nil {
			return nil, u, failed
		} else if frm.HasChecksum(definition) {
			err = frm.ErrNoUnion
		}
	}
	if err != nil {
		return nil, u, fmt.Errorf("%s%s: %w", t.Path, mergeExtension, err)
	}
	u = frm.ParseUnion(data)
	for _, table := range u.Tables {
		table = path.Clean(table)
		if !strings.Contains(table, "/") { // it is in the same directory
			table = path.Join(path.Dir(t.Path), table)
		}
		paths = append(paths, table)
	}
	return paths, u, nil
}

// MergeChildName converts an entry of a .MRG file to the name of an underlying table. `schema` is the MERGE table's
// database.
func MergeChildName(schema, file string) Name {
	folder, table, ok := strings.Cut(strings.TrimPrefix(file, "./"), "/")
	if !ok {
		return Name{Schema: schema, Table: collation.TableName(file)}
	}
	return Name{Schema: collation.TableName(folder), Table: collation.TableName(table)}
}

// openMergeTable opens the underlying tables of a MERGE table.
func (d *Dir) openMergeTable(t *disk.Table) (disk.OpenTable, error) {
	paths, u, err := d.readMergeList(t)
	if err != nil {
		return nil, err
	}
	engines := make([]string, len(paths))
	for i, at := range paths {
		engines[i] = disk.MyISAM.String()
		if err := d.checkNoAlias(at); err != nil {
			return nil, err
		}
		part, err := d.Definition(Name{Path: at})
		if ReadFailure(err) != nil {
			return nil, err
		}
		if err != nil || !sameRowLayout(t, part) || !hasIndexes(t, part) {
			broken := errors.Join(fmt.Errorf("%s: %w: %s", t, ErrBadMergeTable, at), err)
			return partitioned.NewUnusable(t, &u, broken), nil
		}
		// A part that was not closed properly must be repaired using its own definition, which may have more keys.
		if rows, err := d.myisam.Open(part); err == nil {
			rows.Close()
		}
	}
	members, err := d.openParts(t, engines, paths)
	if err != nil {
		return nil, fmt.Errorf("%s%s: %w", t.Path, mergeExtension, err)
	}
	return partitioned.NewMerge(t, members, &u), nil
}

// hasIndexes reports whether the first indexes of an underlying table are those of its MERGE table.
func hasIndexes(t, part *disk.Table) bool {
	return len(part.Indexes) >= len(t.Indexes) && slices.EqualFunc(t.Indexes, part.Indexes[:len(t.Indexes)], func(a, b disk.Index) bool {
		return slices.EqualFunc(a.Parts, b.Parts, func(p, q disk.KeyPart) bool { return p.Column == q.Column && p.Length == q.Length })
	})
}

// sameRowLayout reports whether an underlying table has the row layout of its MERGE table.
func sameRowLayout(t, part *disk.Table) bool {
	if len(t.Columns) != len(part.Columns) || t.RowLength != part.RowLength || part.Kind() != disk.MyISAM {
		return false
	}
	for i := range t.Columns {
		a, b := &t.Columns[i], &part.Columns[i]
		if a.Type != b.Type || a.Offset != b.Offset || a.Pack != b.Pack || a.NullBit != b.NullBit {
			return false
		}
		if a.Collation != b.Collation && (a.IsText() || b.IsText()) { // a numeric column's collation is just that of the creating client
			return false
		}
	}
	return true
}
