package memory

import "github.com/google/btree"

// A Tree is an ordered set, implemented as a B-tree. Clone makes a copy-on-write snapshot in constant time.
type Tree[T any] = btree.BTreeG[T]

const degree = 32 // of each B-tree

// NewTree returns an empty Tree.
func NewTree[T any](less func(a, b T) bool) *Tree[T] { return btree.NewG(degree, less) }

// A TreeRef points to a Tree. A struct with a TreeRef does not name the B-tree's types, so the packages that use the
// struct do not compile the B-tree again; see package syncmap. The zero value points to nothing.
type TreeRef[T any] struct{ tree any }

// NewTreeRef returns a reference to an empty Tree.
func NewTreeRef[T any](less func(a, b T) bool) TreeRef[T] { return TreeRef[T]{NewTree(less)} }

// IsNil reports whether the reference points to nothing.
func (r TreeRef[T]) IsNil() bool { return r.tree == nil }

// Deref returns the Tree. As a method, it would name the B-tree's types.
func Deref[T any](r TreeRef[T]) *Tree[T] { return r.tree.(*Tree[T]) }
