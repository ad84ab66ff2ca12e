// Package compat contains only tests. They check that panda passes the test suites of memcached and
// Redis, works with their clients and tools, and gives the same replies.
//
// Every test starts the built binary and talks to it over a socket; no product code is imported.
// Under the race detector, the binary is a race build too.
//
// # What is tested
//
//   - memcached's own t/*.t files, unchanged. testdata/suite.txt lists those that must pass.
//   - Redis 7.0.15's own tests (redis-suite.sh) and programs that use its clients
//     (redis-clients.sh). redis-skips.txt lists each exempt test with the reason.
//   - Client libraries in several languages, and memcached's tools.
//   - Recorded transcripts and watch output of memcached 1.6.18 and 1.6.45, byte for byte.
//   - Seeded random requests and datagrams, sent to both memcached and panda. allowances_test.go
//     lists the permitted differences.
//   - Clients that are slow, disappear, or send without reading.
//   - The effect of individual flags, and storage and retrieval through one node of a cluster.
//
// # Running the tests
//
// install-peers.sh installs the originals and clients, either as Debian packages or in .cache/peers. A test whose peer
// is missing is skipped, and prints the reason.
//
//   - PANDA_TEST=long runs all units of Redis's suite and all clients, and runs memcached's test files against a
//     cluster. It also runs memcached's files that need not pass, and prints their results.
//   - PANDA_COMPAT_BINARY and PANDA_COMPAT_BINARY_1645 name a memcached to test in place of panda's
//     1.6.18 or 1.6.45 mode. Such a run validates the tests themselves. If only one variable is set, the tests of
//     the other mode are skipped.
//   - PANDA_COMPAT_ORACLE_1645 names a memcached 1.6.45 to compare with, built with --enable-tls. Version 1.6.18 is
//     found in PATH.
//
// `go test ./wire/compat -run 'Transcript|Watch' -rewrite` records the transcripts from the
// originals.
//
// # Invariants
//
//  1. A test fails if it finds fewer cases than it expects.
//  2. A test stops every process that it starts.
//  3. The kernel chooses the ports. A suite that needs fixed ports runs in its own network
//     namespace (unshare -n).
package compat
