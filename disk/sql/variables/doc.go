// Package variables implements the system variables and status variables of MySQL.
//
// Package sql has one Global for the server and one Session per connection. SET, SHOW VARIABLES and
// @@name access variables by name. Statements read the frequently used ones from plain fields of Session,
// which hooks (hooks.go) keep current. A new session starts with the current global values, and stores
// only its own overrides.
//
// sysVars (table.go) defines every variable: its name, scope, kind and default. The kind validates and
// formats values (kinds.go, lookupkinds.go, mode.go). support.go says which variables have an effect
// in this server, and option.go sets them from options. SET first checks all its assignments, and then
// applies them (change.go).
//
// The personality of MySQL 8.4 has other defaults (defaults.go), more variables (newertable.go), and lists
// other names (visibility.go).
//
// Status and SessionStatus (status.go) hold the counters of SHOW STATUS, which counters.go lists.
//
// # Ownership
//
// Global and Status are safe for concurrent use. A Session and a SessionStatus belong to one goroutine.
//
// # Invariants
//
//  1. Names, order, ranges, defaults and errors were recorded from MySQL 5.5.9.
//  2. Setting a session variable updates its field of Session immediately.
package variables
