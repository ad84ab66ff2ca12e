// Package infoschema implements information_schema, and the SHOW statements that are queries on it.
//
// Package sql resolves these tables in addition to those of the data directory, and implements Server. A Server
// supplies the tables' data and omits any object that the client may not see. The type Tables holds the definitions.
// Rows are generated on every scan by the functions in fillFuncs (fill.go, catalog.go, programs.go).
//
// Tables that describe databases or tables have a hidden index on their name columns. The optimizer
// pushes equality conditions down to that index, so a query about one database or one table opens no others.
//
// In a cluster, those tables also get the rows of the other shards (shards.go).
//
// LookupShow (show.go) maps a SHOW statement to its ShowQuery. A Profiler (profiler.go) records the
// stages of a session's recent statements while profiling is ON, for SHOW PROFILES and PROFILING.
//
// The directory recorded/ holds the table definitions and the rows of the constant tables, such as
// COLLATIONS. They follow MySQL 5.5.9. Its folder 8.4 has what differs under that personality (dictionary.go),
// and the few tables of performance_schema (performance.go). One fill function serves both personalities.
package infoschema
