// Package perf benchmarks panda against memcached, Redis and a minimal server (perf/floor), and checks the results
// against thresholds.
//
// Its command is perf/cmd/pandaperf, which `make compare`, `make durable` and `make tier` run:
//
//	go run ./perf/cmd/pandaperf compare                      everything; takes minutes
//	go run ./perf/cmd/pandaperf compare -quick -rows get     takes seconds, for development
//	go run ./perf/cmd/pandaperf compare -subject memcached   shows the method's own noise
//
// The package starts servers with perf/peer and loads them with perf/load. It imports no server code and
// measures only from outside. perf/hits compares hit ratios (`make hits`), perf/speed
// draws the README's chart (`make bench`), and perf/gate counts the work of requests in `make test`.
//
// # Other measurements
//
// `make peers` installs the originals, and PEERS="-memcached FILE -valkey FILE -redis FILE" passes other binaries to
// `make bench`. pandaperf without arguments lists its measurements. These are Go tests, which run with
// `PANDA_TEST=bench go test -v -timeout 1h -run TEST PACKAGE`:
//
//	TEST                        PACKAGE                     measures
//	.                           ./wire/compat/sqlbench      sysbench, TPC-C, TPC-H, loading and DDL; see its doc.go
//	TestSpeed                   ./wire/compat/mysqlclients  queries against MySQL
//	TestCommits                 ./wire/compat/mysqlsql      writes against MySQL
//	TestSpeed                   ./wire/compat/mysqlfiles    reading MySQL's files
//	TestLoggedCommitsAreFaster  ./wire/compat/mysqlslave    commits with a synced binary log
//	TestBacklogDrainsFaster     ./wire/compat/mysqlslave    a slave's backlog against MySQL
//	TestWorkersOnSlowDisk       ./disk/sql/slave            a slave's workers against one thread
//	TestLeadersCost             ./wire/compat/mysqlcluster  a shard's leader against one server (root, sysbench)
//	TestBesideGalera            ./wire/compat/mysqlcluster  against Galera (root, sysbench, PANDA_TEST=long make peers)
//	TestCostBesideProxy         ./appliance                 a cluster against memcached behind a proxy
//	TestReturnUnderLoad         ./appliance                 latency while a node catches up
//	TestCostOfWatching          ./appliance/dashboard       the cost of a console and a scraper
//	.                           ./perf/valkey               BGSAVE; with PANDA_TEST=bench, hit ratios
//
// # Method
//
// Two servers, A and B, run side by side with the same keys. A row is one workload. Each round runs the row twice on
// each server. The order alternates between A B B A and B A A B. The measure is the server's CPU time per request.
// The ratio is computed for each round, and its median is compared with the threshold, because
// absolute figures vary between days and machines while the ratio of adjacent runs is stable. Tail
// latency (p99.9) is measured at half of memcached's maximum rate, from the scheduled send times.
//
// The cost of durability is measured in the same alternating order, for a fixed time rather than a fixed number of
// requests, against the same server without persistence and against Redis. That comparison reports CPU time,
// throughput, and tail latency at half of the peer's rate.
//
// Flash tiers are measured with ten times as much data as fits in memory: once after a bulk load,
// and once after memcached has made room for all keys.
//
// # Output
//
// WriteTable prints a table, and WriteBench prints benchstat's format. Two builds can be compared
// in one run, round by round, or with benchstat from two reports taken back to back:
//
//	go run ./perf/cmd/pandaperf compare -panda NEW -base OLD
//	go tool benchstat -filter /server:panda old.txt new.txt
//
// perf/results holds the current figures and says how they were measured.
//
// # Profiles
//
// With -profile DIR, each row runs once more and its CPU profile is saved. The profile comes from
// the server's panda_pprof address, or from Linux's perf for memcached:
//
//	go run ./perf/cmd/pandaperf compare -quick -rows set/depth=64 -profile DIR
//	go tool pprof -top DIR/set-depth64-t2.pprof
//
// # Invariants
//
//  1. A figure is reported only if every reply was correct and every get was a hit.
//  2. Both servers receive the same requests in the same order.
//  3. Every server that was started is stopped.
//
// # Limits
//
// The package requires Linux. Other load on the machine does not disturb both servers equally
// (memcached's threads contend less when they share a core), so the report says when the machine
// was busy. The servers and the generator share the cores, so throughput is not compared and
// scaling beyond those cores cannot be measured.
package perf
