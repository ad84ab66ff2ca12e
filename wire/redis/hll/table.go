package hll

import (
	"encoding/binary"
	"errors"
	"strconv"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// Specs lists the HyperLogLog commands.
var Specs = []command.Spec{
	{Name: "pfadd", Run: add},
	{Name: "pfcount", Run: countAll},
	{Name: "pfmerge", Run: merge},
	{Name: "pfdebug", Run: debug},
	{Name: "pfselftest", Run: selfTest},
}

const errDamaged = "INVALIDOBJ Corrupted HLL object detected"

// read returns a key's value, which is valid until the key changes, or nil if the key is missing. It returns false
// after writing an error.
func read(c *command.Call, key []byte) (b []byte, ok bool) {
	v, ok, err := c.Space.String(key)
	if err != nil {
		c.Fail(err)
		return nil, false
	}
	if !ok {
		return nil, true
	}
	if n := v.Len(); n >= headSize {
		b = v.Bytes()
		if string(b[:4]) == magic && b[4] <= sparse && (b[4] == sparse || n == denseSize) {
			return b, true
		}
	}
	c.Error("WRONGTYPE Key is not a valid HyperLogLog string value.")
	return nil, false
}

// cachedCount returns the count in a value's header, or 0 if b is nil.
func cachedCount(b []byte) uint64 {
	if b == nil {
		return 0
	}
	return binary.LittleEndian.Uint64(b[8:])
}

// storeOutdated stores a new value. As in Redis, its header keeps the old value's count, marked as outdated.
func storeOutdated(c *command.Call, key, b []byte, oldCount uint64) error {
	binary.LittleEndian.PutUint64(b[8:], oldCount)
	b[headSize-1] |= outdated
	return c.Space.SetString(key, b, object.KeepTTL)
}

// storeDense writes the registers to a key, in the dense encoding.
func (r *registers) storeDense(c *command.Call, key []byte, oldCount uint64) error {
	return storeOutdated(c, key, r.appendDense(c.Scratch(denseSize)[:0]), oldCount)
}

func sparseLimit(c *command.Call) int {
	if s, ok := c.Session.(interface{ MaxSparseBytes() int }); ok {
		if c.Redis70 {
			return s.MaxSparseBytes()
		}
		return s.MaxSparseBytes() - headSize // since 7.2 the limit includes the header
	}
	return 3000
}

func add(c *command.Call) {
	key := c.Args[1]
	b, ok := read(c, key)
	if !ok {
		return
	}
	addElements := addSparse
	if b != nil && b[4] == dense {
		addElements = addDense
	}
	changed, err := addElements(c, key, b)
	switch {
	case err == errCorrupt:
		c.Error(errDamaged)
	case err != nil:
		c.Fail(err)
	case changed:
		c.Notify(command.ClassString, "pfadd", key)
		c.Int(1)
	default:
		c.Int(0)
	}
}

var errCorrupt = errors.New("the runs do not add up")

// addSparse adds the elements to a sparse value, or to a new value if b is nil.
func addSparse(c *command.Call, key, b []byte) (changed bool, err error) {
	runs, updates := emptyRuns, appendUpdates(make([]update, 0, 16), c.Args[2:])
	if b != nil {
		if runs = b[headSize:]; isCovered(runs, updates) {
			return false, nil
		}
	}
	oldCount := cachedCount(b)
	if updated, ok := appendUpdated(c.Scratch(denseSize)[:0], runs, updates, sparseLimit(c)); ok {
		return true, storeOutdated(c, key, updated, oldCount)
	}
	return true, promote(c, key, b, updates)
}

// The function `promote` applies the updates to a sparse value, and stores the result in the dense encoding.
func promote(c *command.Call, key, b []byte, updates []update) error {
	r := registers{}
	if b != nil && !r.merge(b) {
		return errCorrupt
	}
	for _, u := range updates {
		r[u.register()] = max(r[u.register()], u.value())
	}
	return r.storeDense(c, key, cachedCount(b))
}

// addDense adds the elements to a dense value without unpacking its registers. If only a few registers change, it writes
// only their bytes, which keeps the log short.
func addDense(c *command.Call, key, b []byte) (changed bool, err error) {
	var patches [16]object.Patch
	n := 0
	for _, element := range c.Args[2:] {
		at, v := register(element)
		if getDense(b, at) >= v {
			continue
		}
		if n == 0 { // copy the value before the first change
			b = append(c.Scratch(denseSize)[:0], b...)
		}
		setDense(b, at, v)
		if n < len(patches) {
			first, end := headSize+at*registerBits/8, headSize+((at+1)*registerBits+7)/8
			patches[n] = object.Patch{Offset: first, Bytes: b[first:end]}
		}
		n++
	}
	if n == 0 {
		return false, nil
	}
	b[headSize-1] |= outdated
	if n >= len(patches) {
		return true, c.Space.SetString(key, b, object.KeepTTL)
	}
	// The mark is written even if it was set, because a Redis replica caches a count of its own.
	patches[n] = object.Patch{Offset: headSize - 1, Bytes: b[headSize-1 : headSize]}
	_, err = c.Space.PatchString(key, patches[:n+1])
	return true, err
}

func countAll(c *command.Call) {
	if len(c.Args) == 2 {
		countOne(c)
		return
	}
	var r registers
	have, allSparse := histogram{0: count}, true
	for _, key := range c.Args[1:] {
		b, ok := read(c, key)
		if !ok {
			return
		}
		switch {
		case b == nil:
		case b[4] == dense:
			allSparse = false
			r.merge(b)
		case !r.mergeRuns(b[headSize:], &have):
			c.Error(errDamaged)
			return
		}
	}
	if allSparse {
		c.Int(int64(have.estimate()))
	} else {
		c.Int(int64(r.estimate()))
	}
}

// countOne replies with the cached count. An outdated count is first recomputed and stored.
func countOne(c *command.Call) {
	key := c.Args[1]
	b, ok := read(c, key)
	switch {
	case !ok:
		return
	case b == nil:
		c.Int(0)
		return
	case b[headSize-1]&outdated == 0:
		c.Int(int64(cachedCount(b)))
		return
	}
	n, ok := estimate(b)
	if !ok {
		c.Error(errDamaged)
		return
	}
	var kept [8]byte
	binary.LittleEndian.PutUint64(kept[:], n)
	if _, err := c.Space.SetRange(key, 8, kept[:]); err != nil {
		c.Fail(err)
		return
	}
	c.Int(int64(n))
}

// estimate counts the elements of one value. ok is false if it is damaged.
func estimate(b []byte) (n uint64, ok bool) {
	if b[4] == dense {
		r := registers{}
		r.merge(b)
		return r.estimate(), true
	}
	var have histogram
	if !have.addRuns(b[headSize:]) {
		return 0, false
	}
	return have.estimate(), true
}

func merge(c *command.Call) {
	u := union{result: c.Scratch(denseSize)[:0]}
	var oldCount uint64
	for i, key := range c.Args[1:] {
		b, ok := read(c, key)
		if !ok {
			return
		}
		if b == nil {
			continue
		}
		if i == 0 {
			oldCount = cachedCount(b)
		}
		if !u.add(b) {
			c.Error(errDamaged)
			return
		}
	}
	if err := storeOutdated(c, c.Args[1], u.encode(sparseLimit(c)), oldCount); err != nil {
		c.Fail(err)
		return
	}
	c.Notify(command.ClassString, "pfadd", c.Args[1])
	c.OK()
}

func debug(c *command.Call) {
	b, ok := read(c, c.Args[2])
	if !ok {
		return
	}
	if b == nil {
		c.Error("ERR The specified key does not exist")
		return
	}
	r := registers{}
	if !r.merge(b) {
		c.Error(errDamaged)
		return
	}
	switch {
	case c.Is(1, "encoding"):
		c.Simple([...]string{dense: "dense", sparse: "sparse"}[b[4]])
	case c.Is(1, "getreg"):
		c.Array(count)
		for _, v := range r {
			c.Int(int64(v))
		}
	case c.Is(1, "todense"):
		if b[4] == dense {
			c.Int(0)
			return
		}
		if err := r.storeDense(c, c.Args[2], cachedCount(b)); err != nil {
			c.Fail(err)
			return
		}
		c.Int(1)
	case c.Is(1, "decode") && b[4] == sparse:
		c.BulkString(runsOf(b))
	case c.Is(1, "decode"):
		c.Error("ERR HLL encoding is not sparse")
	default:
		c.Error("ERR Unknown PFDEBUG subcommand '" + c.Word(1) + "'")
	}
}

// runsOf formats a sparse value as Redis does: z:64 Z:1000 v:1,4.
func runsOf(b []byte) string {
	text := []byte(nil)
	for b = b[headSize:]; len(b) > 0; {
		n, v, size := run(b)
		switch {
		case v > 0:
			text = strconv.AppendInt(append(text, "v:"...), int64(v), 10)
			text = append(text, ',')
		case size == 1:
			text = append(text, "z:"...)
		default:
			text = append(text, "Z:"...)
		}
		text = append(strconv.AppendInt(text, int64(n), 10), ' ')
		b = b[size:]
	}
	return string(text[:max(0, len(text)-1)])
}

// selfTest adds distinct elements, and checks the dense encoding and the accuracy of the estimate.
func selfTest(c *command.Call) {
	const elements = 10_000
	r := registers{}
	for i := range elements {
		at, v := register(strconv.AppendInt(nil, int64(i), 10))
		r[at] = max(r[at], v)
	}
	b, back := r.appendDense(nil), registers{}
	if n := r.estimate(); !back.merge(b) || back != r || n < elements*95/100 || n > elements*105/100 {
		c.Error("ERR TESTFAILED the registers are wrong")
		return
	}
	c.OK()
}
