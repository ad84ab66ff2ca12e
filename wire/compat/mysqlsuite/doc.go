// Package mysqlsuite contains only tests. They run MySQL 5.5's own test suite against panda with
// MariaDB's mysqltest. The suite comes with MySQL's source and is not part of this repository.
// wire/compat/mysql-suite.sh sets up the environment and seals the run off from all networks.
//
// # What is tested
//
//   - TestSuite runs the single-server tests in testdata/suite.txt, which a real 5.5.9 passes.
//     ../mysql-skips.txt names those that panda fails, with the reason.
//   - TestThroughFollower runs those of them that concern InnoDB in a cluster, through a node that does not lead. It
//     needs PANDA_TEST=long. ../mysql-cluster-skips.txt names those that fail only there.
//   - TestReplication runs the rpl and binlog tests in testdata/replication.txt, which two real
//     5.5.9 servers pass, with panda as master, as slave and as both. ../mysql-replication-skips.txt
//     names those that fail, with the reason.
//
// # Flags
//
//   - -rewrite runs all rpl and binlog tests on real servers and records which of them pass.
//   - -formats=one runs each replication test in one binlog format, not in all that it supports.
//   - -results names a directory that receives the output and the server logs of failed tests.
package mysqlsuite
