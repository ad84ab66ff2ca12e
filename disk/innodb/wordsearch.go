package innodb

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/extsort"
	"github.com/pandabeardb/panda/disk/words"
)

// searchSortBytes is the memory for the row IDs of a search. More go to a temporary file.
const searchSortBytes = 4 << 20

// eachEntry calls `do` with the row ID of each entry for a word that the transaction sees.
func (t *Transaction) eachEntry(w *wordIndex, word disk.Word, do func(id []byte) error) error {
	s := &disk.Scan{Index: -1, Low: [][]byte{word.Text}, High: [][]byte{word.Text}}
	var prefix *words.Prefix
	if word.Prefix {
		if prefix, s.High = w.splitter.NewPrefix(word.Text), nil; prefix.High != nil {
			s.High = [][]byte{prefix.High}
		}
	}
	return t.eachVisibleRow(w.openTable, s, func(entry *disk.Row) error {
		if prefix != nil && !prefix.IsRange() && !prefix.Matches(entry.Values[wordColumn]) {
			return nil
		}
		return do(entry.Values[rowIDColumn])
	})
}

// eachVisibleRow calls `do` with each row of a consistent read.
func (t *Transaction) eachVisibleRow(r *openTable, s *disk.Scan, do func(*disk.Row) error) error {
	c, err := t.Scan(r, s, disk.LockNone)
	if err != nil {
		return err
	}
	defer c.Close()
	for n := 0; ; n++ {
		row, err := c.Next()
		if err == nil && n%killCheckTuples == 0 {
			err = checkKilled(&t.Options)
		}
		if err != nil || row == nil {
			return err
		}
		if err = do(row); err != nil {
			return err
		}
	}
}

// withReader calls `read` with a new read-only transaction. `killed` may be nil.
func (e *Engine) withReader(level disk.Isolation, killed func() <-chan struct{}, read func(*Transaction) error) error {
	t, err := e.Begin(disk.TransactionOptions{Isolation: level, ReadOnly: true, Killed: killed})
	if err != nil {
		return err
	}
	defer t.Rollback()
	return read(t)
}

var _ disk.WordIndexer = (*openTable)(nil)

// CountWords implements disk.WordIndexer.
func (r *openTable) CountWords(s *disk.WordSearch, killed <-chan struct{}) (rows int64, entries []int64, err error) {
	w, err := r.sharedWordIndex(s.Index)
	if err != nil {
		return 0, nil, err
	}
	counted, err := w.rootCounter(nil)
	if err != nil {
		return 0, nil, err
	}
	entries = make([]int64, len(s.Words))
	err = r.engine.withReader(disk.RepeatableRead, func() <-chan struct{} { return killed }, func(t *Transaction) (err error) {
		for i := 0; i < len(entries) && err == nil; i++ {
			err = t.eachEntry(w, s.Words[i], func([]byte) error {
				entries[i]++
				return nil
			})
		}
		return err
	})
	return int64(counted), entries, err
}

// A wordScan reads the rows of a disk.WordSearch. It collects their IDs first, so it does not find the statement's own changes.
type wordScan struct {
	t      *Transaction
	table  *tableState
	lookup disk.Scan
	lock   disk.LockMode
	ids    *extsort.Sorter
	lastID []byte
	rows   disk.Cursor
}

// search is Scan for a disk.WordSearch. As in MySQL, a locking search does not keep other transactions from adding matches.
func (t *Transaction) search(r *openTable, s *disk.Scan, lock disk.LockMode) (_ disk.Cursor, err error) {
	w, err := r.sharedWordIndex(s.Search.Index)
	if err != nil {
		return nil, err
	}
	c := &wordScan{t: t, table: t.engine.stateOf(r), lock: min(lock, disk.LockExclusive),
		lookup: disk.Scan{Index: -1, Columns: slices.Clone(s.Columns), WithIDs: s.WithIDs, Wait: s.Wait}}
	for _, f := range r.clustered.fields[:r.clustered.keyFieldCount] {
		if s.Columns != nil && f.column >= 0 {
			c.lookup.Columns[f.column] = true // for hasLastID
		}
	}
	if c.rows, err = t.Scan(r, &c.lookup, c.lock); err != nil {
		return nil, err
	}
	o := extsort.Options{Memory: searchSortBytes, CreateFile: t.engine.createSortFile}
	o.Order = append(o.Order, bytes.Compare)
	c.ids = extsort.New(o)
	collect := func(reader *Transaction) (err error) {
		for i := 0; i < len(s.Search.Words) && err == nil; i++ {
			err = reader.eachEntry(w, s.Search.Words[i], func(id []byte) error { return c.ids.Add([][]byte{id}) })
		}
		return err
	}
	if lock == disk.LockNone {
		err = collect(t)
	} else {
		err = t.engine.withReader(disk.ReadCommitted, t.Options.Killed, collect)
	}
	// A locking read must find the rows to wait for. And a row that the transaction has changed may have words that are
	// newer than its snapshot.
	if err == nil && (lock != disk.LockNone || t.Changes() > 0) {
		err = t.engine.withReader(disk.ReadUncommitted, t.Options.Killed, collect)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Next returns the next row.
func (c *wordScan) Next() (*disk.Row, error) {
	for {
		id, err := c.ids.Next()
		if id == nil || err != nil {
			return nil, err
		}
		if bytes.Equal(id[0], c.lastID) {
			continue
		}
		c.lastID = append(c.lastID[:0], id[0]...)
		if err = c.seek(c.lastID); err != nil {
			return nil, err
		}
		if row, err := c.rows.Next(); err != nil || row != nil && c.hasLastID(row) {
			return row, err
		}
	}
}

// hasLastID is false for a row that was found under the old spelling of its key. The new spelling finds it again.
func (c *wordScan) hasLastID(row *disk.Row) bool {
	if !c.table.hasCollatedKey {
		return true
	}
	return bytes.Equal(c.table.documentID(row.Values, c.lookup.Low), c.lastID)
}

// seek positions the cursor `rows` before one row.
func (c *wordScan) seek(id []byte) error {
	key, err := c.table.parseRowID(id)
	if err != nil {
		return err
	}
	if c.lookup.Low, c.lookup.High = key, key; c.lock == disk.LockNone {
		_, err = c.rows.(disk.Seeker).Seek(key, key)
		return err
	}
	c.rows.Close()
	rows, err := c.t.Scan(c.table.openTable, &c.lookup, c.lock)
	if err == nil {
		c.rows = rows
	}
	return err
}

// UnlockRow implements disk.RowUnlocker.
func (c *wordScan) UnlockRow() { c.rows.(disk.RowUnlocker).UnlockRow() }

// RereadLocked is never needed, because no row comes from a semi-consistent read.
func (c *wordScan) RereadLocked() {}

func (c *wordScan) Bytes() int64 { return 0 }

func (c *wordScan) Close() {
	c.rows.Close()
	c.ids.Close()
}
