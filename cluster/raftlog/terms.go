package raftlog

import "sort"

// A Position identifies an entry.
type Position struct{ Index, Term uint64 }

// terms lists the first entry of each term. The first element is the position before the log's first entry.
type terms []Position

// find returns the element that covers `index`. The index must not precede the first element.
func (t terms) find(index uint64) int {
	return sort.Search(len(t), func(i int) bool { return t[i].Index > index }) - 1
}

// add records an entry that replaces all entries from its index on.
func (t terms) add(index, term uint64) terms {
	if t[len(t)-1].Index >= index {
		t = t[:t.find(index-1)+1]
	}
	if t[len(t)-1].Term != term {
		t = append(t, Position{index, term})
	}
	return t
}

// The method `from` drops the terms that end before the given index.
func (t terms) from(index uint64) terms {
	t = t[t.find(index):]
	t[0].Index = index
	return t
}
