// Package memory implements in-memory tables: the MEMORY engine's tables, and the temporary tables of engines without
// files.
//
// Package sql uses them beside the tables of package datadir. Package executor also uses Tree to
// find groups and duplicate rows.
//
// # Types
//
//   - Table stores its rows and each index in a copy-on-write B-tree.
//   - Transaction applies changes immediately, and keeps an undo log for the tables that were
//     created as undoable.
//
// # Invariants
//
//  1. A cursor reads a snapshot of the table, taken when Scan is called.
//  2. Values are stored in disk.FormIndex, in which the bytes of integers compare as the numbers do.
//  3. A record is immutable. An update replaces it with a new one.
package memory
