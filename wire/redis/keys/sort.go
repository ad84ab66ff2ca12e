package keys

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// sortOptions holds the options of SORT.
type sortOptions struct {
	descending, alpha, limited bool
	offset, count              int64
	by                         []byte // nil: sort by the elements themselves
	unsorted                   bool   // BY has no *: nothing is compared
	get                        [][]byte
	store                      []byte
	flashReads                 int // the values that lookUp has read from flash
}

// flashReadsMax limits the values that one SORT reads from flash. All keys are locked meanwhile, and that many reads
// take about a second.
const flashReadsMax = 10_000

var errFlashReads = fmt.Errorf("SORT would read more than %d values from flash", flashReadsMax)

func parseSort(c *command.Call, mayStore bool) (o sortOptions, ok bool) {
	o.count = -1
	for i := 2; i < len(c.Args); i++ {
		left := len(c.Args) - i - 1
		switch {
		case c.Is(i, "asc"):
			o.descending = false
		case c.Is(i, "desc"):
			o.descending = true
		case c.Is(i, "alpha"):
			o.alpha = true
		case c.Is(i, "limit") && left >= 2:
			if o.offset, ok = c.IntArg(i + 1); !ok {
				return o, false
			}
			if o.count, ok = c.IntArg(i + 2); !ok {
				return o, false
			}
			o.limited = true
			i += 2
		case c.Is(i, "store") && left >= 1 && mayStore:
			i++
			o.store = c.Args[i]
		case c.Is(i, "by") && left >= 1:
			i++
			o.by = c.Args[i]
			if o.unsorted = bytes.IndexByte(o.by, '*') < 0; !o.unsorted && !c.ReadsAll() {
				c.Error("ERR BY option of SORT denied due to insufficient ACL permissions.")
				return o, false
			}
		case c.Is(i, "get") && left >= 1:
			if i++; !c.ReadsAll() {
				c.Error("ERR GET option of SORT denied due to insufficient ACL permissions.")
				return o, false
			}
			o.get = append(o.get, c.Args[i])
		default:
			c.Syntax()
			return o, false
		}
	}
	return o, true
}

// A sortItem is an element with its sort key.
type sortItem struct {
	element []byte
	number  float64
	text    []byte
}

func sortKey(c *command.Call, mayStore bool) {
	o, ok := parseSort(c, mayStore)
	if !ok {
		return
	}
	items, kind, err := elements(c.Space, c.Args[1], &o)
	if err != nil {
		c.Fail(err)
		return
	}
	if c.InCluster() && !ownsLookedUpKeys(c, items, &o) {
		c.Error("ERR BY or GET option of SORT names a key of another cluster node: give the keys one {hash tag}")
		return
	}
	if o.unsorted && kind == object.TypeSet && (o.store != nil || c.Scripted) {
		o.unsorted, o.alpha, o.by = false, true, nil // a set has no order, but a stored or scripted result must be deterministic
	}
	if !o.unsorted {
		if !weigh(c, items, &o) {
			return
		}
		_, end := o.bounds(len(items))
		items = command.SortFirst(items, end, o.compare)
	}
	from, end := o.bounds(len(items))
	items = items[from:end]
	if o.store != nil {
		storeSorted(c, items, &o)
		return
	}
	c.Array(len(items) * max(1, len(o.get)))
	for i := range items {
		if len(o.get) == 0 {
			c.Bulk(items[i].element)
		}
		for _, pattern := range o.get {
			switch b, ok, err := o.lookUp(c.Space, pattern, items[i].element); {
			case err != nil:
				c.Buf = c.Buf[:c.Start]
				c.Fail(err)
				return
			case ok:
				c.Bulk(b)
			default:
				c.Null()
			}
		}
	}
}

// elements copies the elements of a list, a set or a sorted set. A sorted set's elements are in score order.
func elements(s *object.Space, key []byte, o *sortOptions) (items []sortItem, kind object.Type, err error) {
	var all object.Iter
	kind, ok := s.Type(key)
	switch {
	case !ok:
		return nil, kind, nil
	case kind == object.TypeList:
		l, _ := s.ReadList(key)
		all = l.Range(0, l.Len(), false)
		if o.unsorted && o.descending {
			all = l.Range(l.Len()-1, l.Len(), true)
		}
	case kind == object.TypeSet:
		x, _ := s.ReadSet(key)
		all = x.All()
	case kind == object.TypeSortedSet:
		z, _ := s.ReadSortedSet(key)
		all = z.All()
		if o.unsorted && o.descending {
			all = z.Range(z.Len()-1, z.Len(), true)
		}
	default:
		return nil, kind, object.ErrWrongType
	}
	items = make([]sortItem, 0, all.Left())
	var block []byte // holds many elements
	for all.Next() {
		e := all.Key()
		if block == nil || len(e) > cap(block)-len(block) {
			block = make([]byte, 0, max(len(e), min((len(e)+2)*(all.Left()+1), 64<<10)))
		}
		block = append(block, e...)
		items = append(items, sortItem{element: slices.Clip(block[len(block)-len(e):])})
	}
	return items, kind, nil
}

