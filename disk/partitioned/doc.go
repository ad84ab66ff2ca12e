// Package partitioned presents several tables with one definition as a single disk.OpenTable: the partitions of a
// table, or the members of a MERGE table.
//
// Package datadir opens the parts, and passes its transactions' reads and writes to Table. Package sql/partitions knows
// the partitioning function. It gives a Table the function that routes a row, and prunes scans with disk.Scan.Parts.
//
//   - table.go: the table, its sizes and its AUTO_INCREMENT counter
//   - abilities.go: the optional interfaces that depend on the parts' engine
//   - scan.go: the choice of parts and of a cursor; concat.go and merge.go: the cursors
//   - write.go: inserts, updates and deletes
//
// # Invariants
//
//  1. A table has every optional interface of its parts' engine, unless abilities_test.go lists a reason for omitting
//     it.
//  2. A scan opens no cursor on a part that disk.Scan.Parts leaves out, and so takes no lock there.
//  3. An index scan returns rows in the same order as for an unpartitioned table, unless disk.Scan.AnyOrder is set.
//  4. A row's ID is its ID within its part, followed by the part's number.
package partitioned
