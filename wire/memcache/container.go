package memcache

import "github.com/pandabeardb/panda/slab"

// Redis clients store containers in the same keyspace: hashes, lists, sets and streams. Memcache commands treat a
// container as a key without a value:
//
//	get, gat, mg                     a miss (lookUp)
//	set                              replaces it
//	add, replace, append, prepend    NOT_STORED
//	cas                              EXISTS
//	incr, decr, ma                   not a number (delta.compute)
//	delete, touch, md                work as usual

// isContainer reports whether an item, which may be nil, is a container.
func isContainer(it slab.Item) bool { return !it.IsNil() && it.IsObject() }

// refuseContainer returns the outcome when a store command other than set finds a container.
func (w *worker) refuseContainer(st *store, it slab.Item) outcome {
	if st.mode == modeCAS {
		w.countItem(it, casBadValue)
		return exists
	}
	return notStored
}
