// Package sql is the MySQL 5.5 server layer: sessions, statement dispatch, the plan cache and DDL.
//
// wire/mysql passes statement text and an Output to a Session. The packages below this one parse, plan
// and execute the statement; disk/datadir stores the tables in MySQL's own file formats. A Server holds
// what sessions share: the table cache, metadata locks, grant tables, stored programs, global variables
// and the event scheduler.
//
// # The path of a statement
//
//	Session.Run            session.go      parses, unless lookupParseCache finds the AST
//	  runCached            parsecache.go   only for a cached AST; literals become parameters
//	  runStatement         session.go      resets and records warnings, counters and profiles
//	  authorizeAndRun      dispatch.go     checks privileges and read_only
//	  lockAndRun           dispatch.go     takes metadata locks on the tables to be changed
//	  dispatch             dispatch.go     commits implicitly, as ast.PropertiesOf says; selects by type
//	  execSelect           select.go       or execInsert, execUpdate, execDelete, execDDL, execShow, …
//	    planSelect         plancache.go    returns a cached plan, or calls the planner
//	    inTransaction      transaction.go  rolls back a failed statement; commits under autocommit
//	      sendResultSet    select.go       calls the executor
//
// Prepared statements (prepared.go) enter at runStatement, and the statements of stored programs
// (call.go) at authorizeAndRun.
//
// # The state of a session
//
// Session groups its state by lifetime:
//
//	stmt    statement   session.go      one statement: warnings, read counters, tables in use
//	calls   callStack   callstack.go    one call of a stored program: variables, depth, definer
//	txn     txn.Txn     package txn     one transaction: isolation level, savepoints, XA branch
//	locks   tableLocks  tablelocks.go   a statement, a transaction, or until UNLOCK TABLES
//	plans   planCache   plancache.go    the connection
//
// # Caches
//
// Each session has two caches. The parse cache maps normalized text to an AST, so once a statement repeats, later
// statements that differ only in their literals are not parsed again. The plan cache maps an AST to its plan. A plan is
// reused for at most one second, and only while its planDependencies are unchanged: table definitions, privileges,
// sql_mode and the like. There is no query cache.
//
// # Where things are
//
//   - The types that execute a family of statements, such as schemaChange for DDL: families.go.
//   - COMMIT, ROLLBACK and savepoints: transaction.go. XA: xa.go, and xarecover.go for a restart.
//   - Metadata locks: locks.go. The row locks of reads: readlocks.go. Table locks of MyISAM and MEMORY: datalocks.go.
//     The global read lock: flush.go.
//   - CREATE, DROP and RENAME: ddl.go. Views: view.go.
//   - ALTER TABLE: alter.go. Its alterPlan chooses one of alterinplace.go, alterpartitions.go, alteronline.go and
//     altercopy.go.
//   - Routines, triggers and events: routine.go, trigger.go, event.go and scheduler.go.
//   - Privilege checks: authorize.go. GRANT and the grant tables: grants.go.
//   - SHOW: show.go and infoschema.go. SET: set.go.
//   - In a cluster: the shard of a statement (route.go, routenames.go), the state that follows a session to another
//     server (image.go), and accounts and SET GLOBAL for all shards (shared.go).
//   - As a replica: leadership (replica.go), lease checks in statements (replicasession.go), DDL and system tables on
//     the leader (replicamarks.go, replicaddl.go, replicanote.go), applying the log on a follower (replicaapply.go),
//     and comparing replicas (replicasum.go).
//   - Mapping of storage engine errors to MySQL's: errors.go. Panics: recover.go.
//
// # Adding an index
//
//  1. An inPlaceAlter holds a metadata lock that admits readers and writers. From now on each row change logs its
//     entries in the innodb.IndexBuild.
//  2. innodb.IndexBuild.Run sorts the entries of a snapshot (extsort.Sorter), and an innodb.treeBuilder writes full
//     pages bottom up.
//  3. innodb.IndexBuild.CatchUp compares each logged entry with its committed row, and corrects the tree.
//  4. Under a short exclusive lock, datadir.Dir.AlterInPlace enters the index into the dictionary and replaces the .frm
//     file. That replacement is the commit point.
//
// A load into an empty table builds all its trees in the same way (innodb.Load), and its commit writes only their
// roots.
//
// # Invariants
//
//  1. One goroutine uses a Session at a time. Interrupt may be called from any goroutine.
//  2. Only the methods of txn.Txn change the transaction state.
//  3. Results, errors and warnings are those of MySQL 5.5.
package sql
