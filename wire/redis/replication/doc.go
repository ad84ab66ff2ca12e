// Package replication implements both sides of Redis replication, and commands such as REPLICAOF, ROLE and WAIT.
//
// # As a master
//
// A client that sends PSYNC becomes a Replica (replicas.go) and gets a Feed (feed.go). Its session sends
// a dump, followed by the commands that the Feed appends:
//
//	store ─ effects.Queue ─ Feed.Append ─ SET, HSET, DEL, … ─ the replica's connection
//
// An effect describes a key after a change, not the request that caused it. The stream therefore contains
// every change, including those of memcache clients and of expiry, and its commands are deterministic.
// A group of effects is sent as one transaction. Keys that are sent whole follow that transaction.
//
// Some changes depend on what the replica already holds, such as an insertion into the middle of a list. The
// translator (translator.go) tracks the parts of the replica's state that it needs. For such a change, and for a key
// that changed while the dump was being sent, the key's whole current value is sent with RESTORE. Sequence numbers
// identify the earlier changes that this value already includes.
//
// Each replica has its own stream. Padding (padding.go) keeps their offsets comparable.
//
// A replica that falls more than queueBytesMax bytes behind is disconnected and needs a full resynchronization.
//
// # As a replica
//
// State (state.go) records whether the server is a replica, and wire/redis consults it before each command to check
// whether the client may run the command. A Follower, which the appliance implements, fetches the master's data. It
// applies that data as a client of this server, with the State's Token as its user name and password.
//
// # Invariants
//
//  1. The changes of a key are sent in the order of its slot's sequence numbers.
//  2. Every change is either sent to the replica or covered by sending the whole key.
//  3. A replica accepts only its master's changes, unless replica-read-only is off.
//  4. From the start of a load until a dump is completely loaded, clients get LOADING and no dump is written. That also
//     holds after a restart or a promotion. On a master, FLUSHALL ends that state.
//  5. After a promotion, no client reads or writes before the server has applied all that it had received.
package replication
