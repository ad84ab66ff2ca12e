// Package stats collects the statistics behind Redis's INFO, SLOWLOG and LATENCY commands.
//
// Each event loop of wire/redis has a CommandStats (commands.go), with a CommandStat and a latency
// Histogram per command. INFO sums them over all loops on demand. The server has one ErrorStats
// (errors.go), which counts error replies by their first word.
//
// The dispatcher adds commands that exceed a threshold to the SlowLog (slowlog.go), which lists the newest first. The
// LatencyMonitor (latency.go) stores the last 160 samples of each event type, from which LATENCY DOCTOR and LATENCY
// GRAPH are produced. SlowLog and LatencyMonitor are safe for concurrent use.
//
// # Invariants
//
//  1. Counting a command takes no lock: a loop buffers its calls and publishes them at the end of an iteration.
//  2. Memory use is bounded even for names that clients choose, such as the error codes of scripts.
package stats
