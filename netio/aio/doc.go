// Package aio reads and writes files with Linux's native asynchronous I/O. A Queue submits reads to the kernel, and an
// event loop is notified of their completion while it polls its sockets. What is said of reads holds for writes, too.
//
// disk/dio gives each event loop one Queue, and shares a few among the goroutines that access tables. If the kernel refuses a
// read, disk/dio repeats it with a blocking call.
// The package is below netio because it passes addresses to the kernel, and only slab and netio may
// use unsafe.
//
// # Types
//
//   - Queue holds the reads of one goroutine, which calls Add, Flush and Take.
//   - Event is the result of one read.
//
// # System calls
//
// The package uses io_setup(2), io_submit(2), io_getevents(2), io_destroy(2) and eventfd(2), with
// struct iocb (64 bytes) and struct io_event (32 bytes) from linux/aio_abi.h. io_uring has no
// advantage for these reads, and the usual container profiles block it.
//
// # Invariants
//
//  1. Add and Flush never wait for the disk. With RWF_NOWAIT the kernel refuses a read that would
//     block, and the Event has EAGAIN.
//  2. A buffer belongs to the kernel from Flush until the read's Event is returned. The caller must keep the buffer
//     reachable and off the stack.
//  3. Every Add that returned true produces exactly one Event.
//
// # Limits
//
// A Queue has the depth passed to New. All queues of a machine share /proc/sys/fs/aio-max-nr, which
// defaults to 65,536. New fails on systems other than Linux.
package aio
