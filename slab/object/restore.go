package object

import (
	"encoding/binary"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/slab"
)

// Keeper implements slab.Objects: it serializes and restores containers. Only one goroutine may restore through each
// Handle.
type Keeper struct {
	spaces  []*Space
	packers sync.Pool // reusable containers with which Append reads items
}

// NewKeeper returns the Keeper of a store, for slab.Store.UseObjects.
func NewKeeper(store *slab.Store, shared *Shared, loops int) *Keeper {
	k := &Keeper{spaces: make([]*Space, loops)}
	for i := range k.spaces {
		k.spaces[i] = NewSpace(store, store.Handle(i), shared)
		k.spaces[i].restores = true
	}
	return k
}

// MayChangeBetweenParts implements slab.Objects. A list's parts are addressed by index, which a change would shift.
func (*Keeper) MayChangeBetweenParts(it slab.Item) bool { return typeOf(it) != TypeList }

// IsEmpty implements slab.Objects.
func (k *Keeper) IsEmpty(h *slab.Handle, it slab.Item) bool {
	c := container{s: k.spaces[h.Number()]}
	c.open(typeOf(it), it)
	return c.main.len() == 0 && c.kind != TypeStream
}

// Append implements slab.Objects.
func (k *Keeper) Append(dst []byte, h *slab.Handle, it slab.Item, from []byte, most int) (packed, next []byte) {
	c, ok := k.packers.Get().(*container)
	if !ok {
		c = &container{s: &Space{h: h, store: k.spaces[0].store, shared: k.spaces[0].shared}}
	}
	defer k.packers.Put(c)
	c.open(typeOf(it), it)
	dst = append(dst, byte(c.kind), c.flags&flagTable)
	if c.kind == TypeList {
		return c.appendList(dst, from, most)
	}
	if c.kind == TypeStream {
		dst = c.stream.append(append(dst, stepHead))
		return c.appendStream(dst, from, most)
	}
	q := &c.main
	if c.kind == TypeSortedSet {
		q = c.members() // this order is stable even if scores change between parts
	}
	cursor := uint64(0)
	if from != nil {
		cursor = binary.LittleEndian.Uint64(from)
	}
	for start := len(dst); ; {
		cursor = q.scan(cursor, 1, func(p place) {
			dst = q.appendEntry(append(dst, stepPut), p)
			if c.flags&flagTimed != 0 {
				if at := c.expiryOf(q.key(p)); at != 0 {
					dst = appendExpiry(dst, q.key(p), at)
				}
			}
		})
		if cursor == 0 {
			return dst, nil
		}
		if len(dst)-start >= most {
			return dst, binary.LittleEndian.AppendUint64(nil, cursor)
		}
	}
}

func (q *sequence) appendEntry(dst []byte, p place) []byte {
	r := record{fixed: q.fixedOf(p.node, q.raw(p)), key: q.key(p)}
	if q.ids {
		r.key = q.c.fieldsIn(r.key).all(&q.c.s.entry)
	}
	if q.strings == 2 {
		r.value = q.value(p)
	}
	return q.appendRecord(dst, &r)
}

// appendList appends one stepSplice with a list's elements. The positions `from` and `next` are indexes.
func (c *container) appendList(dst, from []byte, most int) (packed, next []byte) {
	index := 0
	if from != nil {
		index = int(binary.LittleEndian.Uint64(from))
	}
	count, size := 0, 0
	for e := c.main.iterate(index, c.main.len(), false); size < most && e.Next(); count++ {
		size += 1 + len(e.Key())
	}
	if count > 0 {
		dst = appendSplice(slices.Grow(dst, size), index, 0, count)
	}
	for e := c.main.iterate(index, count, false); e.Next(); {
		dst = appendString(dst, e.Key())
	}
	if index+count < c.main.len() {
		next = binary.LittleEndian.AppendUint64(nil, uint64(index+count))
	}
	return dst, next
}

// appendStream appends a stream's entries, and then its groups. The positions `from` and `next` are encoded as stepPut
// followed by an ID, or as stepPutSide followed by a key.
func (c *container) appendStream(dst, from []byte, most int) (packed, next []byte) {
	start := len(dst)
	rank := 0
	if len(from) > 0 && from[0] == stepPut {
		p, _ := c.main.seek(from[1:], nil)
		rank = c.main.rank(p)
	}
	if len(from) == 0 || from[0] == stepPut {
		for e := c.main.iterate(rank, c.main.len(), false); e.Next(); {
			if len(dst)-start >= most {
				return dst, append([]byte{stepPut}, e.q.fixedOf(e.p.node, e.raw)...)
			}
			dst = c.main.appendEntry(append(dst, stepPut), e.p)
		}
		from = nil
	}
	rank = 0
	if len(from) > 0 {
		p, _ := c.side.seek(nil, from[1:])
		rank = c.side.rank(p)
	}
	for e := c.side.iterate(rank, c.side.len(), false); e.Next(); {
		if len(dst)-start >= most {
			return dst, append([]byte{stepPutSide}, e.Key()...)
		}
		dst = c.side.appendEntry(append(dst, stepPutSide), e.p)
	}
	return dst, nil
}

