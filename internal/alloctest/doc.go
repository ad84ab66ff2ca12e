// Package alloctest checks the number of heap allocations on hot paths. Only tests import it.
//
//	func TestSetAllocatesNothing(t *testing.T) {
//		alloctest.Zero(t, "set", func() { session.Feed(request, &out) })
//	}
//
// The function runs once without measurement, so that buffers reach their final size, and then Runs (200)
// times.
//
// testing.AllocsPerRun truncates its average, so it would report zero for a function that allocates in every second
// call. Zero and AtMost compare totals, and detect one allocation in 200 calls. They make up to five attempts, because
// the runtime occasionally allocates on its own, whereas an allocation in the measured code shows up in every attempt.
//
// # Caveats
//
//  1. Race builds skip the check and print the reason, because the detector itself allocates.
//  2. The function runs with GOMAXPROCS(1), but allocations of other goroutines still count. Stop those goroutines
//     first.
package alloctest
