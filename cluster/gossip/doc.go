// Package gossip is the failure detector: it reports which nodes are alive and spreads their status, using hashicorp's
// memberlist.
//
// cluster/member opens a Gossip with the addresses from the topology and is notified of each change. Gossip
// never decides slot ownership: a node that is reported dead keeps its slots until the voters act.
//
// A State is a node's metadata, at most 512 bytes, which is gossiped along with the node's liveness. A Peer is the
// local node's view of a node. Streams use the control port, and datagrams have their own socket (transport.go).
//
// # Ownership
//
// memberlist's goroutines call Config.OnChange while holding memberlist's locks, so OnChange must neither block nor
// call this package.
//
// # Invariants
//
//  1. All datagrams and streams are encrypted with the first of the cluster's keys; any of the keys decrypts.
//  2. A known node that is not alive is retried indefinitely. memberlist forgets dead nodes after 30 s, so a
//     long partition would not heal without these retries.
//  3. memberlist receives nothing until it has registered this node. If gossip about the node's previous process
//     arrived first, memberlist could consider the node dead, forget it, and panic at the next update.
//
// # Timing
//
// A probe is sent every 500 ms. A silent node is declared dead after 2.5 s, or slightly later in a large
// cluster.
package gossip
