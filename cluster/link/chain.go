package link

// A chain records which requests of the current chain were refused. The sender retries those, so a later request for
// the same slot must be refused too, even if the node has begun to serve the slot in between.
type chain struct {
	slots map[uint16]bool // nil until a request is refused
	many  bool            // a refused request had further slots, which its header does not name
}

// refuse records a refused request.
func (c *chain) refuse(r *request) {
	if c.slots == nil {
		c.slots = map[uint16]bool{}
	}
	c.slots[r.slot] = true
	c.many = c.many || r.flags&flagMany != 0
}

// wouldOvertake reports whether a request may share a slot with a refused one.
func (c *chain) wouldOvertake(r *request) bool {
	return c.slots != nil && (c.many || r.flags&flagMany != 0 || c.slots[r.slot])
}
