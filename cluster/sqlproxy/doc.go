// Package sqlproxy lets any node of a cluster serve any MySQL client.
//
// wire/mysql does TLS, the login and the protocol on the node that a client connects to. That node is called the front.
// This package implements mysql.Engine and mysql.Session. Each statement runs in a sql.Session on the leader of the
// statement's shard or, for the read port, on the nearest replica. The leader may be the same node.
//
//	client - wire/mysql - session - link ---------------------------- hosted - sql.Session
//	                                    \- remote - stream - serveSession -/
//
// # Types
//
//   - Front is a node's proxy. It learns of shards and leaders from a Directory.
//   - session is a client's connection at the front. It keeps the sql.Image from which a session is rebuilt on another
//     server, and decides what the client sees when a link fails.
//   - hosted is a session on one of this node's replicas. A local session calls it directly.
//   - remote carries requests and results over a stream, as values and not as finished packets. Cursors, long data,
//     compression and character set conversion thus stay at the front, and a cursor survives a failover.
//   - call and answer are the other messages between nodes: logins, KILL, lists, and the shared state.
//   - shards implements sql.Cluster. The node's replicas use it to query other shards and to open links to a
//     sql.Receiver.
//
// # When a link fails
//
//	the session was                          the client sees
//	idle, or without effects or output       a pause; the command is repeated from the image
//	in a transaction, or within a result     error 1213, for the application's next statement
//	possibly committing                      a closed connection, since the outcome is unknown
//	pinned by locks or temporary tables      a closed connection
//	without a leader for 10 s                error 1297
//
// The front does not parse SQL, but it must know whether a statement may have committed. The leader therefore announces
// a write and waits for the front's consent before it does anything that must not be repeated. To save that round trip,
// the front consents in advance to a COMMIT or a row change, if the statement closely follows the previous command.
//
// A node probes the fronts of its hosted sessions every second. It ends a session if the front does not answer, or answers
// that it has closed the session's stream.
//
// # Accounts and SET GLOBAL
//
// Accounts and global variables belong to the home shard. After a change, the home shard's leader tells the leaders of
// the other shards to fetch the state and to replicate it; they also fetch it when they are elected, and every few
// seconds. Since a leader fetches and proposes under one lock and in one term, the copies need no version numbers.
//
// # The path of a statement
//
//  1. In a cluster, mysql.conn.query calls sqlproxy.session.Run. The session has a link to a sqlproxy.hosted session on
//     its shard's leader: a direct call on the same node, or else frames on a stream (sqlproxy.remote.do).
//  2. sql.Route.admit finds the databases in the AST. If they are in another shard, the statement ends before it has
//     done anything, and the front repeats it there. The leader notifies the front (sql.Router) before doing anything
//     that must not be repeated.
//  3. The reply carries the changes of the session's sql.Image. When a link fails, sqlproxy.session.lose decides
//     between repeating the statement from that image, returning error 1213, and closing the connection.
//
// # Invariants
//
//  1. A command is repeated only if it has certainly had no effect.
//  2. The image changes only when a statement has ended, and before the client receives the statement's result.
//  3. Only members of the cluster can open a stream. The leader checks every privilege itself, using the client's own
//     host and the account that the front has authenticated.
//  4. A shard other than the home shard accepts no login before it has a copy of the accounts.
package sqlproxy
