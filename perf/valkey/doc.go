// Package valkey contains only tests. They compare `panda redis-server` with Valkey, which
// wire/compat/redis-later-peers.sh installs.
//
//	PANDA_TEST=bench go test ./perf/valkey -v    hit ratios of all eviction policies; latency and memory during BGSAVE
//
// # Hit ratios
//
// A client uses both servers as read-through caches, with the same keys at the same time. It raises the
// maxmemory of the server with the smaller resident size, until Valkey is slightly larger. Panda's hit ratio must
// then be at least Valkey's, and its resident size must not be larger. The resident size is the process's
// anonymous memory, which excludes the pages of the executable. Requests are paced, because both servers record
// a key's last access with a resolution of one second.
//
// # BGSAVE
//
// Both servers hold the same keys, and are measured in turn. Clients send requests at a fixed rate, and latency is
// measured from a request's scheduled time. Memory is the server's resident size plus the private pages of its child
// process. Reading these figures delays the server, so memory and latency are measured during separate BGSAVEs.
package valkey
