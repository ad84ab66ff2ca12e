// Package events measures the latency that a server's internal work causes: moving memory between
// size classes, growing the index, expiring many items at once, and taking a snapshot while all
// items are rewritten.
//
// perf/cmd/pandaperf runs it. It starts servers with perf/peer, generates load with perf/load or directly, and measures
// latency with perf/probe.
//
// # Method
//
// A scenario runs a load first without the event, as a baseline, and then with it. Meanwhile two
// probes request a key every millisecond on their own connections, which servers assign to
// different threads. Two more probes query an idle server of the same kind as a control. The load is one
// connection at pipeline depth 16, so that the load and the server alternate on one core and leave another core for the
// probes.
//
// A reply slower than 5 ms is attributed to the machine if the idle server's latency at that moment was at least half
// as high, or if a probe woke up late. All other slow replies count as unexplained. A scenario runs on panda and
// memcached in turn. It passes if the number of unexplained replies during the event exceeds the baseline by no more
// than two standard deviations plus one reply; a quiet machine should show no unexplained replies. A snapshot must also
// not increase RSS by more than 5 %.
//
// Recover starts servers on a data directory with a snapshot, or with only the log. It measures the
// CPU time that they use before they accept requests, and reads back all items.
//
// # Types
//
//   - Options selects the binaries and the size. Run returns a verdict.Report.
//   - scene is a scenario, stage holds the servers of one run, and phase holds the probes' results.
//
// # Limits
//
// At full size the index scenario stores 16 M items in 2 GB. A machine that stalls only one core
// can look like a slow server; compare with the baseline and with memcached, and repeat the run.
package events
