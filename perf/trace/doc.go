// Package trace generates the key sequences with which caches are compared.
//
// perf/load draws keys with Zipf, and perf/hits runs whole traces. The package imports no other
// package of this module.
//
// # Types
//
//   - Trace is a named, endless sequence over any number of keys.
//   - Source is one run through a Trace, for one goroutine. The same seed gives the same keys.
//   - Zipf draws ranks from a power-law distribution.
//   - LogUniform assigns each key a fixed size.
//
// # Traces
//
//	zipf-0.8 … zipf-1.2   independent draws, with the hot keys scattered
//	zipf-scan             zipf-1.0, with a scan of scanLength keys (each occurs only once)
//	                      after every scanEvery draws
//	latest                Zipf draws in which the newest key is the hottest; a new key is added every latestEvery draws
//	loop                  all keys in a fixed order, repeated
package trace
