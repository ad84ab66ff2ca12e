package rdb

import (
	"encoding/binary"
	"slices"

	"github.com/pandabeardb/panda/slab/object"
)

// A stream is stored as a series of listpacks. Each is preceded by its master ID, which is the ID of its first entry,
// and the entries store their IDs relative to it:
//
//	header: entry count, deleted count, master field count, master field names, 0
//	each entry: flags, two ID deltas, [field count, unless the fields are the master's],
//	            values or name-value pairs, element count
//
// The stream's length, its IDs and its consumer groups follow the listpacks.
const (
	entryDeleted    = 1
	entrySameFields = 2

	idSize = 16
)

// readStream reads a stream.
func (d *decoder) readStream(k kind) {
	for n := d.count(); n > 0 && d.ok(); n-- {
		d.key = d.string(d.key[:0])
		d.value = d.string(d.value[:0])
		if d.ok() && len(d.key) != idSize {
			d.fail(ErrDamaged)
		}
		if d.ok() {
			d.entries(idOf(d.key), d.value)
		}
	}
	length := d.count()
	last, first, deleted, added := d.id(), object.ID{}, object.ID{}, length
	if k >= kindStream2 {
		first, deleted, added = d.id(), d.id(), d.count()
	}
	if length != uint64(d.n) {
		d.fail(ErrDamaged)
	}
	if d.ok() && d.stream != nil {
		d.stream.SetHead(last, deleted, added)
		if d.n > 0 {
			e := d.stream.Range(0, 1, false)
			e.Next()
			first = e.ID()
		}
	}
	for n := d.count(); n > 0 && d.ok(); n-- {
		d.group(k, first)
	}
	if k >= kindStream4 {
		d.skipProducers()
	}
}

// skipProducers skips the data with which Redis 8 detects duplicate entries. This server does not detect them.
func (d *decoder) skipProducers() {
	d.count() // retention time and maximum number of IDs
	d.count()
	for n := d.count(); n > 0 && d.ok(); n-- {
		d.skip() // a producer
		for names := d.count(); names > 0 && d.ok(); names-- {
			d.skip()
			d.id()
		}
	}
	d.count() // counters of the IDs added and the duplicates found
	d.count()
}

func (d *decoder) id() object.ID { return object.ID{MS: d.count(), Seq: d.count()} }

// rawID reads an ID that is stored as 16 raw bytes.
func (d *decoder) rawID() object.ID { return idOf(d.take(idSize)) }

// entries reads one listpack.
func (d *decoder) entries(master object.ID, b []byte) {
	p := &d.parts
	p.listpack(b)
	p.integer() // number of entries
	p.integer() // number of deleted entries
	var names []byte
	fields := p.integer()
	for range fields {
		if names = object.AppendField(names, p.must()); p.damaged {
			break
		}
	}
	p.integer()
	for !p.damaged {
		flags, ok := p.next()
		if !ok {
			break
		}
		d.entry(p, string(flags), master, fields, names)
	}
	if p.damaged {
		d.fail(ErrDamaged)
	}
}

func (d *decoder) entry(p *packed, flags string, master object.ID, fields int64, names []byte) {
	if len(flags) != 1 || flags[0] < '0' || flags[0] > '0'+entryDeleted+entrySameFields {
		p.damaged = true
		return
	}
	f := flags[0] - '0'
	id := object.ID{MS: master.MS + uint64(p.integer()), Seq: master.Seq + uint64(p.integer())}
	d.blob = d.blob[:0]
	if f&entrySameFields != 0 {
		master := object.FieldsOf(names)
		for range fields {
			name, _ := master.Next()
			if d.blob = object.AppendField(object.AppendField(d.blob, name), p.must()); p.damaged {
				return
			}
		}
	} else {
		for range p.integer() {
			name := p.must()
			if d.blob = object.AppendField(object.AppendField(d.blob, name), p.must()); p.damaged {
				return
			}
		}
	}
	p.integer()
	if p.damaged || f&entryDeleted != 0 {
		return
	}
	d.n++
	if d.stream != nil {
		if last := d.stream.LastID(); d.n > 1 && !last.Less(id) {
			p.damaged = true
			return
		}
		d.check(d.stream.Add(id, d.blob))
	}
}

