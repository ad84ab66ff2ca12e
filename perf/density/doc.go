// Package density compares the memory efficiency of two servers: RSS per item, and the items and
// bytes that fit under a limit.
//
// perf/cmd/pandaperf runs it. It starts servers with perf/peer and fills them with perf/load, or
// over its own connections for mixed sizes. Options selects the binaries and sizes. Both checks
// return a verdict.Report, and both require Linux.
//
// # Method
//
// The function Items fills a server without causing evictions, and divides the server's total RSS by its reported item
// count. The RSS of the empty server is stated but not subtracted, because a server may touch memory before using it.
//
// Fit stores several times as much data as fits in memory, over several connections. It counts what remains in two
// ways: from the server's statistics, and by reading all keys back. For mixed sizes it counts the
// bytes of the keys and values returned.
package density
