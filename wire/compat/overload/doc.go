// Package overload contains tests that try to crash or stall the process from outside.
//
// # Tests
//
//   - TestSQLInputs, TestRedisInputs: deep, long and huge requests for every parser, under a cap on memory. Each
//     request gets an answer or an error, and the process keeps running.
//   - TestMemoryRunsOut: transactions, tables and variables that outgrow the cap get an error.
//   - TestMoreTablesThanDescriptors: idle table files are closed.
//   - TestStress: DDL, DML, GRANT, FLUSH and KILL from many connections against a race build. Afterwards
//     keys, foreign keys and sums must hold, even after a restart.
//   - TestKillSparesNewConnections: no login fails while other connections are killed or closed.
//
// The gate runs small versions of most tests. PANDA_TEST=long runs requests of 16 MB, asserts their processor time,
// runs the stress test for ten minutes, and adds TestKillSparesNewConnections. Only that tier uses a race build; the
// gate has TestStressAtFullSpeed.
package overload