// group reads one consumer group: its pending entries, then its consumers with the pending IDs that each owns.
func (d *decoder) group(k kind, first object.ID) {
	d.key = d.string(d.key[:0])
	last, read := d.id(), int64(-1)
	if k >= kindStream2 {
		read = int64(d.count())
	} else if d.stream != nil {
		read = entriesRead(d.stream, first, last)
	}
	var g *object.Group
	if d.ok() && d.stream != nil {
		var err error
		if g, err = d.stream.MakeGroup(slices.Clone(d.key), last, read); err == nil && g == nil {
			err = ErrDamaged // duplicate group name
		}
		d.check(err)
	}
	var pending []object.Pending
	for n := d.count(); n > 0 && d.ok(); n-- {
		pending = append(pending, object.Pending{ID: d.rawID(), DeliveredMS: int64(d.uint64()), Times: d.count()})
	}
	left := len(pending)
	for n := d.count(); n > 0 && d.ok(); n-- {
		left -= d.consumer(k, g, pending)
	}
	if k >= kindStream5 && d.count() > 0 {
		d.fail(ErrVersion) // XNACK left entries without a consumer, which this server cannot represent
	}
	if left != 0 {
		d.fail(ErrDamaged)
	}
}

func (d *decoder) consumer(k kind, g *object.Group, pending []object.Pending) (n int) {
	d.key = d.string(d.key[:0])
	c := object.Consumer{Name: d.key, SeenMS: int64(d.uint64())}
	if c.ActiveMS = c.SeenMS; k >= kindStream3 {
		c.ActiveMS = int64(d.uint64())
	}
	if d.ok() && g != nil {
		d.check(g.SaveConsumer(&c))
	}
	for left := d.count(); left > 0 && d.ok(); left-- {
		id := d.rawID()
		i, ok := slices.BinarySearchFunc(pending, id, func(p object.Pending, id object.ID) int {
			switch {
			case p.ID == id:
				return 0
			case p.ID.Less(id):
				return -1
			}
			return 1
		})
		if !ok {
			d.fail(ErrDamaged)
			return n
		}
		n++
		if g != nil {
			d.check(g.Deliver(c, pending[i]))
		}
	}
	return n
}

// entriesRead estimates a group's entries-read counter as Redis does for a file that lacks it. It returns -1 if the
// group is in the middle of the stream.
func entriesRead(s *object.Stream, first, last object.ID) int64 {
	added := int64(s.Added())
	switch {
	case added == 0:
		return 0
	case !last.Less(s.LastID()) && !s.LastID().Less(last):
		return added
	case s.LastID().Less(last):
		return -1
	case s.Len() == 0:
		return added
	case last.Less(first):
		return added - int64(s.Len())
	case last == first:
		return added - int64(s.Len()) + 1
	}
	return -1
}

// nodeBytes and nodeEntries are Redis's default limits for one listpack of a stream.
const (
	nodeBytes   = 4096
	nodeEntries = 100
)

// appendStream appends a stream in the format of Redis 7.0.
func (e *Encoder) appendStream(dst []byte, s *object.Stream) []byte {
	e.nodes = e.nodes[:0]
	count := e.appendNodes(s)
	dst = appendLength(dst, uint64(count))
	dst = append(dst, e.nodes...)
	dst = appendLength(dst, uint64(s.Len()))
	dst = appendID(dst, s.LastID())
	first := object.ID{}
	if s.Len() > 0 {
		i := s.Range(0, 1, false)
		i.Next()
		first = i.ID()
	}
	dst = appendID(appendID(dst, first), s.MaxDeletedID())
	dst = appendLength(dst, s.Added())
	groups := s.Groups()
	dst = appendLength(dst, uint64(len(groups)))
	for _, g := range groups {
		dst = e.appendGroup(dst, g)
	}
	return dst
}

