package datadir

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/pandabeardb/panda/disk/innodb/page"
)

// ErrIncomplete means that a Snapshot lacks a table's file, or the end of one.
var ErrIncomplete = errors.New("a file is missing or truncated")

// filesOfEngines has the files that a table needs, by the fourth byte of its .frm file (legacy_db_type).
var filesOfEngines = map[byte][]string{9: {".MYD", ".MYI"}, 16: {".ARZ"}, 17: {".CSV"}}

// A wholeCheck finds the files that a Snapshot lacks. A server goes on using a file that was removed while it is open.
type wholeCheck struct {
	sizes  map[string]int64
	innodb []string // the files that the engine had at the moment of the snapshot
}

// ExpectWhole makes CopyChecked fail with ErrIncomplete if tables lack files. No DDL may have run since the snapshot began.
func (d *Dir) ExpectWhole(s *Snapshot) {
	s.whole = &wholeCheck{sizes: map[string]int64{}}
	for _, f := range s.files {
		s.whole.sizes[f.Name] = f.Size
	}
	if e, err := d.innodb(); err == nil && e.HasSystemFiles() {
		s.whole.innodb = append(e.OwnFiles(), "ibdata1", "ib_logfile0")
	}
}

// isDefined reports whether a table has a definition, and is not the scratch table of a statement.
func (c *wholeCheck) isDefined(table string) bool {
	_, ok := c.sizes[table+".frm"]
	return ok && !strings.HasPrefix(path.Base(table), "#sql")
}

// checkList checks what the names and sizes tell. c may be nil.
func (c *wholeCheck) checkList() error {
	if c == nil {
		return nil
	}
	for _, name := range c.innodb {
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

// checkHead checks what the first bytes of a file tell. c may be nil.
func (c *wholeCheck) checkHead(name string, head []byte) error {
	if c == nil {
		return nil
	}
	if c.isDefined(tableOfTablespace(name)) && len(head) >= page.Size/16 { // a file grows before its header does
		header, size := page.ParseSpace(head), page.Size
		if compressed := page.CompressedSize(header.Flags); compressed > 0 {
			size = compressed
		}
		if c.sizes[name] < int64(header.Pages)*int64(size) {
			return ErrIncomplete
		}
	}
	table, ok := strings.CutSuffix(name, ".frm")
	if !ok || !c.isDefined(table) || len(head) < 4 || string(head[:2]) != "\xfe\x01" {
		return nil
	}
	for _, suffix := range filesOfEngines[head[3]] {
		isLog := suffix == ".CSV" && path.Dir(table) == "mysql" // operators delete those for their space
		if _, there := c.sizes[table+suffix]; !there && !isLog {
			return fmt.Errorf("%s: %w", table+suffix, ErrIncomplete)
		}
	}
	return nil
}
