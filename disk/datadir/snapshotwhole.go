package datadir

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/archive"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/csv"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/myisam"
)

// ErrIncomplete means that a Snapshot lacks a table's file, or that such a file is truncated.
var ErrIncomplete = errors.New("a file is missing or truncated")

// filesOfEngines lists, for each engine, the data files that a table or a partition needs, in the order in which they
// are renamed. The InnoDB engine lists its own files.
var filesOfEngines = map[disk.EngineKind][]string{disk.MyISAM: {".MYD", ".MYI"}, disk.Archive: {".ARZ"}, disk.CSV: {".CSV"}, disk.Merge: {mergeExtension}}

// A wholeCheck finds the files that a Snapshot lacks. The server itself may not notice, because it can still use an
// open file that was removed.
type wholeCheck struct {
	boot   uint32
	sizes  map[string]int64
	innodb map[string]bool   // the files that the engine had at the moment of the snapshot
	spaces map[uint32]string // the .ibd files that checkHead has seen, by tablespace ID

	myisamBoot uint32
	dictionary map[string]bool // Dir.dictionary at that moment
	unlisted   []error         // Dir.findUnmounted and probe.findUnlisted at that moment, or why they failed
}

// ExpectWhole makes CopyChecked fail with ErrIncomplete if tables lack files. CopyChecked then also fails on damage
// that PageCheck does not cover. No DDL may have run since the snapshot began.
func (d *Dir) ExpectWhole(s *Snapshot) {
	schemas, err := d.SchemaNames()
	p := probe{d, err}
	s.whole = &wholeCheck{boot: d.boot(), myisamBoot: d.myisamBoot(), sizes: map[string]int64{}, innodb: map[string]bool{}, dictionary: d.dictionary(),
		spaces: map[uint32]string{}, unlisted: p.findUnlisted(schemas)}
	s.whole.unlisted = append(d.findUnmounted(s.whole.dictionary), s.whole.unlisted...)
	if p.err != nil {
		s.whole.unlisted = []error{p.err}
	}
	for _, f := range s.files {
		s.whole.sizes[f.Name] = f.Size
	}
	if e, err := innodbOf(d); err == nil && e.HasSystemFiles() {
		s.whole.innodb[systemTablespace], s.whole.innodb["ib_logfile0"] = true, true
	}
	for part, hasOwnFile := range s.whole.dictionary {
		if hasOwnFile {
			s.whole.innodb[part+".ibd"] = true
		}
	}
}

// isDefined reports whether a table has a definition, and is not the scratch table of a statement.
func (c *wholeCheck) isDefined(table string) bool {
	_, ok := c.sizes[table+".frm"]
	return ok && !strings.HasPrefix(path.Base(table), mysqlScratchPrefix)
}

// checkList checks the files' names and sizes. c may be nil.
func (c *wholeCheck) checkList() error {
	if c == nil {
		return nil
	}
	if len(c.unlisted) > 0 {
		return c.unlisted[0]
	}
	for name := range c.innodb {
		if table := tableOfTablespace(name); c.sizes[name] == 0 && (table == "" || c.isDefined(table)) {
			return fmt.Errorf("%s: %w", name, ErrIncomplete)
		}
	}
	for name, size := range c.sizes {
		if table, ok := strings.CutSuffix(name, ".frm"); ok && size == 0 && c.isDefined(table) {
			return fmt.Errorf("%s: %w", name, ErrIncomplete)
		}
	}
	return nil
}

// checkHead checks the first bytes of a file for signs of missing data, and for a tablespace ID that the restore's recovery
// would find twice. c may be nil.
func (c *wholeCheck) checkHead(name string, head []byte) error {
	if c == nil {
		return nil
	}
	if path.Ext(name) == ".ibd" && len(head) >= page.Size && page.Space(head) != 0 {
		if other := c.spaces[page.Space(head)]; other != "" {
			return fmt.Errorf("it has the tablespace ID of %s, so the backup could not be restored; move whichever is the copy out of the data directory", other)
		}
		c.spaces[page.Space(head)] = name
	}
	if c.isDefined(tableOfTablespace(name)) && len(head) >= page.Size/16 { // a file grows before its header records the new size
		header, size := page.ParseSpace(head), page.Size
		if compressed := page.CompressedSize(header.Flags); compressed > 0 {
			size = compressed
		}
		if c.sizes[name] < int64(header.Pages)*int64(size) {
			return ErrIncomplete
		}
	}
	return nil
}

// checkTables reads tables as a restored server would. It reads each definition, and the rows of CSV tables, ARCHIVE
// tables and unclosed MyISAM tables. It also fails if it finds an Orphan. It calls the callback `alive` often, and
// stops if that callback returns an error.
func (s *Snapshot) checkTables(alive func() error) error {
	view := newSnapshotView(s, alive)
	d := &Dir{disk: view, o: Options{Write: true}, csv: csv.New(view, false, s.whole.boot, nil), archive: archive.New(view, false, s.whole.boot),
		myisam: myisam.Open(view, myisam.Options{Boot: s.whole.myisamBoot})}
	var schemas []Name
	for _, f := range s.files {
		var err error
		folder, file := path.Split(f.Name)
		if table, ok := strings.CutSuffix(file, ".frm"); ok && s.whole.isDefined(folder+table) && !isForeignFile(table) {
			err = s.whole.checkTable(d, Name{collation.TableName(path.Clean(folder)), collation.TableName(table), folder + table})
		} else if file == "" {
			schemas = append(schemas, Name{Schema: collation.TableName(path.Clean(folder)), Path: folder})
			_, err = d.SchemaCollation(Name{Path: folder})
		}
		if view.failure != nil {
			return view.failure
		} else if err != nil && !errors.Is(err, ErrIncomplete) {
			return fmt.Errorf("%w; backups fail until you repair the table or move its files out of the data directory", err)
		} else if err != nil {
			return err
		}
	}
	p := probe{dir: d} // the view keeps its own failure
	for _, o := range p.findOrphans(schemas, s.whole.dictionary) {
		if o.Data != "" && view.failure == nil {
			return fmt.Errorf("%w: %w", ErrIncomplete, o)
		}
	}
	return view.failure
}

func (c *wholeCheck) checkTable(d *Dir, n Name) error {
	t, err := d.Definition(n)
	if errors.Is(err, frm.ErrView) {
		_, err = d.View(n)
		return err
	}
	if err == nil {
		_, err = d.Triggers(n)
	}
	if err != nil || n.Path == "mysql/general_log" || n.Path == "mysql/slow_log" { // operators empty or delete the logs to free space
		return err
	}
	parts, err := d.storedParts(t)
	for _, part := range parts {
		for _, suffix := range filesOfEngines[part.Kind()] {
			if _, there := c.sizes[part.Path+suffix]; !there {
				return fmt.Errorf("%s: %w", part.Path+suffix, ErrIncomplete)
			}
		}
		switch part.Kind() {
		case disk.MyISAM:
			err = d.myisam.CheckRecovery(part)
		case disk.CSV:
			err = d.csv.Verify(part)
		case disk.Archive:
			err = d.archive.Verify(part)
		case disk.Merge:
			_, _, err = d.readMergeList(part)
		}
		if err != nil {
			break
		}
	}
	return err
}
