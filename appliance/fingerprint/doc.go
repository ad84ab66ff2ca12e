// Package fingerprint groups SQL statements that differ only in their literals, and keeps
// statistics for each group.
//
// appliance/mysqld records every statement of a client, and the console and the metrics read the
// result. The package does not use the SQL parser: one pass over the text replaces literals with
// "?", drops comments and shortens lists.
//
//	SELECT c FROM t WHERE id IN (1, 2, 3) AND k='x'  ->  SELECT c FROM t WHERE id IN (?, ...) AND k=?
//
// # Types
//
//   - Statement is a statement's text with the context needed to interpret it. Statement.ID is its fingerprint.
//   - Table holds the statistics. Its counters are striped by processor and summed on demand.
//   - Entry is the sum for one fingerprint, and Totals is the sum for all.
//
// # Invariants
//
//  1. Recording a known fingerprint allocates nothing, and writes only to the processor's own stripe.
//  2. An Entry contains no literal and no comment. Table.Example returns a statement with its literals, and is used
//     only for EXPLAIN.
//
// # Limits
//
// A Table holds up to 2,000 fingerprints of up to 1,024 bytes, and counts any further fingerprints in one shared entry.
// Statements that agree in their first 1,024 normalized bytes share a fingerprint. An example has at most 4 KiB.
package fingerprint
