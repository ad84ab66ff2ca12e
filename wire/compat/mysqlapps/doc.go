// Package mysqlapps contains only tests. They generate whole applications, run them on panda in four ways, and compare
// every answer and every changed table with MySQL 5.5.9 and 5.7.
//
// # Applications
//
// An application is a script of some hundred statements, made from a seed alone. It creates tables with keys, foreign
// keys and partitions, views, routines and triggers, and then queries and changes them under varying session settings.
// Most tables have three to ten rows; in one application out of twelve, one table has up to 3,500 rows.
//
//	generator_test.go    the profile of an application, and its sequence of steps
//	schema_test.go       tables and views           migration_test.go   stored objects, events, mistakes
//	query_test.go        SELECT and UNION           write_test.go       INSERT, UPDATE, DELETE, LOAD DATA
//	expression_test.go   typed expressions          builtin_test.go     the signatures of functions
//	program_test.go      routines and triggers      types_test.go       column types and their values
//	sidetable_test.go    conversions, long values and other steps on a table of their own
//	pairs_test.go        foreign keys and joins on several columns of any type
//	databases_test.go    a second database with another character set, qualified names and USE
//
// # Invariants
//
// SQL defines the result of every statement, so any difference is a fault of panda or of an original.
//
//  1. LIMIT follows a total order, and so does a write whose effects depend on the order of its rows.
//  2. A grouped query shows only keys and aggregates. No query chooses among strings that its collation finds equal.
//  3. An expression whose evaluation depends on the plan neither fails nor has effects.
//  4. A write's subqueries and functions read no table that it changes, directly or by cascades and triggers, except
//     where MySQL buffers the rows or scans them in the order of the primary key.
//  5. A statement reads no variable that it assigns, directly or by triggers, unless the order of evaluation is fixed.
//
// The generator also avoids the bugs that both originals share. A comment marks each such place.
//
// # Judging
//
// There are four execution paths (path_test.go): the script is sent uncached, through the parse cache, as prepared
// statements, or with panda_optimizer = OFF. These four must always agree. A difference from 5.5.9 is a finding, unless
//
//   - a rule in known_test.go names it,
//   - 5.7 gives panda's answer, after the same history or on a dump of 5.5.9's data (dump_test.go),
//   - 5.7 or 5.5.9 contradicts itself by giving panda's answer on that dump, without indexes and without merging,
//   - the original gives panda's answer once it has compiled its routines again,
//   - the original gives panda's answer once it cannot convert an outer join to an inner join,
//   - 8.0 gives panda's answer on that dump, so MySQL has corrected its own answer,
//   - 5.5.9 and 5.7 disagree, and MariaDB gives panda's answer on that dump, or
//   - the reply, every table and the variables match at least one original, though not necessarily the same one.
//
// A dump does not reproduce an open transaction. So if the originals agree, a result on a dump counts only if 5.5.9
// gives its original answer on that dump too.
//
// Applications with JSON or fractional seconds are judged by 5.7 alone, in the statements that use them. A statement
// that no original can judge is not counted. A statement that leaves the servers with different data is removed, and
// the application continues without it. A run prints how often each reason applied.
//
// A finding is shrunk (shrink_test.go) and printed as a script for the mysql client, under the name SEED:STEP.
// The shrunk script is judged once more (shrunk_test.go). It is printed even if it shows a known difference.
// Variants of it show whether a handler, a second error or a second disagreement of the originals disguises a known
// difference (disguise_test.go).
//
// If the originals share a bug, prefer avoiding the construct in the generator to adding a rule. A rule misses the
// indirect effects of the bug, and can hide a fault of panda.
//
// # Running
//
// The gate runs two fixed applications beside 5.5.9, and the long tier sixteen.
// The differences that 5.7 explains are recorded in a file, each
// with a digest of panda's answer; after a change of the generator, -rewrite records them again. PANDA_TEST=long
// compares a million statements from fixed seeds, which takes one to two hours of one core, and measures which code they
// reach. On new seeds, about one statement in 60,000 differs, mostly through a bug of MySQL that no rule names.
// To search for five minutes with little shrinking, and then to shrink a finding fully:
//
//	PANDA_TEST=long PANDA_TEST_SEED=$RANDOM go test -v ./wire/compat/mysqlapps -run New -for 5m -effort 1000
//	PANDA_TEST=long go test ./wire/compat/mysqlapps -run New -only SEED:STEP
//
// # MySQL 8.4
//
// TestMySQL8Applications runs panda's 8.4 personality on the same four paths. Its applications also have common table
// expressions, windows, LATERAL, JSON_TABLE and set operations (mysql8query_test.go), and checks, generated columns and
// functional keys (mysql8schema_test.go). mysql8side_test.go has FULLTEXT, frames, roles, parameters and the reset of a
// connection, and mysql8program_test.go diagnostics, running events and broken dependencies. MySQL 8.4 is the only
// judge, with and without its optimizations. mysql8known_test.go names its bugs.
//
// By default the test compares 50,000 statements from fixed seeds. On new seeds, about one statement in 10,000 differs,
// mostly through a bug of MySQL that no rule names; a change of the generator can expose such a bug too. MySQL 8's DDL
// makes shrinking slow, so search with little of it. -paths 2 gives each application only one of the three other paths:
//
//	PANDA_TEST=long PANDA_TEST_SEED=$RANDOM go test -v -timeout 1h ./wire/compat/mysqlapps -run MySQL8 -statements 200000 -effort 1500 -paths 2
package mysqlapps
