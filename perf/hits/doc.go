// Package hits compares the hit ratios of two servers with the same memory and the same requests.
//
// perf/cmd/pandaperf runs it. It starts servers with perf/peer, takes keys from perf/trace, and
// uses only sockets.
//
// # Method
//
// The client acts as a read-through cache: it requests keys and stores those that missed. It sends
// one batch at a time on one connection. A batch consists of the sets for the previous batch's misses and one
// get for the next keys. Both servers therefore see the same keys in the same order, and each is
// refilled according to its own misses. A key that occurs twice in a batch is requested and counted
// twice. Every value is verified, and the counts are compared with the server's `stats`.
//
// The rows of the table use traces whose footprints are multiples of the default 64 MB of memory. A footprint
// is the total size of keys and values, without overhead. The warm-up, which is not counted, fills
// memory with many keys visited once and then runs the trace.
//
// The calcification test checks that memory moves between size classes. It stores values of 100 bytes, then of 4 KB,
// then of 100 bytes again. It runs at a fixed rate in real time, because memcached moves pages on a timer, and reports
// each minute separately.
//
// # Types
//
//   - Options selects what to run. Run returns a Report, which WriteTable prints.
//   - Row and Cell hold the result of a trace at a footprint.
//   - Calcification and Minute hold the phases of that test and their results.
//
// # Verdict
//
// A cell passes if panda's hit ratio is not below the other server's at the printed precision of
// 0.01 %. Ratios are reproducible only to about 0.1 %, because memcached moves items between its queues on a
// background thread.
package hits
