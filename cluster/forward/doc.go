// Package forward routes client requests in a cluster: a client may connect to any node, and each request is
// executed on the node that owns its key.
//
// A session of this package sits between netio and the client's local session. It splits the input into
// requests and parses only as far as their keys (text.go, binary.go):
//
//	netio --> session.Feed --+--> local slots, or no key: the local session's Feed
//	                         +--> other nodes' slots: link.Client.Send, then wire.Wait
//
// All requests of one read are sent together, in one batch per node. When the last reply arrives, the
// connection resumes and the replies are written in request order. Retries after a failover or a slot move
// are in pipeline.go. A multi-key get becomes one request per node (multiget.go).
//
// Clients that speak Redis Cluster receive MOVED redirections (redis.go). Other Redis clients see one
// keyspace through a proxy (relay.go, merge.go). Blocking commands and WATCH use a dedicated connection and
// session on the owner (blocking.go). Where one node owns all slots, such a client has its whole session there
// (oneowner.go, tunnel.go, receipts.go).
//
// # Types
//
//   - Cluster is shared by all sessions: the slot table, this node's ID and the connections to other nodes.
//   - A session or redisSession wraps one client's local session.
//   - A requestParser finds the length and the keys of a protocol's next request.
//   - A turn holds the outstanding replies of one Feed, each as a part.
//
// # Ownership
//
// Sessions, turns and parts belong to their event loop. A part's Call belongs to the link until the turn's
// batch is done. Input is borrowed, so a request that may be retried is copied into its part.
//
// # Invariants
//
//  1. Each input byte goes either to the local session or to another node. Both receive only complete
//     requests, except for the local session's last one, of which session.localBytes remain.
//  2. Replies are written in request order.
//  3. Input that cannot be parsed goes to the local session, which produces the error.
//  4. A request is retried only if it was not executed or is read-only.
//
// The limits are the constants at the top of session.go.
package forward
