// Package commands compares panda with Valkey or Redis across all command families: the server's CPU
// time per command, and the memory per key. `pandaperf commands` runs it.
//
// Both servers hold the same data. For each workload, one goroutine keeps a pipeline of 16 requests
// in flight on each of 50 connections for some milliseconds. The servers
// alternate, and the median of the rounds' ratios is reported. A workload that removes data pairs
// the command with one that restores the data. An error reply ends the run.
//
// Memory is the growth of the resident set from an idle, empty server to one that holds all keys.
package commands
