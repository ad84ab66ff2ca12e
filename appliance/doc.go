// Package appliance assembles a server node from the other layers and runs it as a process.
//
// It is the top layer, and the only package that connects the configuration, netio, slab,
// persistence, the cluster and the protocols. appliance/cli calls Run; tests call New.
//
//	config.Config -> New -> slab.Store <- memcache.Server <- netio.Server -> sockets
//
// # Types
//
//   - Node holds the store, the protocol servers and the event loops, with their listeners, TLS
//     certificates, users, memory file and admin port.
//   - Run runs a Node as a process. It handles resource limits, the user, locked memory, signals,
//     the log, the pid file and the exit code.
//   - launch records how the process was started, and starts a daemon or, in an upgrade, a
//     successor that inherits the sockets. control receives upgrade requests.
//   - manager notifies systemd, using the event loops' heartbeat as the sign of life.
//
// # Compatibility with existing installations
//
//   - Init scripts write pid files that -P does not name, such as Debian's /run/memcached.pid. An upgrade finds these
//     files by their content and rewrites them; otherwise a later restart would leave the new process running.
//   - The write-ahead log's directory has a list of the Redis dump files whose content the log already
//     contains. Any other dump, such as a restored backup, is loaded.
//
// # Concurrency
//
// netio's event loops own the connections and call the protocol sessions. The goroutine in Run owns
// the Node and waits for signals; it starts the goroutine that stops the node, and waits for it.
// The shutdown and verbosity commands arrive on an event loop and only post a request. The admin
// port (appliance/admin) has its own goroutine and reads the node only until the port is detached. The
// upgrade control and the heartbeat each have a goroutine, which Run stops.
//
// # Goroutines
//
//   - An event loop owns its poller, connections and sessions, one read buffer, a wire.Out, a slab.Handle and its
//     counters. It takes shard locks, and posts tasks to other loops.
//   - A TLS handshake runs on a goroutine of its own, which then hands the connection to a loop.
//   - The populator prefaults arena memory. It wakes up when the store allocates a run.
//   - The WAL writer owns the log and the buffers that it takes from the loops. It publishes the durable group's
//     number, and calls netio.Server.Passed.
//   - The snapshotter writes a snapshot, and holds a shard's lock for 16 buckets at a time.
//   - A link owns one loop's connection to another node, and wakes sessions with netio.Server.ResumeOne.
//   - The replication sender owns the followers, hints and full syncs. It reads an effects.Queue.
//   - The console's sampler keeps an hour of status.Report values. Node.survey takes the servers' short locks to
//     produce each sample.
//   - The topology's goroutine owns its Raft state machine and file. It takes calls from a channel, and publishes an
//     immutable state.
//   - Each Raft group has a log writer and an applier, which take their work from a consensus.core under one mutex.
//   - A shard's keeper opens, bootstraps and deletes one local replica, following a view of the topology and gossip.
//   - InnoDB's page cleaner writes the pages of the flush list, and InnoDB's purge goroutine removes the oldest undo
//     log in short mini-transactions. Each exists only while it has work.
//   - A slave's I/O thread owns the connection to the master, and its SQL thread owns a sql.Session and the
//     applier.Applier. The relay log connects them.
//   - A MySQL connection owns its sql.Session and txn.Txn. It takes metadata locks, row locks and InnoDB's latch.
//
// # Errors and overload
//
//   - Invalid request: The client gets the original's error, and is disconnected only where the original would do so.
//   - Request too large or too deep: It gets an error. Code whose memory grows with a request calls memlimit.Fits
//     first; wire/compat/overload tests each parser.
//   - Client does not read: For memcache, the server stops reading the connection. For Redis, replies queue within a
//     budget (netio.Core.extendBacklog). For MySQL, only that session blocks.
//   - Endless pipeline: Its turn ends, and it queues behind the other connections (netio.Core.RunReady).
//   - Keyspace full: slab.Handle.reclaim evicts one run at a time. If nothing can be evicted or compacted, the write is
//     refused. A Redis command is checked once (slab.Handle.Admit), and then runs to its end, above the limit if need
//     be.
//   - WAL behind, or its disk full: Writes wait (persist.Loop.Full) and reads continue. If the disk has room for a
//     snapshot, taking one frees log space.
//   - WAL write or sync fails: No waiting reply is released, and the node exits (persist.Keyspace.Failed).
//   - Damaged files: A damaged data directory stops the start, with advice (appliance.persistHint). A damaged memory
//     file is discarded. An unreadable flash value is a miss.
//   - Deadlock, transaction too large: The transaction is rolled back. disk/sql/errors.go maps engine errors to MySQL's
//     codes.
//   - Node fails: For each slot of the failed node, the voters promote a replica to owner. At level one the last
//     milliseconds of writes can be lost.
//   - Loop hangs: /healthz fails and systemd's watchdog is no longer notified (appliance.pulse.hung).
//   - Shutdown, upgrade: appliance.Node.Stop answers what was already read. appliance.succession.run passes the
//     listeners to a new binary; if that fails, the old process continues.
//   - Bug: A violated invariant panics with the prefix "BUG: ", and a failure of the environment with "FATAL: ". The
//     process exits rather than serve corrupt data. A panic in a SQL statement closes only its connection, unless
//     storage or shared state may be damaged (sql.Server.Recovered).
//
// # Invariants
//
//  1. Nothing is served until every address is bound, because a half-started node would look
//     healthy.
//  2. Privileges are dropped before sockets are created, as in memcached, so the unix socket and
//     the pid file belong to the user of -u.
//  3. An orderly shutdown exits with 0, whatever the clients were doing.
//  4. The log records events of the node, not requests. When run as memcached, the node writes memcached's own message
//     to stderr if memcached has one for the event.
//  5. One process at a time serves a memory file. During an upgrade the sockets are always open in
//     at least one process.
//  6. A failed upgrade loses nothing: the old process continues, or restarts itself from the state
//     it saved.
//  7. A metrics scrape never reads memory that shutdown has released (admin.Server.Detach).
//
// # Limits
//
// Shutdown waits 3 s for clients to read their replies, then disconnects them. Startup waits 10 s
// to resolve the names of -l. An upgrade waits 2 minutes for each message from the successor.
package appliance
