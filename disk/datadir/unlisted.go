package datadir

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
)

// findUnlisted returns an error for each table whose .par file omits a partition that has rows, for example because the
// .par file is an older copy. From then on, such a table cannot be opened. No DDL may be running.
func (p *probe) findUnlisted(schemas []Name) (found []error) {
	d := p.dir
	parts, defined := p.listParts(schemas, d.dictionary())
	byTable := map[string][]string{}
	for _, part := range parts {
		if table := tableOfPart(part); table != part && defined[table] {
			byTable[table] = append(byTable[table], part)
		}
	}
	for _, table := range slices.Sorted(maps.Keys(byTable)) {
		if err := d.checkListed(table, byTable[table]); err != nil {
			d.suspectLists.Store(table, true)
			found = append(found, err)
		}
	}
	return found
}

// checkPartitionList repeats the check of findUnlisted for a table that has failed it, or whose .par file was missing.
// It skips other tables, to avoid listing their database.
func (d *Dir) checkPartitionList(table string) error {
	if !d.o.Write {
		d.searchUnlisted.Do(func() {
			schemas, _ := d.SchemaNames() // the caller has just found the table there
			(&probe{dir: d}).findUnlisted(schemas)
		})
	}
	if _, isSuspect := d.suspectLists.Load(table); !isSuspect {
		return nil
	}
	p := probe{dir: d}
	parts := p.partsAt(table)
	err := cmp.Or(p.err, d.checkListed(table, parts))
	if err == nil {
		d.suspectLists.Delete(table)
	}
	return err
}

// checkListed fails if one of a table's parts has rows and is not in the table's .par file. MySQL may leave empty
// partitions behind when ALTER TABLE fails. It may also leave temporary partitions, whose names end in #TMP# or #REN#.
func (d *Dir) checkListed(table string, parts []string) error {
	list, err := d.readPartitionList(table)
	files := probe{d, ReadFailure(err)} // opening the table reports any other error
	if len(list) == 0 || d.checkNoUnfinishedDDL(&disk.Table{Path: table}) != nil || isAlterCopy(table) {
		return files.err
	}
	if shadow := path.Dir(table) + "/#sql-" + path.Base(table); files.has(shadow+".par") || files.has(shadow+".frm") {
		return nil // MySQL has crashed in ALTER TABLE, while it filled partitions that the list does not have yet
	}
	listed, oldest := map[string]bool{}, uint64(math.MaxUint64)
	for _, p := range list {
		part := table + partitionSeparator + p.File
		listed[foldPartName(part)], oldest = true, min(oldest, d.tableID(part))
	}
	for _, part := range parts {
		if id := d.tableID(part); id != 0 && id < oldest { // a leftover of an earlier table with this name
			continue
		}
		if !listed[foldPartName(part)] && part != table && partName.MatchString(path.Base(part)) && !strings.HasSuffix(part, "#") && files.hasRows(table, part) && files.err == nil {
			return fmt.Errorf("%s.par: %w: it does not list the partition %s, which has rows; put back the latest version of the .par and .frm files, "+
				"or copy both files from an empty table with the latest partitions. If the partition is a leftover, move its files away", table, frm.ErrDamaged, part)
		}
	}
	return files.err
}

// tableID returns a partition's ID in InnoDB's dictionary, or 0 if it is not there. Newer tables have higher IDs.
func (d *Dir) tableID(part string) uint64 {
	if e, err := innodbOf(d); err == nil {
		return e.TableID(part)
	}
	return 0
}

// foldPartName returns a partition's path in lowercase. MySQL on Windows changes the case of some names.
func foldPartName(part string) string {
	names := strings.Split(part, "#")
	for i := range names {
		names[i] = strings.ToLower(collation.TableName(names[i]))
	}
	return strings.Join(names, "#")
}

// hasRows reports whether a partition is known to have rows. It ignores a file that lacks its index file or its entry in
// the dictionary, because such a file is more likely a spare copy.
func (p *probe) hasRows(table, part string) bool {
	d := p.dir
	if !d.isInDictionary(part) {
		file := p.dataFileOf(part)
		return file == part+".ARZ" || file == part+".MYD" && p.has(part+".MYI")
	}
	t, err := frm.ReadTable(d.disk, table)
	if p.note(err); err != nil {
		return false
	}
	t.Path, t.Engine, t.Partitions = part, disk.InnoDB.String(), nil
	rows, err := d.Open(t)
	if p.note(err); err != nil {
		return false
	}
	defer rows.Close()
	cursor, err := rows.Scan(&disk.Scan{Index: -1})
	if p.note(err); err != nil {
		return false
	}
	defer cursor.Close()
	row, err := cursor.Next()
	p.note(err)
	return row != nil
}
