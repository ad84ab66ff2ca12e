package object

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/slab"
)

// The expiry times of a hash's fields are entries of the hash's second sequence (container.side), two for each field:
//
//	key                     value
//	0, time 8, field                   in the order of expiry
//	1, field                time 8
//
// Times are milliseconds since the epoch, with the highest byte first. The item has a copy of the earliest time, so a
// hash without expired fields is read as fast as any other. The fields themselves stay in the item as long as there
// are few of them.
const (
	keyByTime  = 0
	keyByField = 1
	timeSize   = 8

	timedLeafAt = slab.ObjectDue + timeSize
)

// ExpiresAtMS returns the expiry time of an existing field, or 0 if it has none.
func (h *Hash) ExpiresAtMS(field []byte) int64 {
	if !h.isTimed() {
		return 0
	}
	return (*container)(h).expiryOf(field)
}

// EarliestExpiryMS returns the earliest expiry time of all fields, including expired ones, or 0 if no field has an
// expiry time.
func (h *Hash) EarliestExpiryMS() int64 {
	if !h.isTimed() {
		return 0
	}
	return int64(binary.LittleEndian.Uint64(h.v[slab.ObjectDue:]))
}

// HasExpired reports whether any field has expired, so that RemoveExpired has work to do.
func (h *Hash) HasExpired() bool { return h.isTimed() && h.s.Over(h.EarliestExpiryMS()) }

// MayExpireFields returns an error if Expire would currently refuse to set any expiry time.
func (s *Space) MayExpireFields() error {
	if s.store.HasOldPeers() {
		return ErrOldPeers
	}
	return nil
}

// Expire sets the expiry time of an existing field, or removes it if atMS is 0. After an error the field is unchanged.
func (h *Hash) Expire(field []byte, atMS int64) error {
	c := (*container)(h)
	if atMS != 0 {
		if err := c.s.MayExpireFields(); err != nil {
			return err
		}
	}
	atMS = min(atMS, EndMaxMS)
	if err := c.setExpiry(field, atMS); err != nil {
		return err
	}
	c.noteExpiry(field, atMS)
	return nil
}

// RemoveExpired removes expired fields, up to the given number, and returns how many it removed.
func (h *Hash) RemoveExpired(most int) (removed int) {
	c := (*container)(h)
	for ; removed < most && h.HasExpired(); removed++ {
		c.s.taken = append(c.s.taken[:0], c.side.key(c.side.place(0))[1+timeSize:]...)
		c.clearExpiry(c.s.taken)
		c.removeKey(c.s.taken)
	}
	c.s.shared.ExpiredFields.Add(int64(removed))
	return removed
}

// isExpiredHash reports whether an item is a hash whose fields have all expired. Commands treat it as a missing key.
func (s *Space) isExpiredHash(it slab.Item) bool { return it.IsObject() && s.hasOnlyExpiredFields(it) }

func (s *Space) hasOnlyExpiredFields(it slab.Item) bool {
	if s.restores || !it.IsDue(s.nowMS) {
		return false
	}
	return (*Hash)(s.probeOf(it)).Len() == 0
}

// probeOf opens a container for a brief look. The result is valid until the next call.
func (s *Space) probeOf(it slab.Item) *container {
	if s.probe == nil {
		s.probe = &container{s: s}
	}
	s.probe.open(typeOf(it), it)
	return s.probe
}

func (c *container) keyOfField(field []byte) []byte {
	c.s.groupKey = append(append(c.s.groupKey[:0], keyByField), field...)
	return c.s.groupKey
}

func (c *container) keyOfTime(atMS int64, field []byte) []byte {
	c.s.groupKey = append(binary.BigEndian.AppendUint64(append(c.s.groupKey[:0], keyByTime), uint64(atMS)), field...)
	return c.s.groupKey
}

func (c *container) expiryOf(field []byte) int64 {
	if p, ok := c.side.seek(nil, c.keyOfField(field)); ok {
		return int64(binary.BigEndian.Uint64(c.side.value(p)))
	}
	return 0
}

func (c *container) isExpired(field []byte) bool {
	return (*Hash)(c).HasExpired() && c.s.Over(c.expiryOf(field))
}

func (c *container) countExpired() int {
	if !(*Hash)(c).HasExpired() {
		return 0
	}
	p, _ := c.side.seek(nil, c.keyOfTime(c.s.nowMS+1, nil))
	return c.side.rank(p)
}

