// Package jsondoc implements the documents of MySQL 5.7's JSON type: their binary format, their text, paths into them
// and their order.
//
// disk/sql/values stores and prints documents, and disk/sql/functions builds the JSON functions on them.
//
// A Value is a view of the binary format, so a lookup reads only the headers on its way and allocates nothing. Values
// are immutable: a change builds new containers along its path and copies the rest as bytes.
//
// # Format
//
// Integers are little-endian. A container is small if all its sizes and offsets fit 2 bytes; a large container uses 4
// bytes for each.
// Offsets count from the container's first byte.
//
//	document   type, value
//	object     count, size, (key offset, key length of 2 bytes)…, (type, offset)…, keys, values
//	array      count, size, (type, offset)…, values
//	string     length in groups of 7 bits, bytes in utf8mb4
//	opaque     column type, length in groups of 7 bits, bytes
//
// A literal or a small integer is stored inline, in the offset field. Keys are sorted by length and then by their
// bytes.
// Dates, times, DECIMAL and binary strings are opaque.
//
// # Invariants
//
//  1. Every Value is well formed. Open checks stored bytes; the other constructors cannot make a malformed Value.
//  2. Open and Parse refuse more than DepthMax levels. A caller that nests values must check Depth itself.
package jsondoc
