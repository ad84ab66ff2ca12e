package object

import "github.com/pandabeardb/panda/slab"

const (
	// embeddedMax is the longest string that Redis encodes as embstr.
	embeddedMax = 44
	// listpackMax is the byte limit of a list's listpack if list-max-listpack-size counts elements.
	listpackMax = 8192
	// A Redis listpack has a header and a terminator, and about two extra bytes per entry.
	listpackOverhead, listpackEntryOverhead = 7, 2
)

// Encoding returns a key's OBJECT ENCODING, or false if the key does not exist. It does not count as an access.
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

// isSmallSet reports whether Redis would use a listpack for a set that is not an intset.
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
