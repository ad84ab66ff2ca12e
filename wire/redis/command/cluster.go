package command

// clusterSession provides the information that commands need about the node's cluster.
type clusterSession interface {
	InCluster() bool
	OwnsKey(routed, key []byte) bool
	HasPartialKeyspace() bool
}

// InCluster reports whether the node belongs to a cluster that routes requests by key. Such a cluster has only database
// 0.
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

// SpansKeyspace reports whether a command must see all keys to give a correct result.
func (r *Spec) SpansKeyspace() bool {
	switch r.Name {
	case "keys", "scan", "dbsize", "flushall", "flushdb":
		return true
	}
	return false
}

// ChecksACLWhileRunning reports whether a command accesses keys or commands that its request does not name. The node
// that executes such a command needs the user's rules.
func (r *Spec) ChecksACLWhileRunning() bool {
	return r.Scripts || r.Name == "sort" || r.Name == "sort_ro"
}

// AsUser is the command with which a node forwards a request together with the user's rules:
//
//	PANDA.AS user rules command [argument ...]
//
// Only sessions between nodes accept it. A node of version 0.3.0 refuses it as unknown, so the
// request never runs without the rules.
const AsUser = "PANDA.AS"

// EveryNode is a section name for INFO. If it is the first section, a forwarding node replies with an array that holds
// the INFO of each live node. Any other server ignores it as an unknown section.
const EveryNode = "every-node"
