// Package mysqllater tests the features that panda takes from MySQL 5.6 and later: fractional seconds, JSON, long keys
// and the reported version.
//
// MySQL 5.7 is the reference for random expressions and queries. MySQL 5.7 also opens panda's data directory, and
// replicates with panda. The dump tools of MySQL 8 and MariaDB are used to copy data both into and out of panda. The
// recorded scripts for these features are the files later-*.txt of the packages that implement them.
package mysqllater
