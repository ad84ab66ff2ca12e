// Package point runs the most frequent query of applications, a point select:
//
//	SELECT columns FROM table WHERE each column of the primary key = a parameter [LIMIT n]
//
// Package sql plans such a query like any other, which includes checking names and privileges. It then keeps a Select
// beside the cached plan. The Select builds the key and reads the row through a datadir.KeyReader. It needs no executor
// or cursor, and under autocommit no transaction or read view either.
//
// A Select may decline any execution, for example for a parameter that needs a conversion or for a row that another
// transaction is changing. The cached plan then runs, so a Select never raises a warning or an error.
//
// A point select usually writes only its connection's memory: a private metadata lock, a hazard pointer (buffer.Reader) and
// its own status counters. It allocates or takes a latch only for a transaction's snapshot, or to look at a row's versions.
//
// An UPDATE, DELETE or SELECT … FOR UPDATE with such a condition locks its row through a Key, and so skips the executor
// and the cursor too. A Key declines if the row is missing or locked.
package point
