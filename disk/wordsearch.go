package disk

import "slices"

// Fulltext reports whether the index is a FULLTEXT index.
func (x *Index) Fulltext() bool { return x.Flags&IndexFulltext != 0 }

// HasFulltext reports whether the table has a FULLTEXT index.
func (t *Table) HasFulltext() bool {
	return slices.ContainsFunc(t.Indexes, func(x Index) bool { return x.Fulltext() })
}

// WordRules say which words a FULLTEXT index has. An index keeps the rules that it was created with.
type WordRules struct {
	LengthMin, LengthMax uint8 // in characters
	NgramLength          uint8
	SkipsStopwords       bool
}

// DefaultWordRules are MySQL's defaults. They also stand in for zero WordRules.
var DefaultWordRules = WordRules{LengthMin: 3, LengthMax: 84, NgramLength: 2, SkipsStopwords: true}

// A Word is a search term for a FULLTEXT index, in the collation of the indexed columns.
type Word struct {
	Text   []byte
	Prefix bool // it stands for all words that begin with Text
}

// A WordSearch selects the rows that a FULLTEXT index lists under any of some words. A transaction that has
// changed rows, or that locks them, may get other rows as well.
type WordSearch struct {
	Index int
	Words []Word
}

// A WordIndexer is an OpenTable that stores its FULLTEXT indexes and supports Scan.Search.
type WordIndexer interface {
	// CountWords returns the number of rows in the table, and the number of committed index entries for each word.
	CountWords(s *WordSearch, killed <-chan struct{}) (rows int64, entries []int64, err error)
	// CheckWords returns an error unless the FULLTEXT indexes match the rows.
	CheckWords() error
}
