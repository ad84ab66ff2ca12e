// Package mysqlclients contains only tests. They check that client libraries in other languages get
// the same results from panda as from MySQL 5.5.9.
//
// The tests run panda as a process, beside the server from wire/compat/mysqld. Each program in
// testdata connects to a unix socket and prints its results, and the output must be identical for
// both servers. Expected results always come from MySQL, never from this code.
// TestThroughFollower repeats the tests in a cluster.
package mysqlclients
