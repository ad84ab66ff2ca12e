package streams

import (
	"encoding/binary"
	"math"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// addition holds the arguments of XADD that precede the fields.
type addition struct {
	trimming
	id         object.ID
	givenMS    bool // otherwise the whole ID is generated
	givenSeq   bool
	onlyIfMade bool // NOMKSTREAM
	fields     int  // the index of the first field
}

func add(c *command.Call) {
	a, ok := parseAddition(c)
	if !ok {
		return
	}
	fields := c.Args[a.fields:]
	if len(fields) < 2 || len(fields)%2 != 0 {
		c.WrongNumber()
		return
	}
	if a.givenSeq && a.id == (object.ID{}) {
		c.Error("ERR The ID specified in XADD must be greater than 0-0")
		return
	}
	key := c.Args[1]
	if a.onlyIfMade {
		if s, ok := open(c, key); !ok {
			return
		} else if s == nil {
			c.Null()
			return
		}
	}
	s, ok := edit(c, key)
	if !ok {
		return
	}
	if s.LastID() == object.MaxID {
		c.Error("ERR The stream has exhausted the last possible ID, unable to add more items")
		return
	}
	id, ok := a.next(s.LastID(), c.NowMS)
	if !ok {
		c.Error("ERR The ID specified in XADD is equal or smaller than the target stream top item")
		return
	}
	size := 0
	for _, f := range fields {
		size += len(f) + binary.MaxVarintLen64
	}
	packed := c.Scratch(size)[:0]
	for _, f := range fields {
		packed = object.AppendField(packed, f)
	}
	if err := s.Add(id, packed); err != nil {
		c.Fail(err)
		return
	}
	writeID(c, id)
	c.Notify(command.ClassStream, "xadd", key)
	if a.trim(c, s, packed) > 0 {
		c.Notify(command.ClassStream, "xtrim", key)
	}
}

func parseAddition(c *command.Call) (a addition, ok bool) {
	i := 2
	for ; i < len(c.Args); i++ {
		more := len(c.Args) - 1 - i
		if c.Is(i, "*") {
			break
		}
		if c.Is(i, "nomkstream") {
			a.onlyIfMade = true
			continue
		}
		n, ok := a.parse(c, i, more)
		if !ok {
			return a, false
		}
		if n == 0 {
			if a.id, a.givenSeq, ok = parseNewID(c.Args[i]); !ok {
				c.Error(errID)
				return a, false
			}
			a.givenMS = true
			break
		}
		i += n - 1
	}
	a.fields = i + 1
	if a.fields > len(c.Args) {
		c.WrongNumber()
		return a, false
	}
	return a, a.check(c)
}

// parseNewID parses an ID whose sequence number may be "*".
func parseNewID(text []byte) (id object.ID, givenSeq, ok bool) {
	text = resp.CText(text)
	if n := len(text) - 2; n > 0 && string(text[n:]) == "-*" {
		id.MS, ok = parseNumber(text[:n])
		return id, false, ok
	}
	id, ok = parseID(text, 0)
	return id, true, ok
}

// next returns the ID of a new entry. ok is false if that ID would not be greater than the last ID.
func (a *addition) next(last object.ID, nowMS int64) (id object.ID, ok bool) {
	switch {
	case !a.givenMS:
		if id = (object.ID{MS: uint64(nowMS)}); !last.Less(id) {
			return last.Next()
		}
		return id, true
	case !a.givenSeq && a.id.MS == last.MS:
		id, ok = last.Next()
		return id, ok && id.MS == last.MS
	}
	return a.id, last.Less(a.id)
}

func trim(c *command.Call) {
	var t trimming
	for i := 2; i < len(c.Args); {
		n, ok := t.parse(c, i, len(c.Args)-1-i)
		if !ok {
			return
		}
		if n == 0 {
			c.Syntax()
			return
		}
		i += n
	}
	if !t.check(c) {
		return
	}
	if t.by == byNothing {
		c.Error("ERR syntax error, XTRIM must be called with a trimming strategy")
		return
	}
	key := c.Args[1]
	s, ok := open(c, key)
	if !ok {
		return
	}
	if s == nil {
		c.Int(0)
		return
	}
	if s, ok = edit(c, key); !ok {
		return
	}
	n := t.trim(c, s, nil)
	if n > 0 {
		c.Notify(command.ClassStream, "xtrim", key)
	}
	c.Int(int64(n))
}

// The type `trimming` holds the options MAXLEN, MINID and LIMIT.
type trimming struct {
	references
	by      trimBy
	about   bool // ~: approximate trimming, which removes only the entries that Redis can remove cheaply
	length  int64
	least   object.ID
	limited bool
	limit   int64
}

type trimBy uint8

const (
	byNothing trimBy = iota
	byLength
	byID
)

// parse parses a trimming option and returns the number of arguments consumed, or 0 for another option. It returns
// false after writing an error.
func (t *trimming) parse(c *command.Call, i, more int) (words int, ok bool) {
	if r := referencesArg(c, i); r != unspecified && t.references == unspecified {
		t.references = r
		return 1, true
	}
	if more == 0 {
		return 0, true
	}
	switch {
	case c.Is(i, "limit"):
		if t.limit, ok = c.IntArg(i + 1); !ok {
			return 0, false
		}
		if t.limit < 0 {
			c.Error("ERR The LIMIT argument must be >= 0.")
			return 0, false
		}
		t.limited = true
		return 2, true
	case !c.Is(i, "maxlen") && !c.Is(i, "minid"):
		return 0, true
	case t.by != byNothing:
		c.Error("ERR syntax error, MAXLEN and MINID options at the same time are not compatible")
		return 0, false
	}
	words = 2
	if more >= 2 && (c.Is(i+1, "~") || c.Is(i+1, "=")) {
		t.about = c.Is(i+1, "~")
		words = 3
	}
	if c.Is(i, "minid") {
		t.by = byID
		t.least, ok = idArg(c, i+words-1)
		return words, ok
	}
	t.by = byLength
	if t.length, ok = c.IntArg(i + words - 1); !ok {
		return 0, false
	}
	if t.length < 0 {
		c.Error("ERR The MAXLEN argument must be >= 0.")
		return 0, false
	}
	return words, true
}

// check validates the combination of options. It returns false after writing an error.
func (t *trimming) check(c *command.Call) bool {
	switch {
	case t.limited && t.by == byNothing:
		c.Error("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy")
	case t.limited && !t.about && !c.IsReplayed(): // Redis logs ~ as =, and keeps the LIMIT
		c.Error("ERR syntax error, LIMIT cannot be used without the special ~ option")
	default:
		return true
	}
	return false
}

// trim removes the oldest entries and returns their number. `added` holds the fields of XADD's entry, or is nil.
func (t *trimming) trim(c *command.Call, s *object.Stream, added []byte) (n int) {
	switch t.by {
	case byNothing:
		return 0
	case byID:
		n = s.RankOf(t.least)
	default:
		n = max(0, s.Len()-int(min(t.length, math.MaxInt)))
	}
	if t.about && n > 0 {
		n = t.wholeNodes(c, s, n, entryBytes(s, added))
	}
	if t.references > keepReferences && n > 0 {
		return t.trimWithReferences(s, s.Groups(), n)
	}
	s.Trim(n)
	return n
}

// entryBytes estimates the size of an entry in a Redis stream node, which stores the names of fields only once. The
// sample is the entry that was just added, or else the oldest one.
func entryBytes(s *object.Stream, added []byte) int {
	const entryOverhead, valueOverhead = 8, 2
	fields, size := object.FieldsOf(added), entryOverhead
	if added == nil {
		oldest := s.Range(0, 1, false)
		oldest.Next()
		fields = oldest.Fields()
	}
	for _, ok := fields.Next(); ok; _, ok = fields.Next() {
		value, _ := fields.Next()
		size += len(value) + valueOverhead
	}
	return size
}

// wholeNodes returns how many of n entries Redis would remove with ~. Redis removes only whole nodes, which are limited
// by stream-node-max-entries and stream-node-max-bytes.
func (t *trimming) wholeNodes(c *command.Call, s *object.Stream, n, bytesEach int) (removed int) {
	node, nodeBytes := c.Session.(interface{ StreamNodeLimits() (int, int) }).StreamNodeLimits()
	if node <= 0 || node >= math.MaxInt32 {
		node = 100
	}
	limit := 100 * node
	if nodeBytes > 0 && node*bytesEach > nodeBytes {
		node = max(1, nodeBytes/bytesEach)
	}
	if t.limited {
		limit = int(min(t.limit, math.MaxInt))
	}
	size := node - int((s.Added()-uint64(s.Len()))%uint64(node)) // the entries in the first node
	for removed < n {
		size = min(size, s.Len()-removed)
		if removed+size > n || limit > 0 && removed+size > limit {
			break
		}
		removed += size
		size = node
	}
	return removed
}
