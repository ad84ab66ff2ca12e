// Package mysqlsuite contains only tests. They run MySQL's own test suite against panda, with MariaDB's mysqltest
// or statement by statement. The suite comes with MySQL's source and is not part of this repository.
// wire/compat/mysql-suite.sh sets up the environment and seals the run off from all networks.
//
// # What is tested
//
//   - TestSuite runs the single-server tests in testdata/suite.txt, which a real 5.5.9 passes.
//     ../mysql-skips.txt names those that panda fails, with the reason.
//   - TestThroughFollower runs the InnoDB tests from that list in a cluster, through a node that is not the leader. It
//     needs PANDA_TEST=long. ../mysql-cluster-skips.txt names the tests that fail only in a cluster.
//   - TestReplication runs the rpl and binlog tests in testdata/replication.txt, which two real
//     5.5.9 servers pass, with panda as master, as slave and as both. ../mysql-replication-skips.txt
//     names those that fail, with the reason.
//   - TestStatements runs the files that testdata/statements.txt selects, and continues after a difference.
//   - TestMySQL8Statements does the same with MySQL 8's files in testdata/mysql8/files.txt, under the 8.4 personality.
//   - TestStatementsKeepReplicasEqual sends the recordings of those files through a cluster, and compares the replicas.
//
// # Statement by statement
//
// TestStatements first records each file that has no recording yet. An interpreter of mysqltest's language
// (language_test.go) sends the file's statements to MySQL 5.5.9, and reads the tables that each write may have changed
// (record_test.go). MySQL 5.7, with the defaults of 5.5, then runs the same steps. These two servers are called the
// originals. A statement is left out if either original does not answer it. The recordings contain MySQL's statements,
// so they stay outside the repository. Delete the recordings after a change to the interpreter or to the servers'
// options.
//
// Each recording is replayed on a new panda. Where the originals agree, panda must agree with them (judge_test.go).
// The comparison covers whether a statement fails, its rows and column names, the affected rows, the insert id, and
// the tables' contents. The order of rows counts only as far as ORDER BY or GROUP BY fixes it. Error codes, warnings,
// plans and counters are not compared. A difference has one of five classes:
//
//   - new: it fails the test.
//   - listed: testdata/exceptions.txt lists the statement's position, with a reason. A listed statement that no longer
//     differs fails the test.
//   - consequence: panda returns an error for a statement that uses a table, routine or variable which an earlier
//     difference has changed. If panda answers such a statement differently without an error, the statement must be
//     listed.
//   - undecided: panda agrees with neither original, but the originals disagree with each other, or the statement reads
//     the real clock or a connection ID.
//   - later: panda refuses a statement as 5.7 does, and 5.5.9 accepts it.
//
// A table that differs is reported again whenever the difference changes. If only panda accepts a CREATE or LOCK TABLES,
// the replay reverts it, so that the following statements remain comparable.
//
// # MySQL 8
//
// TestMySQL8Statements runs if the folder is the mysql-test of MySQL 8.0.40, to which the listed positions refer. Its only
// original is MySQL 8.4. Each topic has its own exceptions, in testdata/mysql8/TOPIC.txt. They must list every silent
// difference: another result, or a success where MySQL fails. A statement that only panda refuses is not silent, and
// has the class "refused". testdata/mysql8/refused.txt lists those by error, so that a new refusal fails the test too.
//
// # Flags
//
//   - -rewrite runs all rpl and binlog tests on real servers and records which of them pass. With
//     TestMySQL8Statements, it rewrites refused.txt.
//   - -formats=one runs each replication test in one binlog format, not in all that it supports.
//   - -results names a directory that receives the output and the server logs of failed tests, or a
//     report of each file's differences with the statements and the answers.
//   - -recordings names the directory of the recordings; -record-only and -replay-only each run one half of
//     TestStatements.
package mysqlsuite
