// Package gtid implements MySQL's global transaction identifiers, and sets of them.
//
// An ID is the UUID of the server that first committed a transaction, and that server's number for it. Package binlog
// assigns IDs, and package sql parses and shows them.
//
// A Set is immutable, so goroutines may share it. Its operations are vitess's, which allocate. An Accumulator adds
// consecutive IDs without allocating.
//
// The tags that MySQL 8.3 added (UUID:tag:number) are refused with ErrTagged.
package gtid
