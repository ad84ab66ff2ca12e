package object

import "github.com/pandabeardb/panda/slab"

// Replace gives a key a new value, as if the key had been removed first. The callback `fill` calls SetString, or gets the
// empty container from the Edit method for the new type. The callback must not use the key in any other way. If the
// callback fails, the key keeps its old value.
func (s *Space) Replace(name []byte, kind Type, fill func() error) error {
	k := s.closed(name)
	if kind == TypeString {
		err := fill()
		if err == nil {
			s.changes[len(s.changes)-1].What |= Made
		}
		return err
	}
	if s.used == len(s.open) {
		s.open = append(s.open, &container{s: s})
	}
	c := s.open[s.used]
	s.used++
	c.l, c.k, c.writes, s.editing = s.h.Under(k), *k, true, true
	c.open(kind, slab.Item{})
	c.expiresAtMS = s.newExpiresAtMS
	if s.store.LogsChanges() {
		c.logsSteps, c.steps = true, append(c.steps[:0], make([]byte, changeHead)...)
	}
	if err := fill(); err != nil {
		c.forget()
		return err
	}
	c.l.Settle()
	c.writes = false // hides the new container from Remove
	s.Remove(name)
	c.l, c.writes, c.elements = s.h.Under(&c.k), true, 0
	return c.save()
}