// storedRank converts a rank among the unexpired fields to a rank among all fields.
func (c *container) storedRank(rank int) int {
	if c.liveRanks == nil || c.writes {
		c.liveRanks = c.liveRanks[:0]
		for e := (*Hash)(c).All(); e.Next(); {
			c.liveRanks = append(c.liveRanks, e.rank)
		}
	}
	return c.liveRanks[rank]
}

// putTimed implements Put and Update for a hash with expiry times.
func (c *container) putTimed(field, value []byte, keepsExpiry bool) (added bool, err error) {
	atMS := c.expiryOf(field)
	if added, err = c.putField(field, value); err != nil || atMS == 0 {
		return added, err
	}
	if added = c.s.Over(atMS); added || !keepsExpiry {
		c.clearExpiry(field)
		atMS = 0
	}
	c.noteExpiry(field, atMS)
	return added, nil
}

// setExpiry stores a field's expiry time, or removes it.
func (c *container) setExpiry(field []byte, atMS int64) error {
	if atMS == 0 {
		c.clearExpiry(field)
		return nil
	}
	if err := c.widenHash(); err != nil {
		return err
	}
	old := c.expiryOf(field)
	if old == atMS {
		return nil
	}
	if err := c.insertSide(c.keyOfTime(atMS, field), nil); err != nil {
		return err
	}
	value := binary.BigEndian.AppendUint64(c.s.score[:0], uint64(atMS))
	if old != 0 {
		p, _ := c.side.seek(nil, c.keyOfField(field))
		copy(c.side.value(p), value)
		c.removeSide(c.keyOfTime(old, field))
	} else if err := c.insertSide(c.keyOfField(field), value); err != nil {
		c.removeSide(c.keyOfTime(atMS, field))
		return err
	}
	c.updateEarliest()
	return nil
}

// clearExpiry removes a field's expiry time, and returns it.
func (c *container) clearExpiry(field []byte) (atMS int64) {
	if atMS = c.expiryOf(field); atMS != 0 {
		c.removeSide(c.keyOfField(field))
		c.removeSide(c.keyOfTime(atMS, field))
		c.updateEarliest()
	}
	return atMS
}

func (c *container) insertSide(key, value []byte) error {
	p, _ := c.side.seek(nil, key)
	return c.side.insert(p, &record{key: key, value: value})
}

func (c *container) removeSide(key []byte) {
	p, _ := c.side.seek(nil, key)
	c.side.remove(p, 1)
}

func (c *container) updateEarliest() {
	if c.flags &^= flagTimed; c.side.len() > 0 {
		c.flags |= flagTimed
		binary.LittleEndian.PutUint64(c.v[slab.ObjectDue:], binary.BigEndian.Uint64(c.side.key(c.side.place(0))[1:]))
	}
}

// widenHash enlarges the header in a hash's item, so that the header can refer to a second tree and hold the earliest
// expiry time.
func (c *container) widenHash() error {
	size := 0
	if !c.main.inTree {
		size = leafHead + c.small().used()
	}
	if len(c.v) < timedLeafAt+size {
		if err := c.resize(timedLeafAt + size); err != nil {
			return err
		}
	}
	if c.flags&flagWide == 0 {
		copy(c.v[timedLeafAt:], c.v[smallAt:smallAt+size])
		clear(c.v[smallAt:timedLeafAt])
		c.flags |= flagWide
		c.newID()
	}
	return nil
}

// syncExpiry updates the store's count of hashes with expiry times.
func (c *container) syncExpiry() {
	if c.linked && (c.v[1]^c.flags)&flagTimed != 0 {
		c.l.SetTimed(c.it, c.flags&flagTimed != 0)
	}
}

func (c *container) noteExpiry(field []byte, atMS int64) {
	c.changed = true
	if c.logsSteps {
		c.steps = appendExpiry(c.steps, field, atMS)
	}
}

func appendExpiry(dst, field []byte, atMS int64) []byte {
	return binary.AppendUvarint(appendString(append(dst, stepExpire), field), uint64(atMS))
}

// restoreExpiry applies a stepExpire. The field may be missing from a snapshot, if a later step drops it.
func (c *container) restoreExpiry(field []byte, atMS int64) error {
	if _, ok := c.main.find(field); !ok {
		return nil
	}
	return c.setExpiry(field, atMS)
}
