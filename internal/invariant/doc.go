// Package invariant provides assertions that are checked in race builds and compiled away in other builds.
//
// It imports nothing, so any package may use it. The tests also run under the race detector, so
// assertions are exercised without costing anything in production.
//
//	invariant.That(n <= len(buf), "Feed consumed more than it got")
//
//	if invariant.On {
//		checkQueue(q) // expensive, so only with assertions on
//	}
//
// The functions That and Unreachable panic with the prefix "BUG: ", which marks a fault in this program. Failures
// of the environment, such as exhausted memory or file descriptors, panic with "FATAL: " where they
// occur, in every build, and do not use this package.
//
// # Invariants
//
//  1. On is a constant, so an `if invariant.On` block costs nothing when On is false.
//  2. When On is false, a call of That whose condition has no side effects is inlined and removed.
//  3. An assertion must not change the program's behavior. Tests pass in both builds.
package invariant
