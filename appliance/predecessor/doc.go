// Package predecessor finds out what an upgrade from 1.0.0-rc1 or earlier would lose.
//
// Those releases pass their successor only the listeners and the items. While the old process still serves, the successor
// therefore connects to each of these listeners as a client, recognizes the protocol by its answer, and reads:
//
//	memcache   the memory limit, and the tuning of eviction
//	Redis      whether a command that changes a role, a user or a setting has run
//	MySQL      the global variables, the slave's counters and the row counts of MEMORY tables
//
// It logs in with the passwords of the configuration, and with the MySQL password given to `panda upgrade`. If that
// fails, it reads what it can from the admin port's metrics, and assumes that MEMORY tables have rows. Anything that it
// cannot read is assumed to be lost. For example, the metrics lack the MySQL variables that have text values.
//
// The package changes nothing, and connects to no other address.
package predecessor
