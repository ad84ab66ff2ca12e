// Package speed compares panda with current releases of memcached, Valkey and Redis on the most common requests, and
// draws the README's chart. `make bench` runs it as `pandaperf peers`. It also draws the chart of SQL's speed from
// perf/results/sql.txt: `go test ./perf/speed -rewrite`.
//
// # Method
//
// Every server has one thread for requests and is pinned to one processor. The load generator uses the
// other processors, with 50 connections over loopback and 100-byte values. The generator batches its writes
// and never sleeps, so the server is never idle and spends no time waking the generator. In each round, all
// servers of a protocol run the same load for a fraction of a second, in varying order. A figure is the
// median of the rounds' ratios, so noise that affects all servers cancels out.
//
// The full-load rows send the next request as soon as the reply has arrived. The half-load rows send at a fixed
// rate, which is half of the first peer's rate in the full-load row. They measure latency from the scheduled send
// times.
//
// The rows show `panda serve` with its defaults, with io.mode = "epoll" and, at half load, with io.gather_us = 200.
// The gain from batching depends on the cost of a system call, so the report includes that cost.
//
// The package needs Linux and two processors.
package speed
