// Package forward routes client requests in a cluster: a client may connect to any node, and each request is executed
// on the node that owns its key.
//
// A session of this package sits between netio and the client's local session. It splits the input into
// requests and parses only as far as their keys (text.go, binary.go):
//
//	netio --> session.Feed --+--> local slots, or no key: the local session's Feed
//	                         +--> other nodes' slots: link.Client.Send, then wire.Wait
//
// All requests of one read are sent together, in one batch per node. When the last reply arrives, the
// connection resumes and the replies are written in request order. Retries after a failover or a slot move
// are in pipeline.go. A multi-key get becomes one request per node (multiget.go), and so does a request that concerns
// all keys (keyspace.go).
//
// Clients that speak Redis Cluster receive MOVED redirections (redis.go). Other Redis clients see one
// keyspace through a proxy (relay.go, merge.go). Blocking commands and WATCH each use a dedicated connection and
// session on the owner (blocking.go). If one node owns all slots, a proxied client's whole session runs on that node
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
// # The path of an HSET
//
//  1. forward.redisSession.Feed wraps the client's session and looks up the key's slot in the route.Table. If another
//     node owns the slot, forward.redisSession.tryRelay forwards the request (link.Client.Send), and the session parks
//     until the reply arrives. With cluster-enabled yes the client gets MOVED instead (forward.redisSession.redirect).
//  2. On the owner, redis.session.do finds the command.Spec and checks arity, ACL and memory. redis.worker.run locks
//     the key's shard (object.Space.Lock) and calls the handler, hashes.set, which edits the hash in the arena
//     (object.Space.EditHash). For an unrestricted client, redis.session.answerShort does the same with one check per
//     batch of single-key commands.
//  3. Every change to the keyspace passes through slab.shard.commit. Still under the lock, effects.Stream.Append adds
//     the change's effect to the open group in the loop's buffer. Persistence and replication both read this stream.
//  4. With a write-ahead log (WAL), the log writer closes the group, appends it and syncs as configured
//     (persist.Keyspace.write). This is the keyspace's group commit.
//  5. replica.sender.send passes the effect to the replica.follower of each node that replicates the slot, or to a
//     hint.Log if that node is down. The replica applies it on an event loop (replica.session.apply) and acknowledges
//     it.
//  6. By default the reply does not wait for steps 4 and 5. With fsync = always (persist.Loop.EndTurn) or at level
//     quorum (replica.Log.EndTurn) the turn ends with a barrier, and netio.Core.bar holds the reply until
//     netio.Core.Passed releases it.
//
// Replication is primary-backup per slot. Raft only maintains the slot table, and gossip detects failures.
// replica.ownership tracks which slots a node may serve, and keeps a newly owned slot closed until the previous owner
// has released it or has been failed over. cluster/replica explains full sync, failover and anti-entropy.
//
// # Invariants
//
//  1. Each input byte goes either to the local session or to another node. Both destinations receive only complete
//     requests, except that the local session's last request may be incomplete; session.localBytes counts that
//     request's remaining bytes.
//  2. Replies are written in request order.
//  3. Input that cannot be parsed goes to the local session, which produces the error.
//  4. A request is retried only if it was not executed, is read-only, or is a flush that no node is still executing.
//  5. A memcache client's requests for one key are executed in request order. Within a turn they take the same path
//     (session.isHere), and a node refuses those that follow a refused one (link.Target.Follows). A read is not
//     retried after a later write, and flush_all has its own turn.
//  6. A memcache request reads or changes a key only in a turn of the loop that began while this node served the key's
//     slot (moved.go). Requests by UDP are not forwarded, so they may read any key of this node (datagram.go).
//  7. A forwarded memcache request is exactly one request for its owner too, because clients share the owner's sessions.
//
// The limits are the constants at the top of session.go.
package forward
