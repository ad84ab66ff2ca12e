package member

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"github.com/pandabeardb/panda/cluster/route"
)

// A service is a kind of byte stream between two members, such as the Raft messages of MySQL's shards.

// A ServiceHandler serves a stream that another member opened with DialService. The handler owns conn.
type ServiceHandler func(from route.NodeID, service string, conn net.Conn)

// HandleServices sets the handler for all services. The handler is called on a new goroutine for each stream. If the
// handler is nil, streams are refused.
func (n *Node) HandleServices(serve ServiceHandler) { n.services.Store(&serve) }

// DialService opens an authenticated stream to another member's ServiceHandler.
func (n *Node) DialService(ctx context.Context, to route.NodeID, service string) (net.Conn, error) {
	m := n.State().Member(to)
	if m == nil {
		return nil, fmt.Errorf("node %d is not a member", to)
	}
	ctx, cancel := context.WithTimeout(ctx, answerMax)
	defer cancel()
	return n.control.dialStream(ctx, controlAddress(m.Address), "/service/"+service)
}

func (c *control) serveService(w http.ResponseWriter, r *http.Request) {
	serve := c.node.services.Load()
	if serve == nil || *serve == nil {
		http.Error(w, "this node does not serve MySQL for the cluster", http.StatusServiceUnavailable)
		return
	}
	var from route.NodeID
	_, _ = fmt.Sscan(r.Header.Get(headerNode), &from) // authenticate has checked it
	if conn := hijack(w); conn != nil {
		(*serve)(from, r.PathValue("name"), conn)
	}
}
