// Package peer starts real servers, measures their CPU time and memory through /proc, and stops
// them.
//
// perf and the end-to-end tests use it. It can start memcached, Redis, the floor (perf/floor), and panda. panda runs as
// a drop-in replacement for memcached, or under its own name if it needs persistence.
//
// # Types
//
//   - Spec selects the server, its threads and its socket. Persist selects its persistence.
//   - Server is a running server. Stop ends it by its process ID, and Kill simulates a crash.
//   - CPU and Memory are readings of its resource use.
//
// # CPU time
//
// The package reads the first field of /proc/PID/task/TID/schedstat, a thread's user and system
// time in nanoseconds; /proc/PID/stat has only hundredths of a second. The kernel updates the field
// at each tick and when the thread stops running, so read it after the load has ended. A thread's
// figure disappears when the thread exits, so Server keeps the last value seen. Processes that Redis forks
// are included; once they have exited, their time has a resolution of 10 ms.
//
// # Ownership
//
// One goroutine calls a Server's methods. The caller that starts a server must stop it. On Linux
// the kernel also kills it if the parent dies first.
//
// # Limits
//
// Readings require Linux. A server that does not answer within startLimit, or exit within
// stopLimit, is killed and reported.
package peer
