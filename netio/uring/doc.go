// Package uring makes many non-blocking socket calls in one system call, with Linux's io_uring.
//
// Each event loop of netio owns a Ring. The loop queues receive and send operations, and Submit runs them and
// returns their results. The package uses io_uring only as a batch of system calls: readiness still
// comes from epoll.
//
// # Invariants
//
//  1. Every operation has MSG_DONTWAIT, so it completes inside Submit. Between two calls the kernel
//     holds no buffer and no socket, and nothing ever needs to be cancelled.
//  2. A Ring belongs to one goroutine at a time, which need not be locked to a thread.
//  3. An operation that the kernel did not accept has the result EAGAIN, like one whose socket was
//     not ready. The caller falls back to a plain call in both cases.
//
// Open needs Linux 5.18. It tries a send and a receive on a socket pair, in order to detect at startup whether a system
// call filter or an emulated kernel supports only part of the interface.
//
// The struct layouts follow include/uapi/linux/io_uring.h.
package uring
