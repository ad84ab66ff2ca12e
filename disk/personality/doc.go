// Package personality names the MySQL release that a data directory behaves like.
//
// A directory gets its personality when it is created. The personality decides the reported version, the defaults of
// system variables, the catalog, and the meaning of statements that the two releases treat differently.
//
// # Invariants
//
//  1. Each difference has one predicate in this package. No other package compares personalities.
//  2. The zero value is MySQL 5.5.
package personality
