package hashes

import (
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// The per-field replies of the field expiry commands.
const (
	noField    = -2
	noExpiry   = -1
	notChanged = 0
	changed    = 1
	deleted    = 2
)

// expiredPerWrite is the base number of expired fields that a write removes. The write removes one more field for each
// of its arguments, so that writers cannot outpace the background removal.
const expiredPerWrite = 128

// RemoveExpired removes expired fields of a locked key, up to the given number, and reports whether more remain.
func RemoveExpired(c *command.Call, key []byte, most int) (more bool) {
	h, err := c.Space.EditHash(key)
	if err != nil || h.RemoveExpired(most) == 0 {
		return false
	}
	c.Notify(command.ClassHash, "hexpired", key)
	if more = h.HasExpired(); !more {
		removeIfEmpty(c, key, h)
	}
	return more
}

// removeIfEmpty removes a hash that has lost its last live field, including any remaining expired fields.
func removeIfEmpty(c *command.Call, key []byte, h *object.Hash) {
	if h.Len() == 0 {
		if h.HasExpired() {
			c.Space.Remove(key)
		}
		c.Notify(command.ClassGeneric, "del", key)
	}
}

// fieldChanges records what a command has done to expiry times.
type fieldChanges struct {
	c                           *command.Call
	h                           *object.Hash
	expired, persisted, deleted bool
	err                         error
}

// expire sets the expiry time of an existing field, or deletes the field if that time has passed.
func (x *fieldChanges) expire(field []byte, atMS int64) (reply int64) {
	if x.c.Space.Over(atMS) {
		x.deleted = x.h.Delete(field) || x.deleted
		return deleted
	}
	if err := x.h.Expire(field, atMS); err != nil {
		x.err = err
		return notChanged
	}
	x.expired = true
	return changed
}

// set stores a field's value and expiry time. After an error the field has its old value, or is still missing.
func (x *fieldChanges) set(field, value []byte, atMS int64) {
	h := x.h
	if !h.Has(field) || x.c.Space.Over(atMS) {
		if _, x.err = h.Update(field, value); x.err == nil && x.expire(field, atMS) == notChanged {
			h.Delete(field) // a new field must not remain without an expiry
		}
		return
	}
	oldMS := h.ExpiresAtMS(field)
	if x.err = h.Expire(field, atMS); x.err != nil {
		return
	}
	if _, x.err = h.Update(field, value); x.err == nil || h.Expire(field, oldMS) != nil {
		x.expired = true
	}
}

// persist removes the expiry time of an existing field.
func (x *fieldChanges) persist(field []byte) (reply int64) {
	if x.h.ExpiresAtMS(field) == 0 {
		return noExpiry
	}
	x.err, x.persisted = x.h.Expire(field, 0), true
	return changed
}

// finish sends the notifications. An error replaces the reply.
func (x *fieldChanges) finish() {
	c, key := x.c, x.c.Args[1]
	if x.expired {
		c.Notify(command.ClassHash, "hexpire", key)
	}
	if x.persisted {
		c.Notify(command.ClassHash, "hpersist", key)
	}
	if x.deleted {
		c.Notify(command.ClassHash, "hdel", key)
		removeIfEmpty(c, key, x.h)
	}
	if x.err != nil {
		c.Buf = c.Buf[:c.Start]
		c.Fail(x.err)
	}
}

func expireFields(c *command.Call, unit timeUnit) {
	h, ok := edit(c)
	if !ok {
		return
	}
	atMS, ok := unit.parse(c, 2)
	if !ok {
		return
	}
	fields, condition := parseExpireArgs(c)
	if fields == nil {
		return
	}
	x := fieldChanges{c: c, h: h}
	c.Array(len(fields))
	for _, field := range fields {
		switch {
		case !h.Has(field):
			c.Int(noField)
		case !condition.allows(h.ExpiresAtMS(field), atMS):
			c.Int(notChanged)
		default:
			c.Int(x.expire(field, atMS))
		}
	}
	x.finish()
}

func persistFields(c *command.Call) {
	h, ok := edit(c)
	if !ok {
		return
	}
	fields, ok := onlyFields(c)
	if !ok {
		return
	}
	x := fieldChanges{c: c, h: h}
	c.Array(len(fields))
	for _, field := range fields {
		if h.Has(field) {
			c.Int(x.persist(field))
		} else {
			c.Int(noField)
		}
	}
	x.finish()
}

func showExpiry(c *command.Call, unit timeUnit) {
	h, ok := read(c)
	if !ok {
		return
	}
	fields, ok := onlyFields(c)
	if !ok {
		return
	}
	c.Array(len(fields))
	for _, field := range fields {
		if h == nil || !h.Has(field) {
			c.Int(noField)
		} else if atMS := h.ExpiresAtMS(field); atMS == 0 {
			c.Int(noExpiry)
		} else {
			c.Int(unit.show(c, atMS))
		}
	}
}

func getAndDelete(c *command.Call) {
	h, ok := edit(c)
	if !ok {
		return
	}
	fields, ok := onlyFields(c)
	if !ok {
		return
	}
	x := fieldChanges{c: c, h: h}
	c.Array(len(fields))
	for _, field := range fields {
		reply(c, h, field)
		x.deleted = h.Delete(field) || x.deleted
	}
	x.finish()
}

func getAndExpire(c *command.Call) {
	var o fieldOptions
	h, ok := edit(c)
	if !ok || !o.parse(c, false) {
		return
	}
	x := fieldChanges{c: c, h: h}
	c.Array(len(o.words))
	for _, field := range o.words {
		reply(c, h, field)
		switch {
		case !o.hasTime || !h.Has(field):
		case o.keyword:
			x.persist(field)
		default:
			x.expire(field, o.atMS)
		}
	}
	x.finish()
}

func setAndExpire(c *command.Call) {
	var o fieldOptions
	if !o.parse(c, true) {
		return
	}
	h, ok := edit(c)
	if !ok {
		return
	}
	if err := c.Space.MayExpireFields(); err != nil && o.atMS != 0 {
		c.Fail(err)
		return
	}
	if !o.allows(h) {
		c.Int(0)
		return
	}
	x := fieldChanges{c: c, h: h}
	for i := 0; i < len(o.words) && x.err == nil; i += 2 {
		field, value := o.words[i], o.words[i+1]
		switch {
		case !o.hasTime:
			_, x.err = h.Put(field, value)
		case o.atMS == 0:
			_, x.err = h.Update(field, value)
		default:
			x.set(field, value, o.atMS)
		}
	}
	c.Notify(command.ClassHash, "hset", c.Args[1])
	c.Int(1)
	x.finish()
}

// The predicate `allows` reports whether the conditions of HSETEX hold.
func (o *fieldOptions) allows(h *object.Hash) bool {
	if (o.newKey || o.key) && (h.Len() > 0) != o.key {
		return false
	}
	for i := 0; i < len(o.words) && (o.newFields || o.fields); i += 2 {
		if h.Has(o.words[i]) != o.fields {
			return false
		}
	}
	return true
}
