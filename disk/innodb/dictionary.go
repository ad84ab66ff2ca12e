package innodb

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// Fixed page numbers in the system tablespace.
const (
	changeBufferRoot = 4
	dictionaryPage   = 7
)

// A tableEntry is a table's entry in InnoDB's data dictionary.
type tableEntry struct {
	id                 uint64
	space              uint32
	flags              uint32
	indexes            []indexEntry
	columns            []storedColumn    // nil: unknown
	pendingForeignKeys []disk.ForeignKey // the foreign keys of an ALTER TABLE copy, kept here until the copy is renamed
	lags               bool              // see disk.Details.Lags
	pendingRenames     disk.Renames      // see disk.Details.RenamedColumns
	autoIncrement      uint64            // the initial value given at creation; not stored in the dictionary
	completeFrom       uint64            // older snapshots cannot read the table; see copyCompleteFrom and refuseOpenSnapshots
}

type indexEntry struct {
	id    uint64
	name  string
	kind  uint32
	space uint32
	root  uint32
}

// dictionary holds the contents of SYS_TABLES, SYS_COLUMNS and SYS_INDEXES.
type dictionary map[string]*tableEntry

func (d dictionary) highestSpaceID() (id uint32) {
	for _, entry := range d {
		id = max(id, entry.space)
	}
	return id
}

// A systemTable is a table of the data dictionary.
type systemTable struct {
	name   string
	unique int // number of key fields
	fields int
}

var (
	systemTables  = systemTable{"SYS_TABLES", 1, 10}
	systemIndexes = systemTable{"SYS_INDEXES", 2, 9}
)

// systemCursor returns a cursor over the raw fields of a dictionary table.
func systemCursor(s *tablespace.Space, t systemTable, root uint32) *cursor {
	x := t.tree(s, root)
	return newCursor(*x, x.columnLayout, t.fields)
}

// readDictionary reads the whole dictionary. Any damage outside SYS_COLUMNS is an error.
func readDictionary(s *tablespace.Space) (dictionary, error) {
	head, err := s.Get(dictionaryPage)
	if err != nil {
		return nil, err
	}
	roots := page.ParseDictionary(head.Data)
	head.Release()
	tables, byID := dictionary{}, map[uint64]*tableEntry{}
	u := func(b []byte) uint64 { return disk.FormIndex.Uint(b) }
	err = scanSystemTable(s, systemTables, roots.Tables, func(v [][]byte) error {
		e := &tableEntry{id: u(v[3]), space: uint32(u(v[9]))}
		if u(v[4])&columnsCompactFlag != 0 { // REDUNDANT tables have the same TYPE value as COMPACT ones
			e.flags = uint32(u(v[5]))
		}
		tables[string(v[0])], byID[e.id] = e, e
		return nil
	})
	if err != nil {
		return nil, err
	}
	readColumns(s, roots.Columns, byID)
	return tables, scanSystemTable(s, systemIndexes, roots.Indexes, func(v [][]byte) error {
		if t := byID[u(v[0])]; t != nil {
			t.indexes = append(t.indexes, parseIndexEntry(v))
		}
		return nil
	})
}

// parseIndexEntry parses a row of SYS_INDEXES.
func parseIndexEntry(v [][]byte) indexEntry {
	u := disk.FormIndex.Uint
	return indexEntry{id: u(v[1]), name: string(v[4]), kind: uint32(u(v[6])), space: uint32(u(v[7])), root: uint32(u(v[8]))}
}

// scanSystemTable calls `do` with every record of a system table.
func scanSystemTable(s *tablespace.Space, t systemTable, root uint32, do func(values [][]byte) error) error {
	c := systemCursor(s, t, root)
	defer c.Close()
	if err := c.begin(); err != nil {
		return err
	}
	for {
		row, err := c.Next()
		if err != nil || row == nil {
			return err
		}
		if err = do(row.Values); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
	}
}
