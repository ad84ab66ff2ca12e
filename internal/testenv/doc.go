// Package testenv gives a test its tier, its seed and the panda binary.
//
// # Tiers
//
// PANDA_TEST selects the tier:
//
//   - unset: the gate (`make test`). Sizes are small, seeds are fixed, and no test asserts a duration.
//   - long: `make test-long`. Full sizes, whole suites, a new seed for each run (but see PinnedSeed).
//   - bench: `make bench`. Tests that assert durations or ratios, for a quiet machine.
//
// With -short (`make check`), tests that need the binary are skipped.
//
// # Other variables
//
//   - PANDA_TEST_SEED replays a run: a failing test logs the seed it used.
//   - PANDA_TEST_SCALE multiplies every size that a test takes from Scale; 0.1 and 10 both work.
//   - PANDA_TEST_BINARY names a panda binary to test in place of a build of this tree.
//
// # Simulators and searches
//
// Tests use fake clocks, simulated sockets (netio/netiotest) and a simulated disk that loses unsynced writes
// (disk/dio/diotest). cluster/consensus runs whole Raft groups in a deterministic simulation, and
// wire/compat/mysqlcluster runs real nodes in network namespaces. On such nodes, mysqlfaults checks the transactions of
// five MySQL drivers during faults, moves and upgrades. wire/compat/redissentinel runs job queues and Sentinel's
// clients against such nodes while it injects faults. wire/compat/soak looks for leaks in such nodes. Process tests poll
// with a deadline instead of sleeping.
// internal/alloctest keeps hot paths free of allocations. Race builds put the arena in Go memory and enable
// internal/invariant.
//
// redishistory checks that concurrent Redis clients receive replies, messages and dumps that are consistent with
// single-threaded execution.
//
// Three packages look for wrong SQL results. mysqlsuite replays MySQL's test files statement by statement, mysqlapps
// generates whole applications, and mysqlhistory runs concurrent sessions.
package testenv
