package fulltext

import (
	"bytes"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// An Index is an inverted index in memory: it maps each word to the rows that contain it. Rows are identified by
// their position in the table. It is safe for concurrent use.
type Index struct {
	mu        sync.RWMutex
	tokenizer *Tokenizer
	words     memory.TreeRef[*posting] // nil once the memory has run out
	rows      int
	meter     memlimit.Meter
}

// A posting lists the rows that contain a word, in ascending order.
type posting struct {
	word []byte
	rows rowSet
}

const postingBytes, positionBytes = 128, 12 // memory estimates, including the spare capacity of the lists

// NewIndex returns an empty index.
func NewIndex(t *Tokenizer) *Index {
	return &Index{tokenizer: t, words: memory.NewTreeRef(func(a, b *posting) bool { return t.compare(a.word, b.word) < 0 })}
}

// Update adds a row with the given strings, or removes it.
func (x *Index) Update(row int64, texts [][]byte, added bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.rows--; added {
		x.rows += 2
	}
	var sought posting
	for _, text := range texts {
		for len(text) > 0 && !x.words.IsNil() {
			var indexed bool
			if sought.word, text, indexed = x.tokenizer.nextWord(text); indexed {
				x.updateWord(&sought, row, added)
			}
		}
	}
}

func (x *Index) updateWord(sought *posting, row int64, added bool) {
	p, known := memory.Deref(x.words).Get(sought)
	grown := positionBytes
	if !known && !added {
		return
	}
	if !known {
		p, grown = &posting{word: bytes.Clone(sought.word)}, postingBytes+len(sought.word)
		memory.Deref(x.words).ReplaceOrInsert(p)
	}
	if !added {
		if p.rows.remove(row); p.rows.count == 0 {
			memory.Deref(x.words).Delete(p)
		}
	} else if p.rows.add(row) && !x.meter.Add(grown) {
		x.words = memory.TreeRef[*posting]{}
	}
}

// appendRows appends the rows that contain a word. If `prefix` is set, it also appends the rows that contain a longer
// word with that prefix.
func (x *Index) appendRows(rows []int64, word []byte, prefix bool) []int64 {
	memory.Deref(x.words).AscendGreaterOrEqual(&posting{word: word}, func(p *posting) bool {
		matches := x.tokenizer.matches(p.word, word, prefix)
		if matches {
			rows = p.rows.appendTo(rows)
		}
		return matches && prefix
	})
	return rows
}

func sortedSet(rows []int64) []int64 {
	slices.Sort(rows)
	return slices.Compact(rows)
}

// CountIn takes the word statistics from an index, in place of CountRow. It reports whether the index is usable.
func (n *NaturalQuery) CountIn(x *Index) bool {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.words.IsNil() {
		return false
	}
	n.rows = x.rows
	for i := range n.words {
		if p, ok := memory.Deref(x.words).Get(&posting{word: n.words[i].text}); ok {
			n.words[i].rows = p.rows.count
		}
	}
	return true
}

// Candidates returns, in order, the rows that can have a nonzero relevance. ok is false if the index is not usable.
func (n *NaturalQuery) Candidates(x *Index) (rows []int64, ok bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.words.IsNil() {
		return nil, false
	}
	for _, w := range n.words {
		if 2*w.rows < n.rows {
			rows = x.appendRows(rows, w.text, false)
		}
	}
	return sortedSet(rows), true
}

// Candidates returns, in order, the rows that can match. If the query has required words, these are the rows that
// contain all of them; otherwise they are the rows that contain any word. ok is false if the index is not usable.
func (b *BooleanQuery) Candidates(x *Index) (rows []int64, ok bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	if x.words.IsNil() {
		return nil, false
	}
	restricted := false
	for _, t := range b.terms {
		if !b.requires(t) {
			continue
		}
		found := sortedSet(x.appendRows(nil, t.text, t.prefix))
		if restricted {
			found = slices.DeleteFunc(found, func(row int64) bool { _, both := slices.BinarySearch(rows, row); return !both })
		}
		rows, restricted = found, true
	}
	for _, t := range b.terms {
		if !restricted && t.presence != forbidden {
			rows = x.appendRows(rows, t.text, t.prefix)
		}
	}
	return sortedSet(rows), true
}

// The method `requires` reports whether every matching row must contain a term.
func (b *BooleanQuery) requires(t *term) bool {
	g := t.parent
	return t.presence == required && (g == b.root || g.parent == b.root && g.presence == required && g.isPhrase)
}
