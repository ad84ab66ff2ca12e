package datadir

import (
	"errors"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// A compositeTable stores its rows in other tables: it is a partitioned table or a MERGE table. Without parts it
// represents a table that has no data files.
type compositeTable struct {
	table     *disk.Table
	parts     []disk.OpenTable
	options   string                                      // of a MERGE table
	mergeList *frm.Union                                  // nil unless it is a MERGE table
	openErr   error                                       // the reason why it cannot be used
	route     func(values [][]byte) (part int, err error) // nil if rows cannot be inserted
	sharedAutoIncrement
}

// Route sets the function that finds a row's partition.
func (s *compositeTable) Route(place func(values [][]byte) (part int, err error)) { s.route = place }

// Parts returns the tables that store the rows.
func (s *compositeTable) Parts() []disk.OpenTable { return s.parts }

// A sharedAutoIncrement is the AUTO_INCREMENT counter of all parts together.
type sharedAutoIncrement struct {
	mu    sync.Mutex
	last  uint64
	known bool
}

// Reserve reserves AUTO_INCREMENT values that no part has used.
func (s *compositeTable) Reserve(n int, offset, step uint64) (first uint64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.known {
		for _, p := range s.parts {
			d, ok := p.(disk.Describer)
			if !ok {
				continue
			}
			details, err := d.Details()
			if err != nil {
				return 0, err
			}
			s.last = max(s.last, max(details.AutoIncrement, 1)-1)
		}
		s.known = true
	}
	first = disk.NextAutoIncrement(s.last, offset, step)
	s.last = first + uint64(n-1)*step
	s.advanceParts(s.last)
	return first, nil
}

// ReserveWithin implements disk.GroupAutoIncrementer: a key group continues after its highest value in any part.
func (s *compositeTable) ReserveWithin(row [][]byte, offset, step uint64) (next uint64, ok bool, err error) {
	for _, p := range s.parts {
		g, grouped := p.(disk.GroupAutoIncrementer)
		if !grouped {
			return 0, false, nil
		}
		n, grouped, err := g.ReserveWithin(row, offset, step)
		if !grouped || err != nil {
			return 0, false, err
		}
		next, ok = max(next, n), true
	}
	return next, ok, nil
}

// AdvancePast raises the counter to a value that a row supplied.
func (s *compositeTable) AdvancePast(number uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = max(s.last, number)
	s.advanceParts(number)
}

// advanceParts raises the counter of each part, because MySQL derives the table's counter from theirs.
func (s *compositeTable) advanceParts(number uint64) {
	for _, p := range s.parts {
		if c, ok := p.(disk.AutoIncrementer); ok {
			c.AdvancePast(number)
		}
	}
}

func (s *compositeTable) Table() *disk.Table { return s.table }

// Form returns the storage format of the parts, which share one engine.
func (s *compositeTable) Form() disk.Form {
	if len(s.parts) == 0 {
		return disk.FormRow
	}
	return s.parts[0].Form()
}

func (s *compositeTable) Count() (total int64) {
	for _, p := range s.parts {
		n := p.Count()
		if n < 0 {
			return -1
		}
		total += n
	}
	return total
}

// Estimate returns the approximate row count, for parts without an exact one.
func (s *compositeTable) Estimate() (total int64) {
	for _, p := range s.parts {
		if e, ok := p.(disk.RowEstimator); ok {
			total += e.Estimate()
		} else {
			total += max(p.Count(), 0)
		}
	}
	return total
}

func (s *compositeTable) Bytes() (total int64) {
	for _, p := range s.parts {
		total += p.Bytes()
	}
	return total
}

// IndexBytes sums over the partitions. A MERGE table has no index of its own.
func (s *compositeTable) IndexBytes() (total int64) {
	if s.mergeList != nil {
		return 0
	}
	for _, p := range s.parts {
		total += disk.IndexBytesOf(p)
	}
	return total
}

func (s *compositeTable) Close() (err error) {
	for _, p := range s.parts {
		err = errors.Join(err, p.Close())
	}
	return err
}

// Details returns those of the first part, with the highest AUTO_INCREMENT value of all parts.
func (s *compositeTable) Details() (*disk.Details, error) {
	all := &disk.Details{Options: s.options}
	if s.mergeList != nil {
		all.Union, all.InsertInto = s.mergeList.Tables, s.mergeList.Insert
	}
	for i, p := range s.parts {
		describer, ok := p.(disk.Describer)
		if !ok {
			continue
		}
		d, err := describer.Details()
		if err != nil {
			return nil, err
		}
		if i == 0 {
			all.KeyBlocks = d.KeyBlocks
		}
		if s.mergeList == nil { // a MERGE table has no number of its own
			all.AutoIncrement = max(all.AutoIncrement, d.AutoIncrement)
		}
	}
	return all, nil
}

// AppendsAtEnd reports whether every part stores new rows after its existing ones.
func (s *compositeTable) AppendsAtEnd() bool {
	return !slices.ContainsFunc(s.parts, func(p disk.OpenTable) bool {
		g, ok := p.(disk.ConcurrentInserter)
		return !ok || !g.AppendsAtEnd()
	})
}

// CurrentRows returns a table that has only the rows that exist now.
func (s *compositeTable) CurrentRows() disk.OpenTable {
	now := &compositeTable{table: s.table, options: s.options, mergeList: s.mergeList, openErr: s.openErr, route: s.route}
	for _, p := range s.parts {
		now.parts = append(now.parts, p.(disk.ConcurrentInserter).CurrentRows())
	}
	return now
}

// Scan reads the parts in turn, or merges them when an index orders the rows.
func (s *compositeTable) Scan(scan *disk.Scan) (disk.Cursor, error) {
	return s.scanWith(scan, func(r disk.OpenTable, one *disk.Scan) (disk.Cursor, error) { return r.Scan(one) })
}

// scanWith is Scan with the given function to open each part's cursor.
func (s *compositeTable) scanWith(scan *disk.Scan, read scanFunc) (disk.Cursor, error) {
	if s.openErr != nil {
		return nil, s.openErr
	}
	if scan.Index >= 0 {
		return s.newMergeCursor(scan, read)
	}
	return &concatCursor{parts: s.parts, scan: scan, read: read}, nil
}

// A scanFunc opens a cursor on one part.
type scanFunc func(r disk.OpenTable, s *disk.Scan) (disk.Cursor, error)

// A concatCursor reads one part after another.
type concatCursor struct {
	parts []disk.OpenTable
	scan  *disk.Scan
	read  scanFunc
	disk.Cursor
	done int64 // bytes read from the finished parts
}

func (c *concatCursor) Next() (*disk.Row, error) {
	for {
		if c.Cursor == nil {
			if len(c.parts) == 0 {
				return nil, nil
			}
			var err error
			if c.Cursor, err = c.read(c.parts[0], c.scan); err != nil {
				c.Cursor, c.parts = nil, nil
				return nil, err
			}
			c.parts = c.parts[1:]
		}
		row, err := c.Cursor.Next()
		if row != nil || err != nil {
			return row, err
		}
		c.done += c.Cursor.Bytes()
		c.Cursor.Close()
		c.Cursor = nil
	}
}

// UnlockRow and RereadLocked are forwarded to the part that returned the last row.
func (c *concatCursor) UnlockRow() {
	if p, ok := c.Cursor.(disk.RowUnlocker); ok {
		p.UnlockRow()
	}
}

func (c *concatCursor) RereadLocked() {
	if p, ok := c.Cursor.(disk.RowUnlocker); ok {
		p.RereadLocked()
	}
}

func (c *concatCursor) Bytes() int64 {
	if c.Cursor == nil {
		return c.done
	}
	return c.done + c.Cursor.Bytes()
}

func (c *concatCursor) Close() {
	if c.Cursor != nil {
		c.Cursor.Close()
		c.Cursor = nil
	}
	c.parts = nil
}
