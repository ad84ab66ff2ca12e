package datadir

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
	"github.com/pandabeardb/panda/disk/myisam"
)

// CopyChecked is like Copy, but fails before it writes a page that a PageCheck refuses. After ExpectWhole it also calls
// `write` with no data while it reads ahead.
func (s *Snapshot) CopyChecked(write func(data []byte) error) error {
	if err := s.whole.checkList(); err != nil {
		return err
	}
	hasCheckedTables := s.whole == nil
	view := newSnapshotView(s, func() error { return nil })
	data, pages := dio.Aligned(readBytes), NewPageCheck(s.Files(), func(name string, head []byte) {
		if f, err := view.Open(name, dio.ReadOnly); err == nil {
			_, _ = f.ReadAt(head, 0) // copying the file reports a failure
		}
	})
	for _, f := range s.files {
		if !hasCheckedTables && strings.Contains(f.Name, "/") { // check after copying the redo log, while the snapshot still has all table files
			if err := s.checkTables(func() error { return write(nil) }); err != nil {
				return err
			}
			hasCheckedTables = true
		}
		if f.Size == 0 {
			continue
		}
		check, isHead := pages.File(f.Name), true
		err := s.copyFile(f, data, func(data []byte) error {
			if err := check(data); err != nil {
				return err
			}
			if isHead {
				if err := s.whole.checkHead(f.Name, data); err != nil {
					return err
				}
				isHead = false
			}
			return write(data)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
	}
	return nil
}

// A PageCheck verifies checksums while the files of a Snapshot are read in order. It covers the InnoDB pages that are
// in use, and MyISAM's blocks. Its errors satisfy IsDamage. A tablespace that belongs to no table is not checked, since
// nothing reads it.
type PageCheck struct {
	definitions map[string]bool
	myisam      map[string]*myisam.CopyCheck // the tables whose checksums have not been read yet, by path
	system      pageChecker
	systemFiles int // number of ibdata files passed to File so far
}

// NewPageCheck returns the PageCheck for the files of one snapshot. readHead reads the first bytes of one of those
// files, if it can.
func NewPageCheck(files []SnapshotFile, readHead func(name string, head []byte)) *PageCheck {
	c := &PageCheck{definitions: map[string]bool{}, myisam: map[string]*myisam.CopyCheck{}, system: pageChecker{system: true}}
	seen := map[string]bool{}
	for _, f := range files {
		seen[f.Name] = true
		if table, ok := strings.CutSuffix(f.Name, ".frm"); ok {
			c.definitions[table] = true
		}
		// MySQL leaves the checksum file behind when it drops or converts a table, and a crash may have interrupted a
		// repair.
		if part, ok := strings.CutSuffix(f.Name, myisam.SumsSuffix); ok && seen[part+".MYD"] && seen[part+".MYI"] && !seen[part+myisam.RepairSuffix+".MYI"] {
			c.myisam[part] = &myisam.CopyCheck{Path: part}
			c.myisam[part].Begin(func(head []byte) { readHead(f.Name, head) })
		}
	}
	return c
}

// File returns the function that checks the content of a file, in consecutive pieces of whole pages.
func (c *PageCheck) File(name string) func(data []byte) error {
	switch {
	case name == "ibdata"+strconv.Itoa(c.systemFiles+1):
		c.systemFiles++
		c.system.file = name
		return c.system.check
	case c.definitions[tableOfTablespace(name)]:
		return (&pageChecker{file: name}).check
	}
	part, end, _ := strings.Cut(name, ".")
	table, _, _ := strings.Cut(part, partitionSeparator)
	if check := c.myisam[part]; check != nil && c.definitions[table] {
		switch "." + end {
		case ".MYD":
			return check.Data
		case ".MYI":
			return check.Index
		case myisam.SumsSuffix:
			delete(c.myisam, part)
			return check.Sums
		}
	}
	return func([]byte) error { return nil }
}

// tableOfTablespace returns the path of the table that is stored in an .ibd file, and "" for any other file.
func tableOfTablespace(name string) string {
	table, ok := strings.CutSuffix(name, ".ibd")
	if !ok {
		return ""
	}
	table, _, _ = strings.Cut(table, "#P#") // a partition
	return table
}

// A pageChecker verifies the pages of a tablespace in order. It skips the doublewrite buffer, and free pages, which a
// crash during a bulk load may have torn.
type pageChecker struct {
	file   string
	system bool

	next        uint32
	header      page.SpaceHeader
	descriptors []byte // the page that describes the current extents
	trxSystem   []byte
}

func (c *pageChecker) check(data []byte) error {
	if c.next == 0 && len(data) >= page.Size/16 { // the smallest page
		c.header = page.ParseSpace(data)
	}
	compressed, size := page.CompressedSize(c.header.Flags), page.Size
	if compressed > 0 {
		size = compressed
	}
	for ; len(data) >= size; data, c.next = data[size:], c.next+1 {
		p, described := data[:size], c.next%uint32(size) // a descriptor page covers as many pages as it has bytes
		if described == 0 {
			c.descriptors = append(c.descriptors[:0], p...)
		}
		if c.system && c.next == tablespace.TrxSystemPage {
			c.trxSystem = bytes.Clone(p)
		}
		unused := c.next >= c.header.FreeLimit || described > 0 && page.IsFree(c.descriptors, described) || c.trxSystem != nil && page.InDoublewrite(c.trxSystem, c.next)
		if unused && c.next > 0 {
			continue
		}
		var err error
		if compressed == 0 {
			err = tablespace.CheckPage(c.next, p, page.NewChecksum(p))
		} else if !page.ValidCompressed(p) {
			err = buffer.ErrDamaged
		}
		if err != nil {
			return &buffer.PageError{File: c.file, Page: c.next, Err: err}
		}
	}
	return nil
}
