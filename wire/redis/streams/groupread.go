package streams

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// readGroup replies with a consumer's entries from one stream, and reports whether it has written any reply. The stream
// and the group exist.
func (r *reading) readGroup(c *command.Call, key []byte, after object.ID) (has bool, err error) {
	s, err := c.Space.EditStream(key)
	if err != nil {
		return false, err
	}
	g := s.Group(r.group)
	if after == newOnly && !g.LastID.Less(lastEntry(s)) {
		if c.Ready == nil && !c.Redis70 { // see noteAttempt
			_, err = consumerNamed(c, key, g, r.consumer, false)
		}
		return false, err
	}
	consumer, err := consumerNamed(c, key, g, r.consumer, after == newOnly && !r.noAck)
	if err != nil {
		return false, err
	}
	start := c.Mark()
	if begin(c, key); after == newOnly {
		err = r.deliver(c, s, g, consumer)
	} else {
		err = r.repeat(c, s, g, consumer, after)
	}
	if err != nil {
		c.Buf = c.Buf[:start]
	}
	return err == nil, err
}

// noteAttempt records a consumer even if it gets no entries, as Redis does since 7.2. It returns false after writing an
// error.
func noteAttempt(c *command.Call, key []byte, g *object.Group, name []byte) bool {
	if c.Redis70 {
		return true
	}
	_, err := consumerNamed(c, key, g, name, false)
	if err != nil {
		c.Buf = c.Buf[:c.Start]
		c.Fail(err)
	}
	return err == nil
}

// consumerNamed finds or creates a consumer and updates its seen time. If `active` is set, it also updates the
// consumer's active time.
func consumerNamed(c *command.Call, key []byte, g *object.Group, name []byte, active bool) (object.Consumer, error) {
	consumer, ok := g.Consumer(name)
	if !ok {
		consumer = object.Consumer{Name: name, ActiveMS: -1}
	}
	if consumer.SeenMS = c.NowMS; active {
		consumer.ActiveMS = c.NowMS
	}
	err := g.SaveConsumer(&consumer)
	if !ok && err == nil {
		c.Notify(command.ClassStream, "xgroup-createconsumer", key)
	}
	return consumer, err
}

// The method `deliver` replies with the entries that are new to the group, and adds them to the consumer's pending
// entries. If memory runs out, it delivers fewer entries, and fails only if it cannot deliver any.
func (r *reading) deliver(c *command.Call, s *object.Stream, g *object.Group, to object.Consumer) error {
	first := rankAfter(s, g.LastID)
	n := r.most(s.Len() - first)
	ids := make([]object.ID, 0, n)
	for e := s.Range(first, n, false); e.Next(); {
		ids = append(ids, e.ID())
	}
	for i, id := range ids {
		if !r.noAck {
			if err := g.Deliver(to, object.Pending{ID: id, DeliveredMS: c.NowMS, Times: 1}); err != nil {
				if n = i; n == 0 {
					return err
				}
				break
			}
		}
		countRead(c, s, g, id)
		g.LastID = id
	}
	c.Array(n)
	for e := s.Range(first, n, false); e.Next(); {
		writeEntry(c, e.ID(), e.Fields())
	}
	return g.Save()
}

// countRead counts the entry that follows a group's last ID as read.
func countRead(c *command.Call, s *object.Stream, g *object.Group, id object.ID) {
	if g.EntriesRead >= 0 && (c.Redis70 && !hasGaps(s, id) || !c.Redis70 && !hasSkipped(s, g)) {
		g.EntriesRead++
	} else if s.Added() > 0 {
		g.EntriesRead = entriesUpTo(s, id)
	}
}

// The method `repeat` replies with the consumer's pending entries after an ID.
func (r *reading) repeat(c *command.Call, s *object.Stream, g *object.Group, to object.Consumer, after object.ID) error {
	list := []object.Pending(nil)
	if from, ok := after.Next(); ok {
		count := -1
		if r.count > 0 {
			count = r.count
		}
		list = g.PendingOf(to, from, count)
	}
	c.Array(len(list))
	for _, p := range list {
		fields, ok := s.Entry(p.ID)
		if !ok { // the entry was deleted
			c.Array(2)
			writeID(c, p.ID)
			c.NullArray()
			continue
		}
		writeEntry(c, p.ID, fields)
		if err := g.Deliver(to, object.Pending{ID: p.ID, DeliveredMS: c.NowMS, Times: p.Times + 1}); err != nil {
			return err
		}
	}
	return nil
}

// The constant `unknown` means that a group has read an unknown number of entries.
const unknown = -1

// hasGaps reports whether an entry at or after an ID has been deleted.
func hasGaps(s *object.Stream, from object.ID) bool {
	deleted := s.MaxDeletedID()
	return s.Len() > 0 && deleted != (object.ID{}) && !deleted.Less(from)
}

// hasSkipped reports whether an entry after a group's last delivered entry may have been trimmed or deleted.
func hasSkipped(s *object.Stream, g *object.Group) bool {
	return hasGaps(s, g.LastID) || s.Len() == 0 || g.LastID.Less(firstEntry(s))
}

// entriesUpTo returns how many entries were ever added up to an ID, or the constant `unknown`.
func entriesUpTo(s *object.Stream, id object.ID) int64 {
	added, last := int64(s.Added()), s.LastID()
	switch {
	case added == 0:
		return 0
	case s.Len() == 0 && !last.Less(id), id == last:
		return added
	case last.Less(id):
		return unknown
	}
	first, deleted := firstEntry(s), s.MaxDeletedID()
	if deleted != (object.ID{}) && !deleted.Less(first) {
		return unknown
	}
	switch {
	case id.Less(first):
		return added - int64(s.Len())
	case id == first:
		return added - int64(s.Len()) + 1
	}
	return unknown
}

// writeLag writes the number of entries that a group has not read, or null if that is unknown. The number is negative
// if a client has set ENTRIESREAD above the number of entries added.
func writeLag(c *command.Call, s *object.Stream, g *object.Group) {
	added, read := int64(s.Added()), g.EntriesRead
	if added == 0 {
		c.Int(0)
		return
	}
	if read < 0 || hasGaps(s, g.LastID) || !c.Redis70 && hasSkipped(s, g) {
		read = entriesUpTo(s, g.LastID)
	}
	if read < 0 {
		c.Null()
		return
	}
	c.Int(added - read)
}
