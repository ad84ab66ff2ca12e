package mvcc

import (
	"cmp"
	"math"
	"slices"
)

// A rangeLockSet holds the range locks that may overlap a partition. New locks are in a short list, and the others in an
// interval tree. A lock must return to the list before its holder changes, or its upper bound within the partition.
type rangeLockSet struct {
	recent     []listedLock
	tree       *lockNode
	nodes      map[*RangeLock]*lockNode // of the tree
	added      uint64
	soleHolder *Trx // the holder of all locks; nil: there may be several
}

// A listedLock is a lock with its position in the order in which the partition got its locks. Conflicts are reported in that
// order, which decides the victim of a deadlock.
type listedLock struct {
	lock   *RangeLock
	number uint64
}

// recentLocksMax is the length at which the list moves to the tree. Short transactions stay below it, and allocate no node.
const recentLocksMax = 64

func (set *rangeLockSet) count() int { return len(set.recent) + len(set.nodes) }

func (p *partition) addRangeLock(s *RangeLock) {
	set := &p.rangeLocks
	if set.count() == 0 {
		set.soleHolder = s.holder
	} else if set.soleHolder != s.holder {
		set.soleHolder = nil
	}
	if len(set.recent) >= recentLocksMax {
		p.moveLocksToTree()
	}
	set.recent = append(set.recent, listedLock{s, set.added})
	set.added++
}

func (p *partition) moveLocksToTree() {
	set := &p.rangeLocks
	if set.nodes == nil {
		set.nodes = map[*RangeLock]*lockNode{}
	}
	for _, l := range set.recent {
		end := unboundedEnd // a bound in a later partition moves without the latch of this one
		if _, after := l.lock.span(); l.lock.index.ranges()[after-1].partition == p {
			end = l.lock.end.Load()
		}
		n := newLockNode(l, end)
		set.tree, set.nodes[l.lock] = set.tree.insert(n), n
	}
	clear(set.recent)
	set.recent = set.recent[:0]
}

// moveToList takes a lock out of the tree, if it is there.
func (set *rangeLockSet) moveToList(s *RangeLock) {
	if n := set.nodes[s]; n != nil {
		set.tree, set.recent = set.tree.remove(n), append(set.recent, n.listedLock)
		if delete(set.nodes, s); set.tree == nil {
			set.nodes = nil // a map never shrinks
		}
	}
}

func (set *rangeLockSet) remove(s *RangeLock) {
	set.moveToList(s)
	at := len(set.recent) - 1 // the newest locks are at the end
	for set.recent[at].lock != s {
		at--
	}
	if set.recent = slices.Delete(set.recent, at, at+1); set.count() == 0 {
		set.soleHolder = nil // the pointer would keep the transaction's session in memory
	}
}

func (set *rangeLockSet) contains(s *RangeLock) bool {
	return set.nodes[s] != nil || slices.ContainsFunc(set.recent, func(l listedLock) bool { return l.lock == s })
}

// all returns a copy of the locks, oldest first.
func (set *rangeLockSet) all() []listedLock {
	locks := slices.Clone(set.recent)
	for _, n := range set.nodes {
		locks = append(locks, n.listedLock)
	}
	slices.SortFunc(locks, compareAges)
	return locks
}

func compareAges(a, b listedLock) int { return cmp.Compare(a.number, b.number) }

// A lockQuery selects range locks that cover a key.
type lockQuery struct {
	key           [][]byte
	trx           *Trx
	own           bool // the locks of trx, instead of those of all other transactions
	exclusiveOnly bool
	gapsOnly      bool
	before        uint64 // only locks with lower numbers; set by the search
}

func (q *lockQuery) matchesHolder(holder *Trx) bool { return (holder == q.trx) == q.own }

func (q *lockQuery) matches(l listedLock) bool {
	s := l.lock
	return q.matchesHolder(s.holder) && l.number < q.before && (s.exclusive || !q.exclusiveOnly) && !(s.rowsOnly && q.gapsOnly) && s.covers(q.key)
}

// search visits the matching locks in any order. It stops when the callback returns false. The callback may lower q.before.
func (set *rangeLockSet) search(q *lockQuery, each func(listedLock) bool) (more bool) {
	if set.soleHolder != nil && !q.matchesHolder(set.soleHolder) {
		return true
	}
	q.before = math.MaxUint64
	for _, l := range set.recent {
		if q.matches(l) && !each(l) {
			return false
		}
	}
	return set.tree.search(q, each)
}

// hasMatch reports whether any lock matches a query.
func (set *rangeLockSet) hasMatch(q lockQuery) bool {
	return !set.search(&q, func(listedLock) bool { return false })
}

// eachHolder visits the holder of each matching lock, oldest lock first. It stops when the callback returns false. Most
// callers stop at the first, so that one is found without collecting the others.
func (set *rangeLockSet) eachHolder(q lockQuery, each func(*Trx) bool) (more bool) {
	var oldest *RangeLock
	set.search(&q, func(l listedLock) bool {
		oldest, q.before = l.lock, l.number
		return true
	})
	if oldest == nil || !each(oldest.holder) {
		return oldest == nil
	}
	var others []listedLock
	set.search(&q, func(l listedLock) bool {
		if l.lock != oldest {
			others = append(others, l)
		}
		return true
	})
	slices.SortFunc(others, compareAges)
	return !slices.ContainsFunc(others, func(l listedLock) bool { return !each(l.lock.holder) })
}
