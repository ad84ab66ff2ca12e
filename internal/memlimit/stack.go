package memlimit

import "runtime"

// framesMax corresponds to about 30 MB of stack. The runtime aborts the process at 1 GB.
const framesMax = 100_000

// StackFull reports whether the calling goroutine's stack is too deep for further recursion. It walks the stack, so
// callers use it only when they are already several levels deep.
func StackFull() bool {
	var frame [1]uintptr
	return runtime.Callers(framesMax, frame[:]) > 0
}
