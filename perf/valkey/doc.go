// Package valkey contains only tests. They compare `panda redis-server` with Valkey, which
// wire/compat/redis-later-peers.sh installs.
//
//	PANDA_TEST=long go test ./perf/valkey -v      hit ratios of all evicting policies on five traces
//	PANDA_TEST=bench go test ./perf/valkey -v     latency and memory while BGSAVE runs
//
// # Hit ratios
//
// A client uses both servers as read-through caches, with the same keys at the same time. It raises the
// maxmemory of the server with the smaller resident size, until Valkey is slightly larger. Panda must then have at
// least its hit ratio, and no larger a size. The resident size is the
// process's anonymous memory: all but the pages of its program file. Requests are paced, because both servers know the
// time of a key's last use only to the second.
//
// # BGSAVE
//
// Both servers hold the same keys, and take turns. Clients send requests at a fixed rate, and a latency counts from the time
// at which its request was due. Memory is the resident size of the server, and the pages that only its child has. Reading that delays a
// server, so it is sampled during another BGSAVE than the latencies.
package valkey