// Restore implements slab.Objects. It ignores a change that is outdated or does not match the key's type.
func (k *Keeper) Restore(h *slab.Handle, change *slab.Change, nowMS int64) error {
	if len(change.Value) < changeHead || change.Value[0] > byte(TypeStream) {
		return ErrDamaged
	}
	s := k.spaces[h.Number()]
	s.nowMS = nowMS
	lock := h.Lock(&change.Key)
	defer lock.Unlock()
	l := h.Under(&change.Key)
	defer l.Settle()
	it, older := l.RestoreFind(change.Stamp)
	kind := Type(change.Value[0])
	fits := !it.IsNil() && typeOf(it) == kind
	switch {
	case change.Kind == slab.KindSet && older:
		return s.restoreNew(change)
	case change.Kind == slab.KindChange && older && fits && kind == TypeString:
		return s.restoreWrite(&l, it, change)
	case change.Kind == slab.KindChange && older && fits, change.Kind == slab.KindPart && fits && it.Stamp() == change.Stamp:
		c := &container{s: s, l: h.Under(&change.Key), k: change.Key}
		c.open(kind, it)
		apply := c.apply
		if change.Kind == slab.KindPart && kind == TypeList {
			apply = c.applyListPart
		}
		err := apply(change.Value)
		c.sync()
		if c.flags&flagWide != 0 {
			c.l.Weigh(c.it, c.main.bytes+c.side.bytes)
		}
		c.l.Restored(c.it, change.Stamp)
		c.l.Settle()
		return err
	}
	return nil
}

// restoreNew builds a new container from a change.
func (s *Space) restoreNew(change *slab.Change) error {
	c := &container{s: s, l: s.h.Under(&change.Key), k: change.Key}
	c.open(Type(change.Value[0]), slab.Item{})
	c.expiresAtMS, c.evictable = change.Spec.ExpiresAtMS, change.Marks&slab.MarkEvictable != 0
	err := c.apply(change.Value)
	if c.v == nil && err == nil {
		err = c.resize(c.leafAt() + leafHead)
	}
	if c.v == nil {
		c.discard()
		return err
	}
	c.sync()
	c.weighNew()
	if err == nil {
		for range expireTries {
			if c.l.RestorePut(c.it, change, s.nowMS) {
				c.l.Settle()
				return nil
			}
			c.l.Settle() // lets the index grow
		}
		err = ErrMemory
	}
	c.discard()
	c.l.Settle()
	return err
}

// restoreWrite writes into a string.
func (s *Space) restoreWrite(l *slab.Locked, it slab.Item, change *slab.Change) error {
	r := reader{rest: change.Value[changeHead:]}
	length, patches := it.ValueLen(), make([]slab.Patch, 0, 16)
	fits, mayGrow := true, len(r.rest) > 0 && r.rest[0] == stepLength
	if mayGrow {
		r.byte()
		fits = r.number() == length
	}
	for len(r.rest) > 0 {
		if r.byte() != stepWrite {
			return ErrDamaged
		}
		patches = append(patches, slab.Patch{Offset: r.number(), Bytes: r.string()})
	}
	end := slab.PatchedLen(0, patches)
	fits = fits && (mayGrow || end <= length)
	if r.damaged || len(patches) == 0 || end > max(length, maxString) || !fits && !change.Salvaging {
		return ErrDamaged
	}
	if err := l.RestoreWrite(it, patches, change, s.nowMS); err != nil || fits {
		return err
	}
	return ErrDamaged
}

// reader reads a change's steps.
type reader struct {
	rest    []byte
	damaged bool
	clipped bool // a step reached beyond the end of the list
}

