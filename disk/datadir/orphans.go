package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
)

// An Orphan is a table without its .frm file. No statement lists it, and a new table of that name would overwrite its
// data. A table can be in that state temporarily during DDL, so callers lock the name first.
type Orphan struct {
	Name
	// Data names a file that holds the table's rows or its MERGE list. It is "" if there is no such file, as after an
	// interrupted CREATE TABLE.
	Data string
}

// Error says what to do.
func (o Orphan) Error() string {
	other := ", or move its files out of the data directory"
	if o.Data == systemTablespace || path.Ext(o.Data) == ".ibd" { // the dictionary would keep the name
		other = ""
	}
	return fmt.Sprintf("%s.frm is missing, but %s still has data of the table %s; put back the latest version of the .frm file, or delete the data with DROP TABLE%s", o.Path, o.Data, o.Name, other)
}

// Unwrap returns frm.ErrDamaged.
func (o Orphan) Unwrap() error { return frm.ErrDamaged }

const systemTablespace = "ibdata1"

// storageExtensions are the extensions of the files that only a table can have. SELECT … INTO OUTFILE may have written a
// .CSV file.
var storageExtensions = []string{".ibd", ".MYD", ".MYI", ".CSM", ".ARZ", mergeExtension, ".par"}

// partName matches the file name of a table or a partition, without the extension. It leaves out the temporary tables of
// MySQL and of a repair, and copies such as t.old.MYD or t-old.MYD: a server would have encoded the extra dot or the hyphen.
var partName = regexp.MustCompile(`^[\w@]+(#[Pp]#[\w@#]*)?$`)

// tableOfPart returns the path of the table that a partition belongs to, or of the table itself.
func tableOfPart(part string) string {
	folder, name := path.Split(part)
	name, _, _ = strings.Cut(name, "#")
	return folder + name
}

// dictionary is innodb.Engine.Tables.
func (d *Dir) dictionary() map[string]bool {
	e, err := innodbOf(d)
	if err != nil {
		return nil
	}
	return e.Tables()
}

// listParts returns the sorted paths of the tables and partitions that have a file or an entry in InnoDB's dictionary,
// and the set of those with a .frm file. It skips a folder that the server may not read.
func (p *probe) listParts(schemas []Name, dictionary map[string]bool) (parts []string, defined map[string]bool) {
	folders, found, defined := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, s := range schemas {
		files, err := p.dir.disk.List(path.Clean(s.Path))
		p.note(ReadFailure(err))
		folders[s.Path] = err == nil
		for _, f := range files {
			end := path.Ext(f.Name())
			if at := s.Path + strings.TrimSuffix(f.Name(), end); end == ".frm" {
				defined[at] = true
			} else if slices.Contains(storageExtensions, end) {
				found[at] = true
			}
		}
	}
	for at := range dictionary {
		if folders[path.Dir(at)+"/"] {
			found[at] = true
		}
	}
	return slices.Sorted(maps.Keys(found)), defined
}

// findUnmounted returns an error for each database whose disk seems to be absent. An empty folder counts only if
// InnoDB's dictionary has tables there.
func (d *Dir) findUnmounted(dictionary map[string]bool) (found []error) {
	used := map[string]bool{}
	for table := range dictionary {
		used[path.Dir(table)] = true
	}
	entries, _ := d.disk.List(".") // the callers report a directory that cannot be listed
	for _, e := range entries {
		isLink := e.Mode()&fs.ModeSymlink != 0 && partName.MatchString(e.Name()) // a link to a log or a socket has a dot or a hyphen
		if !isLink && !used[e.Name()] {
			continue
		}
		if files, err := d.disk.List(e.Name()); isLink && errors.Is(err, fs.ErrNotExist) || used[e.Name()] && err == nil && len(files) == 0 {
			found = append(found, unmountedError(e.Name()))
		}
	}
	return found
}

// An unmountedError is the folder of a database whose disk seems to be absent.
type unmountedError string

