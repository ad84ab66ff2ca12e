// Package mysqlsql contains only tests. They check that panda's SQL gives the same answers as MySQL
// 5.5.9, which wire/compat/mysqld starts. Expected results always come from that server, never from
// this code.
//
// # What is tested
//
//   - Recorded scripts of everyday idioms (see wire/compat/sqlscript). Scripts on a single topic are in the package
//     that implements that topic.
//   - Single expressions, listed in testdata/expressions.txt or random: value, type, length,
//     decimals, flags, warnings and errors. The listed expressions also run without a server, against
//     recorded answers.
//   - Random statements: rows, columns, errors, warnings and the resulting table. Statements whose results differ are
//     minimized, so that they can be grouped by cause. Only rows, effects and error codes can fail the test, and
//     testdata/differences lists the known differences for the default seed.
//   - Conversions from every column type to every other, by ALTER TABLE and INSERT ... SELECT.
//   - MATCH ... AGAINST on random text.
//   - A data directory used alternately by panda and MySQL, and upgraded by MariaDB.
//   - Durability: after panda is killed under load, it has every acknowledged commit.
//
// # Flags
//
// Sizes and seeds come from internal/testenv. In addition:
//
//   - -rewrite records MySQL's answers for TestScripts and TestExpressions, and regenerates the locale names
//     in TestLocales.
//   - -file names another input for TestExpressions or TestWritten.
//   - -reduce sets how many differing statements TestStatements shrinks.
package mysqlsql