// weigh finds the sort key of each element. It returns false after writing an error.
func weigh(c *command.Call, items []sortItem, o *sortOptions) bool {
	for i := range items {
		x := &items[i]
		value, ok := x.element, true
		if o.by != nil {
			var err error
			if value, ok, err = o.lookUp(c.Space, o.by, x.element); err != nil {
				c.Fail(err)
				return false
			}
			value = bytes.Clone(value)
		}
		if o.alpha {
			if x.text = value; o.store == nil { // Redis then compares C strings, which end at a NUL
				x.text = resp.CText(value)
			}
			continue
		}
		if !ok {
			continue
		}
		if x.number, ok = resp.ParseLooseFloat(value); !ok || math.IsNaN(x.number) {
			c.Error("ERR One or more scores can't be converted into double")
			return false
		}
	}
	return true
}

func (o *sortOptions) compare(a, b *sortItem) int {
	n := 0
	if o.alpha {
		n = bytes.Compare(a.text, b.text)
	} else if n = cmp.Compare(a.number, b.number); n == 0 {
		n = bytes.Compare(a.element, b.element)
	}
	if o.descending {
		return -n
	}
	return n
}

// bounds returns the range that LIMIT selects from n items.
func (o *sortOptions) bounds(n int) (from, end int) {
	if !o.limited {
		return 0, n
	}
	from, end = int(min(max(o.offset, 0), int64(n))), n
	if o.count >= 0 {
		end = min(n, from+int(min(o.count, int64(n))))
	}
	return from, end
}

// ownsLookedUpKeys reports whether this node owns all keys to which the BY and GET patterns refer.
func ownsLookedUpKeys(c *command.Call, items []sortItem, o *sortOptions) bool {
	for _, pattern := range append([][]byte{o.by}, o.get...) {
		for i := range items {
			if key, _, ok := expandPattern(pattern, items[i].element); ok && !c.OwnsKey(key) {
				return false
			}
		}
	}
	return true
}

// expandPattern returns the key that a pattern names for an element. The element replaces the first *, and the text
// after -> is a hash field. ok is false for a pattern without *.
func expandPattern(pattern, element []byte) (key, field []byte, ok bool) {
	star := bytes.IndexByte(pattern, '*')
	if star < 0 {
		return nil, nil, false
	}
	name := pattern
	if i := bytes.Index(pattern[star:], []byte("->")); i >= 0 && star+i+2 < len(pattern) {
		name, field = pattern[:star+i], pattern[star+i+2:]
	}
	return slices.Concat(name[:star], element, name[star+1:]), field, true
}

// lookUp finds the value that a pattern names for an element; # is the element itself.
func (o *sortOptions) lookUp(s *object.Space, pattern, element []byte) (value []byte, ok bool, err error) {
	if string(pattern) == "#" {
		return element, true, nil
	}
	key, field, ok := expandPattern(pattern, element)
	if !ok {
		return nil, false, nil
	}
	if field == nil {
		v, ok, err := s.String(key)
		if err != object.ErrElsewhere {
			return v.Bytes(), ok && err == nil, nil
		}
		if o.flashReads++; o.flashReads > flashReadsMax {
			return nil, false, errFlashReads
		}
		return s.ReadString(key)
	}
	_ = s.End() // closes the previous hash, because a lookup searches all open containers; nothing has been written
	h, err := s.ReadHash(key)
	if h == nil || err != nil {
		return nil, false, nil
	}
	value, ok = h.Get(field)
	return value, ok, nil
}

// storeSorted stores the result as a list.
func storeSorted(c *command.Call, items []sortItem, o *sortOptions) {
	var values [][]byte
	for i := range items {
		if len(o.get) == 0 {
			values = append(values, items[i].element)
		}
		for _, pattern := range o.get {
			b, _, err := o.lookUp(c.Space, pattern, items[i].element)
			if err != nil {
				c.Fail(err)
				return
			}
			values = append(values, bytes.Clone(b))
		}
	}
	if len(values) == 0 {
		if c.Space.Remove(o.store) {
			c.Notify(command.ClassGeneric, "del", o.store)
		}
		c.Int(0)
		return
	}
	err := c.Space.Replace(o.store, object.TypeList, func() error {
		l, err := c.Space.EditList(o.store)
		for _, v := range values {
			if err == nil {
				err = l.Push(object.Tail, v)
			}
		}
		return err
	})
	if err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassList, "sortstore", o.store)
	c.Int(int64(len(values)))
}
