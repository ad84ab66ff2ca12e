// Package predecessor finds out what an upgrade from 1.0.0-rc1 or earlier would lose.
//
// Those releases pass their successor only the listeners and the items. While the old process still serves, the successor
// therefore connects to each of these listeners as a client, recognizes the protocol by its answer, and reads:
//
//	memcache   the memory limit, and the tuning of eviction
//	Redis      whether a command that changes a role, a user or a setting has run
//	MySQL      the global variables, the slave's counters and the row counts of MEMORY tables
//
// If a server needs a login that the successor lacks, it reads the same from the admin port's metrics. The metrics lack
// text-valued variables and row counts, so the successor warns about those variables, and assumes that MEMORY tables
// have rows.
// Without metrics it can only warn, and look for MEMORY tables. A node without run-time changes must remain upgradable,
// even by SIGUSR2, so only evidence of a change counts as a loss.
//
// The package changes nothing, and connects to no other address.
package predecessor
