package datadir

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// An alias is a table's file that a link makes the file of another table, too. Locks, caches and checksums go by name, so
// the two tables would overwrite each other's rows, and opening one would "repair" the other while it is in use.
type alias struct{ file, original string }

func (a alias) Error() string {
	return fmt.Sprintf("%s and %s are the same file, so the table %s cannot be used; a table can have only one name in the data directory. Use the other name, or replace the link with a view",
		a.file, a.original, nameOfPath(tableOfData(a.file)))
}

// tableOfData returns the path of the table that a data or index file belongs to.
func tableOfData(file string) string { return tableOfPart(strings.TrimSuffix(file, path.Ext(file))) }

// A fileID identifies a file regardless of its name.
type fileID struct{ device, inode uint64 }

// A dataFile is one name of a table's data or index file.
type dataFile struct {
	name string
	id   fileID
	rank int // among the names of one file, the lowest rank stays usable
}

// The ranks of a dataFile.
const (
	rankInDictionary = iota
	rankPlain
	rankLinked
)

// findAliases returns one alias for each table that shares a file with another. From then on, Find refuses these tables.
func (p *probe) findAliases(schemas []Name) (found []error) {
	var files []dataFile
	for _, s := range schemas {
		files = append(files, p.dataFilesOf(s)...)
	}
	slices.SortStableFunc(files, func(a, b dataFile) int { return cmp.Compare(a.rank, b.rank) })
	originals := map[fileID]string{}
	for _, f := range files {
		original, isTaken := originals[f.id]
		if !isTaken {
			originals[f.id] = f.name
			continue
		}
		table, a := tableOfData(f.name), alias{f.name, original}
		if _, isKnown := p.dir.aliases.Load(table); !isKnown && table != tableOfData(original) {
			p.dir.aliases.Store(table, a)
			found = append(found, a)
		}
	}
	return found
}

// dataFilesOf lists the data and index files of those tables of a database that a statement can name.
func (p *probe) dataFilesOf(schema Name) (found []dataFile) {
	folder := path.Clean(schema.Path)
	files, err := p.dir.disk.List(folder)
	p.note(ReadFailure(err))
	info, err := os.Lstat(filepath.Join(p.dir.path, folder))
	isInLink := err == nil && info.Mode()&fs.ModeSymlink != 0
	defined := map[string]bool{}
	for _, f := range files {
		if table, ok := strings.CutSuffix(schema.Path+f.Name(), ".frm"); ok {
			defined[table] = nameOfPath(table).IsEncoded()
		}
	}
	for _, f := range files {
		name, end := schema.Path+f.Name(), path.Ext(f.Name())
		stat, ok := f.Sys().(*syscall.Stat_t)
		if !ok || !defined[tableOfData(name)] || !slices.Contains([]string{".ibd", ".MYD", ".MYI", ".CSV", ".ARZ"}, end) {
			continue
		}
		rank := rankPlain
		if end == ".ibd" && p.dir.isInDictionary(strings.TrimSuffix(name, end)) {
			rank = rankInDictionary
		} else if isInLink || f.Mode()&fs.ModeSymlink != 0 {
			rank = rankLinked
		}
		found = append(found, dataFile{name, fileID{uint64(stat.Dev), stat.Ino}, rank})
	}
	return found
}

// checkNoAlias fails for a table that findAliases has reported, as long as it still shares that file.
func (d *Dir) checkNoAlias(table string) error {
	known, ok := d.aliases.Load(table)
	if !ok {
		return nil
	}
	a := known.(alias)
	file, err := os.Stat(filepath.Join(d.path, a.file))
	original, failed := os.Stat(filepath.Join(d.path, a.original))
	if err == nil && failed == nil && os.SameFile(file, original) {
		return a
	}
	return cmp.Or(ioFailure(err), ioFailure(failed))
}
