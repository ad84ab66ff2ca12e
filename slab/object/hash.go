package object

// Hash is an open hash of fields and values. A small hash keeps its fields in insertion order.
type Hash container

// isTimed reports whether some fields have an expiry time. Only then can there be expired ones to hide.
func (h *Hash) isTimed() bool { return h.flags&flagTimed != 0 }

// Len returns the number of fields.
func (h *Hash) Len() int {
	if h.isTimed() {
		return h.main.len() - (*container)(h).countExpired()
	}
	return h.main.len()
}

// Get returns a field's value, borrowed until the next change.
func (h *Hash) Get(field []byte) (value []byte, ok bool) {
	p, ok := h.main.find(field)
	if !ok || h.isTimed() && (*container)(h).isExpired(field) {
		return nil, false
	}
	return h.main.value(p), true
}

// Has reports whether there is such a field.
func (h *Hash) Has(field []byte) bool {
	_, ok := h.main.find(field)
	return ok && !(h.isTimed() && (*container)(h).isExpired(field))
}

// Put sets a field's value and removes its expiry time. It reports whether the field is new.
func (h *Hash) Put(field, value []byte) (added bool, err error) {
	if h.isTimed() {
		return (*container)(h).putTimed(field, value, false)
	}
	return (*container)(h).putField(field, value)
}

// Update is like Put, but keeps the field's expiry time.
func (h *Hash) Update(field, value []byte) (added bool, err error) {
	if h.isTimed() {
		return (*container)(h).putTimed(field, value, true)
	}
	return (*container)(h).putField(field, value)
}

// putField stores a value without regard to expiry times.
func (c *container) putField(field, value []byte) (added bool, err error) {
	if !c.fits(field) || !c.fits(value) {
		return false, ErrTooLong
	}
	r := record{key: field, value: value}
	p, ok := c.main.find(field)
	if ok {
		err = c.main.replace(p, &r)
	} else {
		err = c.main.insert(p, &r)
	}
	if err != nil {
		return false, err
	}
	c.label(len(field), len(value))
	c.put(&c.main, &r)
	return !ok, nil
}

// Delete removes a field, and reports whether it was there.
func (h *Hash) Delete(field []byte) bool {
	c := (*container)(h)
	if !h.isTimed() {
		return c.removeKey(field)
	}
	expired := c.s.Over(c.clearExpiry(field))
	return c.removeKey(field) && !expired
}

// At returns the field and value at a rank from 0 to Len()-1, for random sampling.
func (h *Hash) At(rank int) (field, value []byte) {
	if h.HasExpired() {
		rank = (*container)(h).storedRank(rank)
	}
	p := h.main.place(rank)
	return h.main.key(p), h.main.value(p)
}

// All iterates over all fields.
func (h *Hash) All() Iter {
	i := h.main.iterate(0, h.main.len(), false)
	i.hidesExpired = h.HasExpired()
	return i
}

// Scan calls f with about `count` fields, starting at a cursor, and returns the next cursor, or 0 at the end. A field
// that exists throughout the scan is visited at least once.
func (h *Hash) Scan(cursor uint64, count int, f func(field, value []byte)) (next uint64) {
	hides := h.HasExpired()
	return h.main.scan(cursor, count, func(p place) {
		if field := h.main.key(p); !hides || !(*container)(h).isExpired(field) {
			f(field, h.main.value(p))
		}
	})
}
