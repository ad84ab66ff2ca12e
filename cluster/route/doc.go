// Package route maps keys to nodes: hash slots, the slot table, and the replica placement that balances the table.
//
// Sessions and links get the current table from Router.Load and look up a key's slot in it.
// cluster/topology builds new tables with Place and Table.With, and cluster/member publishes them with
// Router.Store.
//
// # Types
//
//   - A slot is a number below Slots: the CRC16 of a key or of its {tag}, as in Redis Cluster (slot.go).
//   - A Table lists each slot's nodes, the owner first. It is immutable once published (table.go).
//   - A Router is an atomic pointer to the current Table.
//   - A Member is a node's capacity and location, the input of Place (place.go).
//   - A Candidate is the input of PlaceGroups, which places the replicas of MySQL's shards (groups.go).
//
// # Invariants
//
//  1. A slot never has two replicas on one host.
//  2. A slot's replicas are in distinct data centers and racks, as long as unused ones remain.
//  3. A member's share of the replicas is proportional to its capacity, as far as invariants 1 and 2 allow.
//  4. Place moves no replica between members whose shares stay the same.
//  5. The same arguments give the same table on every node.
//
// # Limits
//
// A slot has at most CopiesMax replicas, and a cluster at most 65,535 node IDs.
package route
