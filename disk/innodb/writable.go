package innodb

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// errBufferedChanges protects the pages that have buffered changes. MySQL will apply those changes no matter what the
// pages contain by then.
var errBufferedChanges = fmt.Errorf("the change buffer is not empty; stop MySQL with innodb_fast_shutdown=0 to empty it: %w", disk.ErrReadOnly)

// CheckTruncate returns the reason why a table's pages must not be reused, or nil. It reads no index, so that a damaged
// table can be emptied.
func (e *Engine) CheckTruncate(t *disk.Table) error {
	entry := e.dictionaryEntry(t.Path)
	switch {
	case entry == nil:
		return fmt.Errorf("%s: %w", t, ErrNotInDictionary)
	case e.hasIbuf:
		return fmt.Errorf("%s: %w", t, errBufferedChanges)
	}
	s, err := e.spaceOf(t.Path, entry)
	if err == nil && s.ID != entry.space {
		return fmt.Errorf("%s: %w: %w", t, errCopied, disk.ErrReadOnly)
	}
	return err
}

// onceUnlessTransient is like sync.OnceValue, but repeats the check after a transient error.
func onceUnlessTransient(check func() error) func() error {
	var mu sync.Mutex
	var isKnown atomic.Bool
	var result error
	return func() error {
		if isKnown.Load() {
			return result
		}
		mu.Lock()
		defer mu.Unlock()
		if !isKnown.Load() {
			result = check()
			isKnown.Store(!buffer.IsTransient(result))
		}
		return result
	}
}

// checkWritable returns the reason why a table is read-only, or nil.
func (r *openTable) checkWritable() error {
	p, err := r.space.Get(r.clustered.root)
	if err != nil {
		return err
	}
	compact := page.Compact(p.Data)
	p.Release()
	if r.engine.hasIbuf {
		return fmt.Errorf("%s: %w", r.table, errBufferedChanges)
	}
	r.clustered.compact = compact
	for i, x := range r.indexes {
		if x != nil {
			x.compact = compact
		}
		if w := r.wordIndexNamed(r.table.Indexes[i].Name); w != nil {
			if err := w.canWrite(); err != nil {
				return err
			}
		} else if x == nil && r.table.Indexes[i].Flags&disk.IndexSpatial == 0 { // a SPATIAL key has no entries
			return fmt.Errorf("%s: key %s: %w", r.table, r.table.Indexes[i].Name, disk.ErrReadOnly)
		}
		if err := checkOrder(r.table, &r.table.Indexes[i]); err != nil {
			return err
		}
	}
	return nil
}

// checkOrder returns an error unless an index would have its entries in the same order as in MySQL.
func checkOrder(t *disk.Table, x *disk.Index) error {
	for _, p := range x.Parts {
		if c := &t.Columns[p.Column]; c.IsText() && !collation.Proved(c.Collation) {
			return fmt.Errorf("%s: column %s may sort differently than in MySQL: %w", t, c.Name, disk.ErrReadOnly)
		}
	}
	return nil
}
