package innodb

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/extsort"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// A wordLoad is the part of a Load that builds the FULLTEXT indexes.
type wordLoad struct {
	table   *tableState
	sorters []*extsort.Sorter // the entries of each index
	rows    uint64
}

func (l *wordLoad) begin(ts *tableState) {
	l.table = ts
	for _, w := range ts.wordIndexes {
		l.sorters = append(l.sorters, ts.engine.newSorter(w.table, w.clustered, sortBytes/len(ts.wordIndexes)))
	}
}

func (l *wordLoad) close() {
	for _, s := range l.sorters {
		s.Close()
	}
}

func (l *wordLoad) addRow(values, key [][]byte) error {
	l.rows++
	for i, w := range l.table.wordIndexes {
		d := w.documentOf(l.table.openTable, values, key)
		entry := [][]byte{rowIDColumn: d.id}
		for _, entry[wordColumn] = range w.splitter.Spellings(d.texts) {
			if err := l.sorters[i].Add(entry); err != nil {
				return err
			}
		}
	}
	return nil
}

// build writes all pages of an index except the root.
func (l *wordLoad) build(index int, trx, rollPointer []byte, o *disk.TransactionOptions) (*treeBuilder, error) {
	w := l.table.wordIndexes[index]
	b, fields := newTreeBuilder(w.openTable, w.clustered), [][]byte{nil, nil, trx, rollPointer}
	err := keyedIndex{w.clustered, w.table, 0}.eachSorted(l.sorters[index], o, func(entry [][]byte, duplicate bool) error {
		if copy(fields, entry); duplicate { // another spelling of the word
			return nil
		}
		return b.add(fields)
	})
	if err == nil {
		err = b.finish()
	}
	return b, err
}

// writeCounts stores the number of rows in each root.
func (l *wordLoad) writeCounts(m *mtr) error {
	for _, w := range l.table.wordIndexes {
		root, err := m.modifyRoot(w.openTable)
		if err != nil {
			return err
		}
		page.SetRootCounter(root, l.rows)
	}
	return nil
}
