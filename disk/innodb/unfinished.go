package innodb

import (
	"math"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A tree that is being built has a row in SYS_INDEXES under this reserved table ID, so that its pages can be freed
// after a crash. MySQL ignores the row, and leaves the pages allocated.
const unfinishedTableID = math.MaxUint64

// The index names in the rows of unfinished trees.
const (
	unfinishedIndex = "unfinished index" // the whole tree is freed
	unfinishedLoad  = "unfinished load"  // the tree is an index of an empty table, and keeps its root
)

// addUnfinished records that a tree is being built.
func (c *catalog) addUnfinished(name string, space uint32, x *index) error {
	return c.insertIndex(unfinishedTableID, &indexEntry{id: x.id, name: name, space: space, root: x.root}, 0)
}

// removeUnfinished removes the record that addUnfinished wrote. `found` is false if there is no such record.
func (c *catalog) removeUnfinished(id uint64) (found bool, err error) {
	removed, err := c.remove(systemIndexes, c.Indexes, encodeUint(unfinishedTableID, 8), encodeUint(id, 8))
	return len(removed) > 0, err
}

// listUnfinished returns the trees that are being built.
func (c *catalog) listUnfinished() (all []indexEntry, err error) {
	found, err := c.find(systemIndexes.tree(c.system, c.Indexes), [][]byte{encodeUint(unfinishedTableID, 8)})
	for _, v := range found {
		all = append(all, parseIndexEntry(v))
	}
	return all, err
}

// forgetUnfinished removes the records of a table's failed builds, when the table is dropped or truncated.
func (c *catalog) forgetUnfinished(entry *tableEntry) error {
	all, err := c.listUnfinished()
	for _, x := range all {
		if err == nil && (entry.space != 0 && x.space == entry.space || entry.hasIndex(x.id)) {
			_, err = c.removeUnfinished(x.id)
		}
	}
	return err
}

func (t *tableEntry) hasIndex(id uint64) bool {
	return slices.ContainsFunc(t.indexes, func(x indexEntry) bool { return x.id == id })
}

// discardUnfinished frees the pages of a build, if the build is recorded and the root page still belongs to its index.
func (c *catalog) discardUnfinished(name string, s *tablespace.Space, id uint64, root uint32) error {
	if found, err := c.removeUnfinished(id); err != nil || !found || s == nil || root >= s.Pages() {
		return err
	}
	d, err := c.m.Modify(s, root)
	switch {
	case err != nil || !page.Root(d.Data) || page.IndexID(d.Data) != id:
		return err
	case name == unfinishedIndex:
		return c.freeTree(s, root)
	case page.ParseIndex(d.Data).Records > 0: // MySQL has used the table since
		return nil
	}
	a := tablespace.Allocator{W: c.m.Writer, Space: s}
	return a.FreeBelowRoot(root)
}

// freeTree frees a secondary index. It also erases the root, so that a search without the dictionary cannot find it.
func (c *catalog) freeTree(s *tablespace.Space, root uint32) error {
	a := tablespace.Allocator{W: c.m.Writer, Space: s}
	if err := a.DropTree(root); err != nil {
		return err
	}
	c.m.InitPage(s, root, page.TypeAllocated)
	return nil
}

// changeCatalog is changePages for the records of builds.
func (s *store) changeCatalog(change func(c *catalog) error) error {
	return s.changePages(func(m *mtr) error {
		c, err := m.catalog()
		if err == nil {
			err = change(c)
		}
		if err == nil {
			err = c.saveHeader()
		}
		return err
	})
}

// recoverBuilds frees the pages of the builds that a crash interrupted.
func (e *Engine) recoverBuilds() error {
	var all []indexEntry
	err := scanSystemTable(e.system, systemIndexes, e.indexesRoot(), func(v [][]byte) error {
		if disk.FormIndex.Uint(v[0]) == unfinishedTableID {
			all = append(all, parseIndexEntry(v))
		}
		return nil
	})
	for _, x := range all {
		if err == nil {
			err = e.store.changeCatalog(func(c *catalog) error { return c.discardUnfinished(x.name, e.spaceOfUnfinished(&x), x.id, x.root) })
		}
	}
	return err
}

// indexesRoot returns the root of SYS_INDEXES, or page.None if the dictionary cannot be read.
func (e *Engine) indexesRoot() uint32 {
	head, err := e.system.Get(dictionaryPage)
	if err != nil {
		return page.None
	}
	defer head.Release()
	return page.ParseDictionary(head.Data).Indexes
}

// spaceOfUnfinished returns the tablespace of a recorded build, or nil if its pages are gone with their table.
func (e *Engine) spaceOfUnfinished(x *indexEntry) *tablespace.Space {
	if x.space == 0 && x.name == unfinishedIndex {
		return e.system
	}
	for path, entry := range e.tables {
		if entry.space != x.space || x.name == unfinishedLoad && !entry.hasIndex(x.id) {
			continue
		}
		if s, err := e.spaceOf(path, entry); err == nil && s.ID == x.space {
			return s
		}
	}
	return nil
}

// spaceOf returns the tablespace of a table. In a writable engine the tablespace stays open until the table is dropped.
func (e *Engine) spaceOf(path string, entry *tableEntry) (*tablespace.Space, error) {
	if entry.space == 0 {
		return e.system, nil
	}
	s, err := e.acquire(path + ".ibd")
	if err == nil {
		err = e.release(path + ".ibd")
	}
	return s, err
}