func appendID(dst []byte, id object.ID) []byte { return appendLength(appendLength(dst, id.MS), id.Seq) }

func appendRawID(dst []byte, id object.ID) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(dst, id.MS), id.Seq)
}

// appendNodes encodes the entries as listpacks, and returns the number of listpacks.
func (e *Encoder) appendNodes(s *object.Stream) (count int) {
	var master object.ID
	var names []byte
	entries := 0
	flush := func() {
		if entries == 0 {
			return
		}
		e.pack.finish(entries)
		e.nodes = e.appendString(e.nodes, appendRawID(nil, master))
		e.nodes = e.appendString(e.nodes, e.pack.b)
		entries = 0
		count++
	}
	for i := s.Range(0, s.Len(), false); i.Next(); {
		if entries == nodeEntries || len(e.pack.b) >= nodeBytes {
			flush()
		}
		id := i.ID()
		if entries == 0 {
			master, names = id, e.beginNode(names[:0], i.Fields())
		}
		e.appendEntry(master, id, names, i.Fields())
		entries++
	}
	flush()
	return count
}

// beginNode begins a listpack with the fields of its first entry, and returns their names.
func (e *Encoder) beginNode(names []byte, fields object.Fields) []byte {
	p := &e.pack
	p.begin()
	p.integer(0) // entry count, which finish fills in
	p.integer(0)
	p.integer(int64(fields.Count() / 2))
	for name, ok := fields.Next(); ok; name, ok = fields.Next() {
		p.text(name)
		names = object.AppendField(names, name)
		fields.Next()
	}
	p.integer(0)
	return names
}

func (e *Encoder) appendEntry(master, id object.ID, names []byte, fields object.Fields) {
	p, count, flags := &e.pack, fields.Count()/2, 0
	if sameNames(names, fields) {
		flags = entrySameFields
	}
	p.integer(int64(flags))
	p.integer(int64(id.MS - master.MS))
	p.integer(int64(id.Seq - master.Seq))
	elements := 3 + count
	if flags == 0 {
		p.integer(int64(count))
		elements += 1 + count
	}
	for name, ok := fields.Next(); ok; name, ok = fields.Next() {
		if flags == 0 {
			p.text(name)
		}
		value, _ := fields.Next()
		p.text(value)
	}
	p.integer(int64(elements))
}

func sameNames(names []byte, fields object.Fields) bool {
	master := object.FieldsOf(names)
	for {
		a, more := master.Next()
		b, ok := fields.Next()
		if !more || !ok {
			return more == ok
		}
		if string(a) != string(b) {
			return false
		}
		fields.Next()
	}
}

func (e *Encoder) appendGroup(dst []byte, g *object.Group) []byte {
	dst = e.appendString(dst, g.Name())
	dst = appendID(dst, g.LastID)
	dst = appendLength(dst, uint64(g.EntriesRead))
	le := binary.LittleEndian
	pending := g.PendingFrom(object.ID{}, -1)
	dst = appendLength(dst, uint64(len(pending)))
	for _, p := range pending {
		dst = le.AppendUint64(appendRawID(dst, p.ID), uint64(p.DeliveredMS))
		dst = appendLength(dst, p.Times)
	}
	consumers := g.Consumers()
	dst = appendLength(dst, uint64(len(consumers)))
	for _, c := range consumers {
		dst = le.AppendUint64(e.appendString(dst, c.Name), uint64(c.SeenMS))
		own := g.PendingOf(c, object.ID{}, -1)
		dst = appendLength(dst, uint64(len(own)))
		for _, p := range own {
			dst = appendRawID(dst, p.ID)
		}
	}
	return dst
}
