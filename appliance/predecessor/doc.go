// Package predecessor finds out what an upgrade from 1.0.0-rc1 or earlier would lose.
//
// Those releases pass their successor only the listeners and the items. While the old process still serves, the successor
// therefore connects to each of these listeners as a client, recognizes the protocol by its answer, and reads:
//
//	memcache   the memory limit, and the tuning of eviction
//	Redis      whether a command that changes a role, a user or a setting has run
//	MySQL      the global variables, the slave's counters and the row counts of MEMORY tables
//
// If a server needs a login that the successor lacks, it reads the same from the admin port's metrics. Those have no
// variables with a text value and no row counts, so it warns of the variables, and assumes that MEMORY tables have rows.
// Without metrics it can only warn, and look for MEMORY tables. A node that has changed nothing must still upgrade as it
// did, also by SIGUSR2, so only evidence of a change counts as a loss.
//
// The package changes nothing, and connects to no other address.
package predecessor
