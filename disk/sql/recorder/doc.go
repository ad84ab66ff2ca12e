// Package recorder turns what a session does into events of the binary log.
//
// A sql.Session has a Recorder while the server has a binary log. The session reports the start of each statement to the
// Recorder, package dml reports rows and AUTO_INCREMENT values, and package txn reports commits, rollbacks and
// savepoints.
//
// A TableFinder (finder.go) tells the session which tables to lock; it finds the same tables as step 1 below.
//
// # A statement
//
//  1. Begin derives the statement's footprint from its AST and from the views, triggers and routines that it can
//     reach (summary.go, footprint.go), and takes their metadata locks. No plan is consulted.
//  2. The footprint and binlog_format choose between the statement's text and its rows. MIXED logs rows for statements
//     that MySQL calls unsafe, and also for statements whose result depends on the order in which a server reads rows.
//  3. For text, the session's state is noted before it changes: user variables, LAST_INSERT_ID() and the seeds of RAND().
//     Parameters and a procedure's variables become literals (text.go).
//  4. Run appends the events before the statement commits.
//
// Statements of functions and triggers belong to the calling statement. If a SELECT, DO or SET calls a function that
// writes, the call is logged as a statement of its own.
//
// # The two caches
//
// The transaction cache is written when InnoDB commits, and rolled back when InnoDB rolls back. The statement cache holds
// changes of non-transactional tables, and is written when the statement ends, before its table locks are released.
//
// # The path of a commit
//
//  1. A session has a recorder.Recorder only if the log is on. recorder.Recorder.Begin chooses text or rows from the
//     statement's AST and tables, and the events collect in a binlog.Cache. At COMMIT they become the transaction's
//     disk.CommitRecord.
//  2. When the group commit has checked a batch, innodb.store.withRecordsLogged passes its records to the
//     disk.CommitLog. binlog.Log.Append writes them with one sync. This interface is all that InnoDB knows of the log.
//  3. The log's new end is stored in the batch's redo group, whose sync is the commit point. There is no prepare phase:
//     recovery cuts the log back to the stored end.
//  4. binlog.Log.Publish makes the batch visible to the slaves, and master.Master.Dump sends it from the files. A
//     semi-synchronous client then waits in master.SemiSync.Wait.
//
// DDL is logged after it has been executed. A binlog.Intent, saved beforehand, lets recovery log a statement that a
// crash interrupted.
//
// # Invariants
//
//  1. Events reach the log before the locks that order them are released.
//  2. All table maps of a statement precede its first rows, and its last rows event has STMT_END.
//  3. A change that cannot be rolled back is logged even if its statement or transaction fails. If that is impossible,
//     the log gets an incident. As in MySQL, text is the exception for a failed CREATE TABLE … SELECT, and for a failed
//     statement whose functions or triggers have created or dropped a temporary table.
//
// # What MIXED logs as rows
//
// Besides MySQL's unsafe statements:
//
//   - INSERT … SELECT without ORDER BY that fills an AUTO_INCREMENT column or has IGNORE, REPLACE or ON DUPLICATE KEY
//     UPDATE.
//   - UPDATE IGNORE, and a multi-table UPDATE that copies values.
//   - Statements with window functions, recursive CTEs, JSON aggregates, GROUP_CONCAT, MATCH, columns that are not in
//     GROUP BY, or assignments to user variables.
//   - Statements that read information_schema, or use ENCRYPT without a salt, or PASSWORD under old_passwords.
//   - Statements with a procedure's variable that is NULL or whose type no literal has (DATE, FLOAT, ENUM, BIT, BINARY,
//     JSON), with a temporal parameter, or with a variable or parameter that is an unsigned integer or a whole DECIMAL.
//   - Under 8.4, statements with a bound string that is a number, or is not the whole new value of a column.
//   - Statements with a bound string in an expression, if its literal needs an introducer, which loses collation_connection.
//   - Statements of an XA branch.
//   - CREATE TABLE … SELECT with parameters or a procedure's variables, or whose functions change a non-transactional table.
//   - Statements of a session with its own div_precision_increment or default_week_format.
//
// For restores, text is preceded by the types of its variables and parameters in @panda_bindings, and by unusual
// session settings in @panda_settings. A temporal parameter with a fraction is logged as TIMESTAMP('…') or TIME('…').
// Under sql_auto_is_null, text can give another result if the master is 1.0.0-rc1, or on a MySQL slave if one function
// call both inserts a row and tests id IS NULL.
package recorder