func (e unmountedError) Error() string {
	return fmt.Sprintf("the database %s is empty or a link to nothing; mount its disk, or remove it from the data directory", string(e))
}

// partsAt searches for the parts of one table. That takes as long as listing its database. Names such as t#1 and
// t#P#p0.old do not belong to the table t.
func (p *probe) partsAt(table string) []string {
	folder, _ := path.Split(table)
	parts, _ := p.listParts([]Name{{Path: folder}}, p.dir.dictionary())
	return slices.DeleteFunc(parts, func(part string) bool {
		return tableOfPart(part) != table || !partName.MatchString("t"+part[len(table):])
	})
}

// Orphans lists the orphans of a database, or of all databases if `schema` is empty. Orphan.Data omits a data file that has
// no index file or no dictionary entry, because such a file is more likely a spare copy.
func (d *Dir) Orphans(schema string) ([]Orphan, error) {
	schemas, err := d.SchemaNames()
	schemas = slices.DeleteFunc(schemas, func(s Name) bool { return schema != "" && s.Schema != schema })
	p := probe{d, err}
	orphans := p.findOrphans(schemas, d.dictionary())
	return orphans, p.err
}

func (p *probe) findOrphans(schemas []Name, dictionary map[string]bool) (orphans []Orphan) {
	parts, defined := p.listParts(schemas, dictionary)
	data := map[string]string{} // by table
	for _, part := range parts {
		table, name := tableOfPart(part), path.Base(part)
		if defined[table] || data[table] != "" || !partName.MatchString(name) || strings.HasPrefix(name, "FTS_") || // a fulltext index of a later MySQL version
			alterCopyPattern.MatchString(name+".") || p.has(table+".frm") { // the file's name may differ in letter case
			continue
		}
		p.dir.seenOrphans.Store(table, true)
		file := p.dataFileOf(part)
		switch hasOwnFile, isKnown := dictionary[part]; {
		case isKnown && !hasOwnFile:
			file = systemTablespace
		case file == part+".ibd" && !isKnown && !p.dir.singleSchema, file == part+".MYD" && !p.has(part+".MYI"):
			file = ""
		}
		data[table] = file
	}
	for _, table := range slices.Sorted(maps.Keys(data)) {
		folder, name := path.Split(table)
		in := schemas[slices.IndexFunc(schemas, func(s Name) bool { return s.Path == folder })]
		orphans = append(orphans, Orphan{Name{in.Schema, collation.TableName(name), table}, data[table]})
	}
	return orphans
}

// dataFileOf returns the file with the data of a table or a partition, or "" if that file is missing or empty.
func (p *probe) dataFileOf(part string) string {
	for _, end := range []string{".ibd", ".MYD", ".CSV", ".ARZ", mergeExtension} {
		if p.hasContent(part+end) && (end != ".CSV" || p.has(part+".CSM")) && (end != ".ARZ" || !p.dir.archive.IsEmpty(part, 0)) {
			return part + end
		}
	}
	return ""
}

// hasContent reports whether a file has content. It also returns true for a file that the server may not read.
func (p *probe) hasContent(name string) bool {
	f, err := p.dir.disk.Open(name, dio.ReadOnly)
	if err != nil {
		p.note(ReadFailure(err))
		return errors.Is(err, fs.ErrPermission) && p.has(name)
	}
	defer f.Close()
	size, err := f.Size()
	p.note(err)
	return size > 0
}

// IsOrphan reports whether anything is left of a table that has no .frm file. It lists the database only for a name that an
// earlier search has found, so it may miss partitions that have also lost their .par file.
func (d *Dir) IsOrphan(n Name) (bool, error) {
	p := probe{dir: d}
	if p.has(n.Path+".frm") || d.checkNoUnfinishedDDL(&disk.Table{Path: n.Path}) != nil { // the DDL log accounts for that table's remaining files
		return false, p.err
	}
	_, wasSeen := d.seenOrphans.Load(n.Path)
	isLeft := p.isStored(n.Path) || wasSeen && len(p.partsAt(n.Path)) > 0
	return isLeft && p.err == nil, p.err
}

