package mvcc

import (
	"cmp"
	"math/rand/v2"
)

// A lockNode is a node of an interval tree of range locks. The tree is a treap, ordered by the locks' lower bounds. It only
// excludes locks from a search: RangeLock.covers decides on the others. A nil node is an empty tree.
type lockNode struct {
	listedLock
	end         *rangeEnd // the lock covers no later key of the partition
	left, right *lockNode
	priority    uint32

	// These fields summarize the subtree.
	anyExclusive bool
	lastEnd      *rangeEnd
	soleHolder   *Trx // nil: there are several
	oldest       uint64
}

var unboundedEnd = &rangeEnd{}

func newLockNode(l listedLock, end *rangeEnd) *lockNode {
	return (&lockNode{listedLock: l, end: end, priority: rand.Uint32()}).summarize()
}

// sortsBefore orders nodes by lower bound, and then by age. A bound sorts before the longer ones that begin with it.
func (n *lockNode) sortsBefore(other *lockNode) bool {
	a, b, order := n.lock.lowerBound(), other.lock.lowerBound(), 0
	if a != nil && b != nil {
		order = n.lock.index.compare(a, b)
	}
	return cmp.Or(order, cmp.Compare(len(a), len(b)), cmp.Compare(n.number, other.number)) < 0
}

// summarize computes the node's summary from those of its children, and returns the node.
func (n *lockNode) summarize() *lockNode {
	n.anyExclusive, n.lastEnd, n.soleHolder, n.oldest = n.lock.exclusive, n.end, n.lock.holder, n.number
	for _, child := range [...]*lockNode{n.left, n.right} {
		if child == nil {
			continue
		}
		n.anyExclusive, n.oldest = n.anyExclusive || child.anyExclusive, min(n.oldest, child.oldest)
		if child.soleHolder != n.soleHolder {
			n.soleHolder = nil
		}
		if a, b := child.lastEnd.key, n.lastEnd.key; b != nil && (a == nil || n.lock.index.endsLater(a, false, b, false)) {
			n.lastEnd = child.lastEnd
		}
	}
	return n
}

// insert adds a node without children, and returns the new root.
func (n *lockNode) insert(added *lockNode) *lockNode {
	switch {
	case n == nil || added.priority > n.priority:
		added.left, added.right = n.split(added)
		return added.summarize()
	case added.sortsBefore(n):
		n.left = n.left.insert(added)
	default:
		n.right = n.right.insert(added)
	}
	return n.summarize()
}

// split divides the tree into the nodes before and after a node that it does not have.
func (n *lockNode) split(at *lockNode) (before, after *lockNode) {
	if n == nil {
		return nil, nil
	}
	if n.sortsBefore(at) {
		n.right, after = n.right.split(at)
		return n.summarize(), after
	}
	before, n.left = n.left.split(at)
	return before, n.summarize()
}

// remove removes a node that the tree has, and returns the new root.
func (n *lockNode) remove(removed *lockNode) *lockNode {
	switch {
	case n == removed:
		return n.left.join(n.right)
	case removed.sortsBefore(n):
		n.left = n.left.remove(removed)
	default:
		n.right = n.right.remove(removed)
	}
	return n.summarize()
}

// join appends a tree of later nodes, and returns the new root.
func (n *lockNode) join(after *lockNode) *lockNode {
	switch {
	case n == nil || after == nil:
		return cmp.Or(n, after)
	case n.priority > after.priority:
		n.right = n.right.join(after)
		return n.summarize()
	}
	after.left = n.join(after.left)
	return after.summarize()
}

// search visits the locks that match a query. It stops when the callback returns false.
func (n *lockNode) search(q *lockQuery, each func(listedLock) bool) (more bool) {
	if n == nil || n.oldest >= q.before || q.exclusiveOnly && !n.anyExclusive || n.soleHolder != nil && !q.matchesHolder(n.soleHolder) {
		return true
	}
	x := n.lock.index
	if last := n.lastEnd.key; last != nil && x.compare(q.key, last) > 0 {
		return true
	}
	if !n.left.search(q, each) {
		return false
	}
	if from := n.lock.lowerBound(); from != nil && x.compare(q.key, from) < 0 {
		return true
	}
	return (!q.matches(n.listedLock) || each(n.listedLock)) && n.right.search(q, each)
}
