// Package keytables exposes the node's keyspace to SQL, as tables of the database panda.
//
//	panda.items   the items that memcache clients have stored
//	panda.keys    the Redis keys of all databases, including those items
//
// The appliance passes Keyspace.Tables to the SQL engine. slab/object iterates over the keys. In a
// cluster, a scan assigns each slot to the node that owns it at the start, and fetches that node's
// rows page by page (cluster.go).
//
// # Invariants
//
//  1. A scan holds a shard lock for a few items at a time, and never while it sends rows to the
//     client.
//  2. Reading an item through SQL does not count as an access for eviction.
//  3. A key that exists throughout a scan appears exactly once. A key that is created or removed
//     during the scan may or may not appear.
//  4. If a node cannot answer for its slots, the statement fails. It never returns a partial result as if it were
//     complete.
package keytables