// isStored reports whether a table or a partition has a file or an entry in the dictionary.
func (p *probe) isStored(part string) bool {
	return p.dir.isInDictionary(part) || slices.ContainsFunc(storageExtensions, func(end string) bool { return p.has(part + end) })
}

func (d *Dir) isInDictionary(part string) bool {
	e, err := innodbOf(d)
	return err == nil && e.Has(part)
}

func (d *Dir) isInSystemTablespace(part string) bool {
	e, err := innodbOf(d)
	return err == nil && e.Has(part) && !e.HasOwnFile(part)
}

// CheckNoOrphan returns an Orphan if a name without a .frm file still has data, which Create or Rename would overwrite. t is
// the table that is to get the name, or nil for a view. `details` is nil unless t is new.
func (d *Dir) CheckNoOrphan(schema, table string, t *disk.Table, details *disk.Details) error {
	n, p := Name{schema, table, PathOf(schema, table)}, probe{dir: d}
	var partitions []frm.Partition
	if details != nil {
		partitions = partitionList(details.Partitions, "")
	} else if t != nil && len(t.Partitions) > 0 {
		var err error
		partitions, err = d.readPartitionList(t.Path)
		p.note(err) // Rename reports any damage
	}
	if slices.ContainsFunc(partitions, func(part frm.Partition) bool { return p.isStored(n.Path + partitionSeparator + part.File) }) {
		d.seenOrphans.Store(n.Path, true)
	}
	if err := d.checkNoData(n); err != nil {
		return err
	}
	if t != nil && t.Kind() == disk.CSV && p.hasContent(n.Path+".CSV") {
		return fmt.Errorf("the table %s would overwrite the file %s.CSV; move that file away first", n, n.Path)
	}
	return p.err
}

// CheckNewStorage returns an error if ALTER TABLE would overwrite data that is not the table's own, by giving it another
// engine or new partitions. `now` is the new definition, and `details` lists its partitions.
func (d *Dir) CheckNewStorage(old, now *disk.Table, details *disk.Details) error {
	p, engine := probe{dir: d}, now.RowEngine()
	parts, own := []string{old.Path}, map[string]bool{}
	if len(now.Partitions) > 0 {
		parts = nil
		for _, file := range details.Partitions {
			parts = append(parts, old.Path+partitionSeparator+file)
		}
	}
	if len(old.Partitions) == 0 {
		own[strings.ToLower(old.Path)] = true // the file system may ignore case
	} else {
		list, err := d.requirePartitionList(old.Path)
		if err != nil {
			return err
		}
		for _, part := range list {
			own[strings.ToLower(old.Path+partitionSeparator+part.File)] = true
		}
	}
	end := ".ibd"
	if files := filesOfEngines[engine]; files != nil {
		end = files[0]
	} else if engine != disk.InnoDB {
		return nil
	}
	for _, part := range parts {
		switch isOwn := own[strings.ToLower(part)] && old.RowEngine() == engine; {
		case isOwn && (engine != disk.InnoDB || !d.isInSystemTablespace(part)):
		case !isOwn && engine == disk.InnoDB && d.isInDictionary(part):
			return fmt.Errorf("InnoDB has other data under the name %s; rename the table first", part)
		case p.hasContent(part + end):
			return fmt.Errorf("the table %s would overwrite the file %s; move that file away first", old, part+end)
		}
	}
	return p.err
}

// checkNoData returns an Orphan if a name has data and no .frm file.
func (d *Dir) checkNoData(n Name) error {
	if isOrphan, err := d.IsOrphan(n); !isOrphan {
		return err
	}
	p := probe{dir: d}
	for _, part := range p.partsAt(n.Path) {
		if file := p.dataFileOf(part); file != "" {
			return Orphan{n, file}
		} else if d.isInDictionary(part) {
			return Orphan{n, systemTablespace}
		}
	}
	if p.err == nil {
		d.seenOrphans.Delete(n.Path)
	}
	return p.err
}

