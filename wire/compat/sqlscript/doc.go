// Package sqlscript runs SQL scripts and compares panda's answers with those recorded from MySQL 5.5.9.
//
// A package that implements SQL keeps one script per topic in testdata/scripts, and this package's TestScripts runs them.
// Panda runs inside the test process on a new data directory, so the scripts need no MySQL, run under -short
// and count for -coverpkg.
//
// A test also fails if a statement leaves a transaction, a lock or a flag behind (sql.Server.ReportLeaks).
//
// TestScriptsThroughViews also reads the queries of some packages through views, to check the text that a view stores.
// TestScriptsThroughRestores replays the binary log of each script on a second server, and compares the two servers after
// every change. The gate runs a sample of the scripts, and the long tier runs all.
// TestScriptsThroughCrashes, in the long tier, recovers copies of the data directory from random points of each script, and then
// opens them with MySQL 5.5.9.
//
// # Format
//
// A script is a list of statements, each followed by its answer:
//
//	# A title or a comment
//	> SELECT a, b
//	>     FROM t ORDER BY a
//	a|b
//	1|NULL
//	> UPDATE t SET b = 1
//	ok, 1 affected
//	other> SELECT nonsense
//	error 1054
//
// A statement starts with "> ", and continues on lines that start with ">" and two or more spaces. A statement may have
// one prefix:
//
//   - sorted> compares the rows in any order.
//   - plan> compares only EXPLAIN's select type, table, partitions, access type and key.
//   - columns> compares the metadata of the result's columns instead of its rows.
//   - other> uses a second connection.
//   - as NAME> uses a connection of that user, who needs no password. The connection has no current database at first.
//
// Each script starts with new connections and an empty current database named test. The scripts of a package share a
// server, so they undo their global changes.
//
// # Recording
//
// Write the statements without answers and run go test -run TestScripts/PACKAGE/TOPIC -rewrite here. That
// needs MySQL 5.5.9, which `make peers` installs. Scripts named later-*.txt are recorded from MySQL 5.7.
// Scripts named corrected-*.txt cover bugs that both 5.5.9 and 5.7 have, and are recorded from MySQL 8.0.
// Scripts named mysql8-*.txt run under the 8.4 personality, and are recorded from MySQL 8.4.
package sqlscript