func (r *reader) take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.rest, r.damaged = nil, true
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) byte() byte {
	if b := r.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (r *reader) number() int {
	v, size := binary.Uvarint(r.rest)
	if size <= 0 || v > maxPacked {
		r.take(-1)
		return 0
	}
	r.take(size)
	return int(v)
}

func (r *reader) string() []byte { return r.take(r.number()) }

// apply applies the steps of a change.
func (c *container) apply(change []byte) error {
	r := reader{rest: change[changeHead:]}
	for len(r.rest) > 0 && !r.damaged {
		if err := c.step(&r); err != nil {
			return err
		}
	}
	c.flags |= change[1] & flagTable
	if r.damaged || r.clipped {
		return ErrDamaged
	}
	return nil
}

func (c *container) step(r *reader) error {
	switch step := r.byte(); {
	case step == stepSplice && c.kind == TypeList:
		return c.splice(r)
	case step == stepHead && c.kind == TypeStream:
		if b := r.take(streamHeadSize); b != nil {
			c.stream.read(b)
		}
	case step == stepDropTo && c.kind == TypeStream:
		if b := r.take(idSize); b != nil {
			c.dropTo(b)
		}
	case step == stepPutSide && c.kind == TypeStream:
		key := r.string()
		if value := r.string(); !r.damaged {
			return c.setSide(key, value)
		}
	case step == stepDropSide && c.kind == TypeStream:
		if key := r.string(); !r.damaged {
			c.dropSide(key)
		}
	case step == stepExpire && c.kind == TypeHash:
		if field, at := r.string(), r.number(); !r.damaged {
			return c.restoreExpiry(field, int64(at))
		}
	case step == stepPut && c.kind != TypeList:
		return c.restoreEntry(r)
	case step == stepDrop && c.kind != TypeList:
		c.dropEntry(r)
	default:
		return ErrDamaged
	}
	return nil
}

// splice applies a stepSplice to a list.
func (c *container) splice(r *reader) error {
	l, index, removed, added := (*List)(c), r.number(), r.number(), r.number()
	if r.damaged || index < 0 || removed < 0 {
		return ErrDamaged
	}
	isInsertion := removed == 0 && added == 0
	if index+removed > l.Len() { // salvage has lost a push; without this it would lose all later pushes too
		r.clipped, removed = true, min(removed, l.Len())
		index = l.Len() - removed
	}
	if isInsertion {
		return l.Insert(index, nil)
	}
	l.Delete(index, removed)
	for ; added > 0; added-- {
		b := r.string()
		if r.damaged {
			return ErrDamaged
		}
		if err := l.Insert(index, b); err != nil {
			return err
		}
		index++
	}
	return nil
}

// applyListPart appends the elements of a KindPart. It skips those that the list already has, since a part may be
// replayed more than once.
func (c *container) applyListPart(change []byte) error {
	l, r := (*List)(c), reader{rest: change[changeHead:]}
	step, index, removed, added := r.byte(), r.number(), r.number(), r.number()
	if r.damaged || step != stepSplice || index > l.Len() || removed != 0 {
		return ErrDamaged
	}
	for end := index + added; index < end; index++ {
		b := r.string()
		if r.damaged {
			return ErrDamaged
		}
		if index < l.Len() {
			continue
		}
		if err := l.Insert(index, b); err != nil {
			return err
		}
	}
	return nil
}

// dropTo removes a stream's entries up to an ID.
func (c *container) dropTo(id []byte) {
	p, same := c.main.seek(id, nil)
	n := c.main.rank(p)
	if same {
		n++
	}
	if n > 0 {
		c.main.remove(c.main.place(0), n)
	}
}

// fixedSizes is the number of bytes before an entry's strings in a change, by type.
var fixedSizes = [...]int{TypeSortedSet: scoreSize, TypeStream: idSize}

func (c *container) restoreEntry(r *reader) (err error) {
	fixed, key := r.take(fixedSizes[c.kind]), r.string()
	var value []byte
	if c.kind == TypeHash {
		value = r.string()
	}
	if r.damaged {
		return ErrDamaged
	}
	switch c.kind {
	case TypeHash:
		_, err = c.putField(key, value)
	case TypeSet:
		_, err = (*Set)(c).Add(key)
	case TypeSortedSet:
		_, err = (*SortedSet)(c).Put(key, scoreOf(binary.BigEndian.Uint64(fixed)))
	case TypeStream:
		if !areFields(key) {
			return ErrDamaged
		}
		if _, same := c.main.seek(fixed, nil); !same {
			c.newID()
			if key, err = c.pack(idOf(fixed), key); err == nil {
				p, _ := c.main.seek(fixed, nil)
				err = c.main.insert(p, &record{fixed: fixed, key: key})
			}
		}
	}
	return err
}

func (c *container) dropEntry(r *reader) {
	if c.kind == TypeStream {
		if id := r.take(idSize); id != nil {
			if p, same := c.main.seek(id, nil); same {
				c.main.remove(p, 1)
			}
		}
		return
	}
	key := r.string()
	if r.damaged {
		return
	}
	if c.kind == TypeSortedSet {
		(*SortedSet)(c).Delete(key)
		return
	}
	if c.removeKey(key) && c.flags&flagTimed != 0 {
		c.clearExpiry(key)
	}
}
