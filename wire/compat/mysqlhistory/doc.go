// Package mysqlhistory contains only tests. They check what concurrent sessions of the MySQL server see, wait for and
// leave behind.
//
// # Sessions that take turns, beside MySQL 5.5.9
//
// A stage (stage_test.go) runs one statement at a time, and asks the server which sessions are blocked. No result
// depends on timing.
//
//   - TestScenes plays written scenes: the textbook anomalies, gap locks, deadlocks and table locks.
//   - TestSchedules plays random ones. A generator composes schemas with views, foreign keys, partitions, triggers and
//     routines (schema_test.go), and every form of query and write on them (statements_test.go). Results, waits and final
//     tables must equal MySQL's. A failure is shrunk and printed as a script.
//
// The two servers do not take exactly the same locks, so judge_test.go decides whether a difference in waiting is
// harmful. If only MySQL waits, the statement is reordered to run before the open transactions. If MySQL then gives
// panda's results, the wait was unnecessary. Otherwise panda is missing a lock. After a wait or a deadlock on only one
// server, panda's tables must equal MySQL's. Alternatively, they must equal the tables that result from running the
// statements in their order of completion, without waits. That order is then compared with MySQL, too. The steps after a
// difference are played on new tables.
//
// A wait is also unnecessary if the order matters only to generated ids, to inserts that were rolled back, or to reads
// that take no locks in MySQL either. TestNeedlessWaits checks the limits of that rule.
//
// A snapshot may begin at another step, and a waiter below REPEATABLE READ may see a commit that it has waited for, if a
// replay on MySQL then gives panda's results. The subquery of a locking SELECT may also see that commit. Below REPEATABLE
// READ, a write that waits in a trigger on MySQL may answer as if it had run first. A deadlock's victim may use up other ids.
//
// Any other failure is excused in two cases. The first is an outcome that MySQL leaves undefined, such as a race between
// two waiters; this excuse ends as soon as no session waits. The second is a failure that disappears in a replay although
// panda behaves exactly as before.
//
// # Clients that run at once
//
// These histories check invariants that hold in any order. They run at each isolation level, on each kind of table, and
// both with and without the binary log. With the binary log, a slave must end with the same rows.
//
//   - TestRandomHistories runs the generator's statements, and checks unique keys, foreign keys and indexes.
//   - TestCounters and TestTransfers (ledger_test.go) count each acknowledged commit, through every form of write.
//   - applications_test.go has guards in triggers and functions, a job queue, AUTO_INCREMENT, transactions that do not
//     fit in memory, and snapshots that are older than DDL.
//
// # MySQL 8.4
//
// mysql8_test.go repeats the schedules and the random histories under the 8.4 personality, with its locking clauses and
// definitions. MySQL 8.4 judges the schedules. pools_test.go resets connections that hold locks, and changes roles that
// are in use.
//
// # Flags
//
// Sizes and seeds come from internal/testenv. In addition:
//
//   - -schema N repeats only one schema of TestSchedules or TestRandomHistories.
//   - -schemas N is the number of schemas in the tests of MySQL 8.4.
//   - -strict TEXT also shrinks and prints the harmless differences whose verdict contains the text.
//   - -mysql runs the histories on MySQL, to check the invariants themselves.
package mysqlhistory
