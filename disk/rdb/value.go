package rdb

import (
	"encoding/binary"
	"math"

	"github.com/pandabeardb/panda/slab/object"
)

// target is the key into which a value is decoded.
type target struct {
	space  *object.Space // nil if the value is only validated
	name   []byte
	atMS   int64 // expiry time
	n      int   // number of elements read
	failed error // an error from the space, as opposed to the input

	list   *object.List
	set    *object.Set
	scores *object.SortedSet
	hash   *object.Hash
	stream *object.Stream

	visitTimed func(name, value []byte, atMS int64) // gets the fields of a hash with expiry times; may be nil
}

// objectType returns the type of container that a kind encodes, or TypeString if the kind is not a container.
func (k kind) objectType() object.Type {
	switch k {
	case kindList, kindListZiplist, kindListZiplists, kindListPacked:
		return object.TypeList
	case kindSet, kindSetIntset, kindSetPacked:
		return object.TypeSet
	case kindSortedSet, kindSortedSetText, kindSortedZiplist, kindSortedPacked:
		return object.TypeSortedSet
	case kindHash, kindHashZipmap, kindHashZiplist, kindHashPacked, kindHashValkey, kindHashTimed, kindHashTimedPacked:
		return object.TypeHash
	case kindStream, kindStream2, kindStream3, kindStream4, kindStream5:
		return object.TypeStream
	}
	return object.TypeString
}

// open creates the container.
func (t *target) open(k kind) {
	t.close(nil)
	if t.n = 0; t.space == nil {
		return
	}
	var err error
	t.space.ExpireNew(t.atMS)
	switch k.objectType() {
	case object.TypeList:
		t.list, err = t.space.EditList(t.name)
	case object.TypeSet:
		t.set, err = t.space.EditSet(t.name)
	case object.TypeSortedSet:
		t.scores, err = t.space.EditSortedSet(t.name)
	case object.TypeHash:
		t.hash, err = t.space.EditHash(t.name)
	case object.TypeStream:
		t.stream, err = t.space.EditStream(t.name)
	}
	if err != nil {
		t.close(err)
	}
}

// close detaches the container, so that the rest of the value is read and discarded.
func (t *target) close(err error) {
	t.failed, t.list, t.set, t.scores, t.hash, t.stream = err, nil, nil, nil, nil, nil
}

func (t *target) element(b []byte) error {
	t.n++
	if t.list == nil {
		return nil
	}
	return t.list.Push(object.Tail, b)
}

func (t *target) member(b []byte) (err error) {
	t.n++
	if t.set != nil {
		_, err = t.set.Add(b)
	}
	return err
}

func (t *target) scored(member []byte, score float64) (err error) {
	t.n++
	if math.IsNaN(score) {
		return ErrDamaged
	}
	if t.scores != nil {
		_, err = t.scores.Put(member, score)
	}
	return err
}

func (t *target) field(name, value []byte) (err error) {
	t.n++
	if t.hash != nil {
		_, err = t.hash.Put(name, value)
	}
	return err
}

// decoder reads values.
type decoder struct {
	input
	target
	parts packed
}

// put decodes a value into the target key. The key must not exist, unless put is called within Space.Replace.
func (d *decoder) put(k kind) error {
	d.atMS = min(d.atMS, object.EndMaxMS)
	d.open(k)
	switch k {
	case kindString:
		d.value = d.string(d.value[:0])
		if d.n++; d.ok() && d.space != nil {
			d.failed = d.space.SetString(d.name, d.value, d.atMS)
		}
	case kindList, kindSet, kindHash, kindSortedSet, kindSortedSetText:
		d.plain(k)
	case kindListZiplists, kindListPacked:
		d.nodes(k)
	case kindHashZipmap, kindListZiplist, kindSetIntset, kindSortedZiplist, kindHashZiplist, kindHashPacked, kindSortedPacked, kindSetPacked:
		d.value = d.string(d.value[:0])
		if d.ok() {
			d.whole(k, d.value)
		}
	case kindStream, kindStream2, kindStream3, kindStream4, kindStream5:
		d.readStream(k)
		d.n++ // an empty stream is valid
	case kindHashValkey, kindHashTimed, kindHashTimedPacked:
		d.timedHash(k)
	case kindModule:
		d.module()
		return ErrModule
	default:
		d.fail(ErrVersion)
	}
	if d.n == 0 && d.ok() {
		return errEmpty
	}
	if d.ok() {
		return d.failed
	}
	return d.err
}

