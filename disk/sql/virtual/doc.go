// Package virtual presents data from outside the data directory as read-only SQL tables.
//
// appliance/keytables uses it to expose a node's cache items and Redis keys. A Schema is a database of
// such tables. Package sql attaches the Schema unless a real database has the same name. A Table has a CREATE TABLE
// definition and a function that returns a Reader, which produces rows in batches. An equality condition
// on the first column is passed to that function as a key.
//
// # Invariants
//
//  1. SQL cannot change the tables.
//  2. Rows are generated while they are read. Only a full scan in index order collects all rows in advance.
package virtual
