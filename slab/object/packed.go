package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// openAs opens a container. It returns nil and no error if the key does not exist and the parameter `writes` is false.
func (s *Space) openAs(name []byte, kind Type, writes bool) (*container, error) {
	k := s.find(name)
	if c := s.opened(k); c != nil {
		if c.kind != kind {
			return nil, ErrWrongType
		}
		return c, nil
	}
	if s.used == len(s.open) {
		s.open = append(s.open, &container{s: s})
	}
	c := s.open[s.used]
	c.l = s.h.Under(k)
	it, found := c.l.Find(s.nowMS)
	if found == slab.Hit {
		if typeOf(it) != kind {
			return s.openOverOtherType(name, it, kind, writes)
		}
		if !s.noTouch {
			c.l.Accessed(it, s.nowMS)
		}
	} else if !writes {
		c.l.Settle()
		return nil, nil
	}
	if writes {
		c.l.WillChange()
	}
	s.used++
	c.k, c.writes, s.editing = *k, writes, s.editing || writes
	c.open(kind, it)
	if it.IsNil() && s.newExpiresAtMS != 0 {
		c.expiresAtMS = s.newExpiresAtMS
	}
	if writes && s.store.LogsChanges() {
		c.logsSteps, c.steps = true, append(c.steps[:0], make([]byte, changeHead)...)
	}
	return c, nil
}

// openOverOtherType implements openAs for a key whose item has another type.
func (s *Space) openOverOtherType(name []byte, it slab.Item, kind Type, writes bool) (*container, error) {
	switch {
	case !s.isExpiredHash(it):
		return nil, ErrWrongType
	case !writes:
		return nil, nil
	}
	s.Remove(name)
	return s.openAs(name, kind, writes)
}

// opened returns the container that is open for writing under a key, or nil.
func (s *Space) opened(k *slab.Key) *container {
	if !s.editing { // a command may read thousands of containers
		return nil
	}
	for _, c := range s.open[:s.used] {
		if c.writes && c.k.Hash == k.Hash && c.k.DB == k.DB && string(c.k.Bytes) == string(k.Bytes) {
			return c
		}
	}
	return nil
}

// save commits the container's changes as one effect, and removes the key if the container is empty.
func (c *container) save() error {
	if !c.writes {
		return nil
	}
	c.writes = false
	defer c.l.Settle()
	s := c.s
	switch {
	case c.v == nil && !(c.changed && c.kind == TypeStream): // a new container that stayed empty
		return nil
	case c.v == nil:
		if err := c.resize(c.leafAt() + leafHead); err != nil {
			c.discard()
			return err
		}
	}
	c.sync()
	empty := c.main.len() == 0 && c.kind != TypeStream
	switch {
	case !c.linked && (empty || !c.changed):
		c.discard()
	case !c.changed:
	case empty:
		it, _ := c.l.Find(s.nowMS)
		c.l.Remove(it)
		c.note(Removed)
	case c.linked:
		if c.flags&flagWide != 0 {
			c.l.Weigh(c.it, c.main.bytes+c.side.bytes)
		}
		c.l.Changed(c.it, c.change())
		c.note(Written)
	default:
		c.weighNew()
		if !c.l.PutObject(c.it, s.nowMS, c.change()) {
			c.main.clear()
			c.side.clear()
			return ErrMemory
		}
		c.note(Written | Made)
	}
	return nil
}

func (c *container) note(what What) {
	c.s.changes = append(c.s.changes, Change{c.k.DB, c.k.Bytes, c.kind, what, c.elements})
}

// discard frees a container that is not in the index. A new stream can have the nodes of its groups, but no item yet.
func (c *container) discard() {
	c.main.clear()
	c.side.clear()
	if c.v != nil {
		c.s.h.Discard(c.it)
	}
}

// forget closes a container whose key is being overwritten or removed.
func (c *container) forget() {
	c.writes = false
	if c.linked {
		c.sync()
	} else {
		c.discard()
	}
	c.l.Settle()
}

// weighNew records the memory of the nodes of a container that is not in the index yet.
func (c *container) weighNew() {
	if c.flags&flagWide != 0 {
		binary.LittleEndian.PutUint64(c.v[slab.ObjectBytes:], uint64(c.main.bytes+c.side.bytes))
	}
}
