package innodb

import (
	"fmt"

	"github.com/pandabeardb/panda/disk"
)

// CheckWords implements disk.WordIndexer. Other transactions may change the table meanwhile.
func (r *openTable) CheckWords() error {
	for _, own := range r.wordIndexes {
		w, err := r.sharedWordIndex(r.table.Index(own.definition.Name))
		if err == nil {
			err = r.engine.withReader(disk.RepeatableRead, nil, func(t *Transaction) error { return t.checkWords(r, w) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkWords looks up each word of each row, and then makes sure that the index has no other entries.
func (t *Transaction) checkWords(r *openTable, w *wordIndex) error {
	var wanted, found, entries int64
	count := func(n *int64, key ...[]byte) error {
		return t.eachVisibleRow(w.openTable, &disk.Scan{Index: -1, Low: key, High: key}, func(*disk.Row) error {
			*n++
			return nil
		})
	}
	err := t.eachRowWithKey(r, func(values, key [][]byte) error {
		d := w.documentOf(r, values, key)
		for _, word := range w.splitter.Distinct(d.texts) {
			wanted++
			if err := count(&found, word, d.id); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		err = count(&entries)
	}
	if err == nil && (found != wanted || entries != wanted) {
		err = fmt.Errorf("%s: index %s: %w: %d entries are missing, and %d belong to no row", r.table, w.definition.Name, ErrCorruptIndex, wanted-found, entries-found)
	}
	return err
}

// eachRowWithKey calls `do` with each visible row and its clustered key. It also works in a read-only engine.
func (t *Transaction) eachRowWithKey(r *openTable, do func(values, key [][]byte) error) error {
	if t.store != nil {
		return t.eachVisibleRow(r, &disk.Scan{Index: -1, WithIDs: true}, func(row *disk.Row) error {
			key, err := t.engine.stateOf(r).parseRowID(row.ID)
			if err != nil {
				return err
			}
			return do(row.Values, key)
		})
	}
	failed, values := r.canWrite(), make([][]byte, len(r.table.Columns)) // canWrite determines the record format
	err := r.eachRecord(r.clustered, func(fields [][]byte) {
		for i, f := range r.clustered.fields {
			if f.column >= 0 && f.prefix == 0 {
				values[f.column] = fields[i]
			}
		}
		if failed == nil {
			failed = do(values, fields)
		}
	})
	if err != nil {
		return err
	}
	return failed
}