// check handles an error from the target.
func (d *decoder) check(err error) {
	switch {
	case err == ErrDamaged:
		d.fail(err)
	case err != nil:
		d.close(err)
	}
}

// plain reads a value that is stored as a plain sequence of elements.
func (d *decoder) plain(k kind) {
	for n := d.count(); n > 0 && d.ok(); n-- {
		d.key = d.string(d.key[:0])
		switch k {
		case kindHash:
			d.value = d.string(d.value[:0])
		case kindSortedSet:
			score := math.Float64frombits(d.uint64())
			if d.ok() {
				d.check(d.scored(d.key, score))
			}
			continue
		case kindSortedSetText:
			score := d.score()
			if d.ok() {
				d.check(d.scored(d.key, score))
			}
			continue
		}
		if !d.ok() {
			return
		}
		switch k {
		case kindList:
			d.check(d.element(d.key))
		case kindSet:
			d.check(d.member(d.key))
		case kindHash:
			d.check(d.field(d.key, d.value))
		}
	}
}

// nodes reads a quicklist, which is a list of packed nodes.
func (d *decoder) nodes(k kind) {
	const single = 1 // the node is a single large element
	for n := d.count(); n > 0 && d.ok(); n-- {
		form := uint64(0)
		if k == kindListPacked {
			form = d.count()
		}
		d.value = d.string(d.value[:0])
		switch {
		case !d.ok():
		case form == single:
			d.check(d.element(d.value))
		default:
			d.whole(k, d.value)
		}
	}
}

// whole reads a value or a list node that is stored as one packed string.
func (d *decoder) whole(k kind, b []byte) {
	p := &d.parts
	switch k {
	case kindHashZipmap:
		p.zipmap(b)
	case kindSetIntset:
		p.intset(b)
	case kindListZiplist, kindListZiplists, kindSortedZiplist, kindHashZiplist:
		p.ziplist(b)
	default:
		p.listpack(b)
	}
	for e, ok := p.next(); ok && d.ok(); e, ok = p.next() {
		switch k {
		case kindListZiplist, kindListZiplists, kindListPacked:
			d.check(d.element(e))
		case kindSetIntset, kindSetPacked:
			d.check(d.member(e))
		case kindSortedZiplist, kindSortedPacked:
			if score := p.must(); !p.damaged {
				d.check(d.scored(e, d.number(score)))
			}
		default:
			if value := p.must(); !p.damaged {
				d.check(d.field(e, value))
			}
		}
	}
	if p.damaged {
		d.fail(ErrDamaged)
	}
}

// module skips a module's data, and returns the module's name.
func (d *decoder) module() (name string) {
	name = moduleName(d.count())
	for d.ok() {
		switch d.count() {
		case moduleEnd:
			return name
		case moduleSigned, moduleUnsigned:
			d.count()
		case moduleFloat:
			d.take(4)
		case moduleDouble:
			d.take(8)
		case moduleString:
			d.skip()
		default:
			d.fail(ErrDamaged)
		}
	}
	return name
}

// moduleName decodes the nine 6-bit letters of a module ID. The remaining 10 bits are a version.
func moduleName(id uint64) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	var b [9]byte
	for i := range b {
		b[i] = letters[id>>(64-6*(i+1))&63]
	}
	return string(b[:])
}

func idOf(b []byte) object.ID {
	return object.ID{MS: binary.BigEndian.Uint64(b), Seq: binary.BigEndian.Uint64(b[8:])}
}
