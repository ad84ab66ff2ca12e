package command

// clusterSession is what commands need to know about the node's cluster.
type clusterSession interface {
	InCluster() bool
	OwnsKey(routed, key []byte) bool
	HasPartialKeyspace() bool
}

// InCluster reports whether the node belongs to a cluster that routes requests by key, and has database 0 only.
func (c *Call) InCluster() bool {
	s, ok := c.Session.(clusterSession)
	return ok && s.InCluster()
}

// OwnsKey reports whether this node owns a key that the request does not name. Call it only in a cluster.
func (c *Call) OwnsKey(key []byte) bool { return c.Session.(clusterSession).OwnsKey(c.Args[1], key) }

// HasPartialKeyspace reports whether this node holds only a part of the keys that its clients see.
func (c *Call) HasPartialKeyspace() bool {
	s, ok := c.Session.(clusterSession)
	return ok && s.HasPartialKeyspace()
}

// SpansKeyspace reports whether the result of a command is wrong unless it covers all keys.
func (r *Spec) SpansKeyspace() bool {
	switch r.Name {
	case "keys", "scan", "dbsize", "flushall", "flushdb":
		return true
	}
	return false
}

// ChecksACLWhileRunning reports whether a command reaches keys or commands that its request does not
// name, so that the node that executes it needs the user's rules.
func (r *Spec) ChecksACLWhileRunning() bool {
	return r.Scripts || r.Name == "sort" || r.Name == "sort_ro"
}

// AsUser is the command with which a node forwards such a request:
//
//	PANDA.AS user rules command [argument ...]
//
// Only sessions between nodes accept it. A node of version 0.3.0 refuses it as unknown, so the
// request never runs without the rules.
const AsUser = "PANDA.AS"

// Deliveries keeps the elements of blocking pops from being lost between the owner and a client; see cluster/replica.
type Deliveries interface {
	// Deliver records an element. via is the node through which the client is connected, or 0.
	Deliver(via, db uint16, left bool, key, element []byte) (id uint64)
	// Replied says that the replies with the elements will be written to the connection fd when the barrier has been passed.
	Replied(ids []uint64, fd int, barrier uint64)
	// Settle says that the client has taken charge of the elements, if their replies have reached it on the connection fd.
	// It returns how many of the first ids need no further call.
	Settle(ids []uint64, fd int) (n int)
	// IsOpen reports whether the element is neither settled nor on its way back.
	IsOpen(id uint64) bool
	// Return has the element put back onto its list.
	Return(id uint64)
}

// Deliver reports an element that a blocking pop removes for the client. Within a transaction or script it does nothing.
func (c *Call) Deliver(left bool, key, element []byte) {
	if s, ok := c.Session.(interface{ Deliver(bool, []byte, []byte) }); ok && c.MayWait {
		s.Deliver(left, key, element)
	}
}
