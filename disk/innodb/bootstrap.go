package innodb

import (
	"errors"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/redo"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

const (
	systemName  = "ibdata1"
	systemPages = 640 // 10 MB, MySQL's default
	unfinished  = ".new"
)

// A LogSize is the size of a new redo log.
type LogSize = redo.Size

// Bootstrap creates the system tablespace and the redo log in a directory that has neither, as MySQL does.
func Bootstrap(folder dio.FS, log LogSize) error {
	if names, err := SystemFiles(folder); err != nil || len(names) > 0 {
		return err
	}
	if err := redo.Create(folder, log, page.FirstLSN); err != nil {
		return err
	}
	name := systemName + unfinished
	f, err := folder.Open(name, dio.Create)
	if err != nil {
		return err
	}
	if err = f.Truncate(0); err == nil {
		err = f.Allocate(0, systemPages*page.Size)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	s, err := tablespace.Open(buffer.New(0), folder, []string{name}, 0, false)
	if err != nil {
		return err
	}
	m := &mtr{store: &store{engine: &Engine{system: s}}, Writer: tablespace.NewWriter()}
	m.DiffPagesMax = buffer.PagesMin / 8
	if err = m.createSystemSpace(s); err == nil {
		err = writeNew(s, m.Copies)
	}
	m.Drop()
	if err = errors.Join(err, s.Close()); err != nil {
		return err
	}
	if err = folder.Rename(name, systemName); err == nil {
		err = folder.SyncFolder(".")
	}
	return err
}

// writeNew writes pages directly to a file that is not yet in use.
func writeNew(s *tablespace.Space, drafts map[tablespace.PageID]*tablespace.PageCopy) error {
	p := dio.Aligned(page.Size)
	for at, d := range drafts {
		copy(p, d.Data)
		if at.No == 0 {
			page.SetFlushLSN(p, page.FirstLSN)
		}
		page.Stamp(p, page.FirstLSN)
		if err := s.Files.Write(at.No, p); err != nil {
			return err
		}
	}
	return s.Files.Sync()
}

// createSystemSpace builds the pages of a new system tablespace. Their numbers follow from the order of allocation.
func (m *mtr) createSystemSpace(s *tablespace.Space) error {
	if err := m.NewSpace(s, systemPages, 0); err != nil {
		return err
	}
	a := tablespace.Allocator{W: m.Writer, Space: s}
	first := func() (page.Segment, *tablespace.PageCopy, uint32) {
		segment := a.CreateSegment()
		no, _ := a.AllocPage(segment)
		return segment, m.InitPage(s, no, page.TypeSystem), no
	}
	changes, head, _ := first()
	root, _ := a.AllocPage(changes)
	page.NewChangeBuffer(head.Data, m.InitPage(s, root, page.TypeIndex).Data, changes)
	trxSegment, trx, trxPage := first()
	page.InitHeader(trx.Data, 0, trxPage, page.TypeTrxSystem)
	segment, rollback, no := first()
	page.NewRollback(rollback.Data, segment)
	page.NewTransactions(trx.Data, trxSegment, no)
	segment, dictionary, no := first()
	d := page.Dictionary{RowID: page.FirstID, TableID: page.FirstID, IndexID: page.FirstID}
	for _, t := range []struct {
		id   uint64
		root *uint32
	}{{1, &d.Tables}, {5, &d.TableIDs}, {2, &d.Columns}, {3, &d.Indexes}, {4, &d.Fields}} {
		*t.root, _ = a.CreateTree(t.id, false)
	}
	page.NewDictionary(dictionary.Data, segment, d)
	m.createDoublewrite(&a, trx.Data)
	if a.Err() == nil && (root != changeBufferRoot || trxPage != tablespace.TrxSystemPage || no != dictionaryPage) {
		return errBootstrapLayout
	}
	if a.Err() != nil {
		return a.Err()
	}
	return m.createForeignTables(s)
}

// createDoublewrite allocates the doublewrite buffer: two extents of a segment, after its fragment pages.
func (m *mtr) createDoublewrite(a *tablespace.Allocator, trx []byte) {
	segment := a.CreateSegment()
	for range page.InodeFragSlots {
		a.AllocPage(segment)
	}
	first, _ := a.AllocPage(segment)
	for range page.DoublewritePages - 1 {
		a.AllocPage(segment)
	}
	second, _ := a.AllocPage(segment)
	for range page.DoublewritePages - 1 {
		a.AllocPage(segment)
	}
	page.SetDoublewrite(trx, segment, first, second)
}

// createForeignTables creates SYS_FOREIGN and SYS_FOREIGN_COLS, which are stored like user tables.
func (m *mtr) createForeignTables(s *tablespace.Space) error {
	c, err := m.catalog()
	if err != nil {
		return err
	}
	for _, t := range foreignTables {
		c.TableID++
		entry := &tableEntry{id: c.TableID}
		if err = c.addForeignTable(&t, entry, s); err != nil {
			return err
		}
	}
	return c.saveHeader()
}

const sysTypeText, sysTypeInt = "text", "whole"

var foreignTables = []foreignTable{
	{systemForeign.name, [][2]string{{"ID", sysTypeText}, {"FOR_NAME", sysTypeText}, {"REF_NAME", sysTypeText}, {"N_COLS", sysTypeInt}},
		[]foreignIndex{{"ID_IND", indexClustered | indexUnique, []string{"ID"}}, {"FOR_IND", 0, []string{"FOR_NAME"}}, {"REF_IND", 0, []string{"REF_NAME"}}}},
	{systemForeignColumns.name, [][2]string{{"ID", sysTypeText}, {"POS", sysTypeInt}, {"FOR_COL_NAME", sysTypeText}, {"REF_COL_NAME", sysTypeText}},
		[]foreignIndex{{"ID_IND", indexClustered | indexUnique, []string{"ID", "POS"}}}},
}

func (c *catalog) addForeignTable(t *foreignTable, entry *tableEntry, s *tablespace.Space) error {
	err := c.addName(t.name, entry, len(t.columns))
	for i, column := range t.columns {
		kind, precise, length := uint64(KindVarChar), uint64(4), uint64(0) // DATA_ENGLISH
		if column[1] == sysTypeInt {
			kind, precise, length = KindInt, 0, 4
		}
		if err == nil {
			err = c.insert(systemColumns, c.Columns, encodeUint(entry.id, 8), encodeUint(uint64(i), 4), []byte(column[0]), encodeUint(kind, 4), encodeUint(precise, 4), encodeUint(length, 4), encodeUint(0, 4))
		}
	}
	for _, x := range t.indexes {
		var fields [][2][]byte
		for i, name := range x.columns {
			fields = append(fields, [2][]byte{encodeUint(uint64(i), 4), []byte(name)})
		}
		if err == nil {
			err = c.addIndex(entry, s, x.name, x.kind, fields)
		}
	}
	return err
}

type foreignTable struct {
	name    string
	columns [][2]string
	indexes []foreignIndex
}

type foreignIndex struct {
	name    string
	kind    uint32
	columns []string
}

var errBootstrapLayout = errors.New("BUG: innodb: a new system tablespace has an unexpected page layout")
