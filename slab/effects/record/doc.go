// Package record defines the binary encoding of an effect. The log, snapshots and cluster replication all use this
// encoding.
//
// slab/effects creates records, and disk/effectlog and disk/snapshot store them in files. The
// package imports no other package of this module, so a tool can read those files without a store.
//
// # Types
//
//   - Record is one effect: the state after a change. Append and Parse encode and decode it.
//   - Chunk holds complete records, possibly in several pieces of memory. Entry is one record of a Chunk.
//   - Group identifies a set of effects that is applied atomically.
//
// # Format
//
// Integers are little-endian.
//
//	record     4   CRC-32C of the rest
//	           4   total length
//	           1   kind: 1 set, 2 touch, 3 delete, 4 expire, 5 evict, 6 flush,
//	               7 flush all (value: see marks.go), 8 state (key: a protocol), 9 mark,
//	               10 change, 11 part, 12 discard (value: as for 7)
//	           1   value type: 0 bytes, 1 packed (slab/object/change.go)
//	           2   fields present: 1 expiry, 2 CAS, 4 flags, 8 bits, 16 database
//	           4   key length
//	           8   slot sequence << 14 | slot
//	               if present: expiry 8 (ms since 1970), CAS 8, flags 4, bits 4, database 4
//	               key, value
//
// Kinds, types and fields may be added, but their numbers never change. An older release returns ErrVersion for a
// kind, type or field that it does not know.
package record