// DropRemains removes whatever is stored under the name of a closed table that is damaged or an orphan. After a crash
// it can be repeated.
func (d *Dir) DropRemains(n Name) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	t, err := d.Definition(n)
	p := probe{d, ReadFailure(err)}
	parts := p.partsAt(n.Path)
	if p.err != nil {
		return p.err
	}
	for _, at := range parts {
		if err := d.dropPart(&disk.Table{Schema: n.Schema, Name: n.Table, Path: at}); err != nil {
			return err
		}
	}
	if err == nil && t.Kind() == disk.CSV { // its .CSM file may be missing
		if err := d.csv.Drop(t); err != nil {
			return err
		}
	}
	d.seenOrphans.Delete(n.Path)
	return errors.Join(d.removeIfExists(n.Path+innodb.LostExtension), d.removeIfExists(n.Path+".frm"))
}

// dropPart drops a table or a partition in every engine.
func (d *Dir) dropPart(t *disk.Table) error {
	isCSV, err := d.exists(t.Path + ".CSM")
	if err == nil && d.isInDictionary(t.Path) {
		err = d.dropInnoDB(t)
	}
	if err == nil && isCSV {
		err = d.csv.Drop(t)
	}
	if err != nil {
		return err
	}
	return errors.Join(d.myisam.Drop(t), d.archive.Drop(t), d.removeIfExists(t.Path+".ibd"), d.removeIfExists(t.Path+mergeExtension), d.removeIfExists(t.Path+".par"))
}

// undoCreate removes a table's temporary .frm file, and the data files that an interrupted Create has made. If rows are
// stored under the table's name, undoCreate removes nothing, because the temporary .frm file must then have come from an
// operator.
func (d *Dir) undoCreate(table string) error {
	pending := table + ".frm" + tempSuffix
	p := probe{dir: d}
	if p.has(table + ".frm") {
		return d.removeIfExists(pending)
	}
	definition := p.read(pending)
	t, damaged := frm.Parse(definition) // Create syncs the definition before it makes a file
	kind := disk.OtherEngine
	if damaged == nil && len(t.Partitions) == 0 {
		t.Path, kind = table, t.Kind()
	}
	isEmpty := kind == disk.Merge || kind == disk.Archive && d.archive.IsEmpty(table, len(definition))
	isOutfile := kind == disk.CSV && p.hasContent(table+".CSV")
	if p.err != nil {
		return p.err
	}
	if err := d.checkNoData(Name{Path: table}); !isEmpty && err != nil {
		return ioFailure(err)
	}
	if _, hasFiles := filesOfEngines[kind]; hasFiles && !isOutfile {
		engine, err := d.engineFor(t)
		if err == nil {
			err = engine.Drop(t)
		}
		if err != nil {
			return err
		}
	}
	return d.removeIfExists(pending)
}

// Audit looks for lost and stray files that no statement would report, and passes a message about each to the callback `warn`. It
// recreates missing .TRN files, and makes Find refuse aliases. A server calls it before its first statement.
func (d *Dir) Audit(warn func(string)) {
	for _, text := range d.recovered {
		warn(text)
	}
	schemas, err := d.SchemaNames()
	p := probe{d, err}
	for _, o := range p.findOrphans(schemas, d.dictionary()) {
		if o.Data != "" && p.err == nil {
			warn(o.Error())
		}
	}
	for _, err := range slices.Concat(d.findUnmounted(d.dictionary()), p.findUnlisted(schemas), p.findAliases(schemas)) {
		warn(err.Error())
	}
	for _, s := range schemas {
		p.auditTriggers(s, warn)
		p.auditNames(s, warn)
	}
	p.auditCopies(schemas, warn)
	p.auditCreator(warn)
	if d.EngineStats().Unwritable {
		warn("InnoDB tables are read-only, because MySQL has left entries in the change buffer; start MySQL, and stop it with innodb_fast_shutdown=0")
	}
	if p.err != nil {
		warn(fmt.Sprintf("the search for lost files is incomplete: %v", p.err))
	}
}
