// Command pandaperf measures panda against the servers that it replaces, and checks its speed,
// memory use, latency, and correctness under memory pressure and after crashes. The first argument
// selects the check:
//
//	pandaperf peers     common requests against memcached, Valkey and Redis, with a chart  (perf/speed)
//	pandaperf compare   CPU per request and tail latency, against memcached and a minimal server (perf)
//	pandaperf durable   the cost of durability, against no persistence and against Redis
//	pandaperf tier      values on flash, against memcached's extstore
//	pandaperf redis     CPU, requests per second and bytes per item, against Redis
//	pandaperf commands  CPU of every command family and bytes per key, against Valkey  (perf/commands)
//	pandaperf profile   the profile for profile-guided optimization (make profile)
//	pandaperf hits      hit ratios against memcached, also while value sizes change  (perf/hits)
//	pandaperf soak      verifies every value and token under eviction, for 10 minutes  (perf/checker)
//	pandaperf exhaust   exhausts memory with -M, expecting exact errors and no loss
//	pandaperf crash     kills the server 100 times under load and checks recovery  (perf/crash)
//	pandaperf items     RSS with 5 M items  (perf/density)
//	pandaperf fit       the items and bytes that -m 64 holds
//	pandaperf events    latency during memory rebalancing, index growth and expiry  (perf/events)
//	pandaperf snapshot  latency and memory during snapshots of 5 M items
//	pandaperf recovery  recovery of 5 M items from a snapshot and from a log
//
// It starts all servers itself. panda is built from this module or named by -panda, and the others
// are found in PATH.
//
// Flags follow the name of the check, and -h lists them. -quick takes seconds and is for
// development, -rows EXPR selects rows or scenarios, -dir DIR selects the disk to measure, -base
// BINARY compares with another panda, and -subject memcached shows the method's own noise.
//
// Progress goes to standard error, and the report to standard output and to -out. The exit status
// is 0 if all checks passed, 1 if one failed, and 2 if nothing could be measured.
package main
