package object

import "github.com/pandabeardb/panda/slab"

const (
	// embeddedMax is the longest string that Redis keeps beside its key.
	embeddedMax = 44
	// listpackMax is the size of a list's listpack where list-max-listpack-size counts elements.
	listpackMax = 8192
	// Redis's listpack has a head and an end, and each entry about two bytes beside its string.
	listpackOverhead, listpackEntryOverhead = 7, 2
)

// Encoding returns what OBJECT ENCODING says of a key; false: there is none. It does not count as a use.
func (s *Space) Encoding(name []byte) (encoding string, ok bool) {
	l, it := s.look(s.closed(name))
	defer l.Settle()
	switch {
	case it.IsNil():
		return "", false
	case !it.IsObject():
		return stringEncoding(it), true
	}
	c := &container{s: s}
	c.open(typeOf(it), it)
	return c.encoding(), true
}

func stringEncoding(it slab.Item) string {
	if it.ValueLen() > embeddedMax || it.Edited() {
		return "raw"
	}
	if _, ok := ParseInt(it.Value()); ok {
		return "int"
	}
	return "embstr"
}

func (c *container) encoding() string {
	large := c.flags&flagTable != 0
	switch {
	case c.kind == TypeStream:
		return "stream"
	case c.kind == TypeList && !c.isSmallList():
		return "quicklist"
	case c.kind == TypeSet && !large:
		return "intset"
	case c.kind == TypeSet && c.isSmallSet():
		return "listpack"
	case c.kind == TypeSortedSet && large:
		return "skiplist"
	case large:
		return "hashtable"
	case c.flags&flagTimed != 0:
		return "listpackex"
	}
	return "listpack"
}

// isSmallList reports whether Redis would keep a list in one listpack.
func (c *container) isSmallList() bool {
	size, room := c.s.rules().ListSize, listpackMax
	switch {
	case size < 0:
		room = 2048 << min(-size, 5)
	case c.main.len() > size:
		return false
	}
	room -= listpackOverhead
	for e := c.main.iterate(0, c.main.len(), false); room >= 0 && e.Next(); {
		n, _ := length(e.raw)
		room -= n + listpackEntryOverhead
	}
	return room >= 0
}

// isSmallSet reports whether Redis would keep a set that is no intset in a listpack.
func (c *container) isSmallSet() bool {
	r, onlyInts := c.s.rules(), true
	if c.main.len() > r.SetEntries {
		return false
	}
	for e := c.main.iterate(0, c.main.len(), false); e.Next(); {
		if n, _ := length(e.raw); n > r.SetValueBytes {
			return false
		}
		_, isInt := ParseInt(e.Key())
		onlyInts = onlyInts && isInt
	}
	return !onlyInts || c.main.len() <= r.SetInts
}
