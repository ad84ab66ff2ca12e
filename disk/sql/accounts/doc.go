// Package accounts implements MySQL's grant tables: authentication, privileges and account management.
//
// Package sql loads the tables of the mysql schema into Accounts, an immutable snapshot (load.go).
// wire/mysql obtains a Login from it to verify a client's password (password.go). A SecurityContext
// (securitycontext.go) gives one connection's Privileges on the server, a database, a table, a column
// or a routine. Package privilege decides which privileges a statement requires.
//
// GRANT, REVOKE, CREATE USER and the like (grant.go, change.go) do not modify the snapshot. They return
// row Changes, which package sql writes to the grant tables before it loads a new snapshot.
// That snapshot shares the lists of unchanged tables with its predecessor (table.go), and indexes them by user name (index.go).
// A UsageTracker (limits.go) enforces the resource limits of accounts.
//
// The grant tables of MySQL 8 (upgrade.go) add locked and expired accounts (users.go), caching_sha2_password (sha2.go),
// dynamic privileges (dynamic.go) and roles (roles.go). A SecurityContext resolves its roles again for each new snapshot
// (activeroles.go), so a revocation reaches open sessions.
//
// # Invariants
//
//  1. If several accounts match a client, this package chooses the same one as MySQL (hosts.go).
//  2. Errors and the output of SHOW GRANTS match MySQL 5.5.9, including the order of lines (hashorder.go).
package accounts
