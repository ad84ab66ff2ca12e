package conf

import "math"

// laterRows are the parameters that came after Redis 7.0, up to Redis 8.8 and Valkey 9.1.
var laterRows = []row{
	// Redis 7.2
	{name: "cluster-announce-human-nodename"},
	{name: "locale-collate"},
	{name: "set-max-listpack-entries", kind: integer, initial: "128"},
	{name: "set-max-listpack-value", kind: memory, initial: "64"},
}

// laterHidden lists the parameters that were added after Redis 7.2, and panda's own parameters. CONFIG GET shows them
// only when given their full name.
var laterHidden = []row{
	{name: "panda-admin", fixed: true},
	{name: "panda-dump-format", kind: word, initial: "redis", words: []string{"redis", "valkey"}},
	{name: "panda-redis-version", kind: word, initial: "7.2", words: []string{"7.0", "7.2"}},

	// Redis 7.4 to 8.8
	{name: "aof-load-broken", kind: truth, initial: "no"},
	{name: "aof-load-broken-max-size", kind: memory, initial: "4096"},
	{name: "aof-load-corrupt-tail-max-size", kind: memory, initial: "0"},
	{name: "aof-rewrite-cpulist", same: "aof_rewrite_cpulist"},
	{name: "array-slice-size", kind: integer, initial: "4096"},
	{name: "array-sparse-kmax", kind: integer, initial: "10"},
	{name: "array-sparse-kmin", kind: integer, initial: "5"},
	{name: "bgsave-cpulist", same: "bgsave_cpulist"},
	{name: "bio-cpulist", same: "bio_cpulist"},
	{name: "cluster-compatibility-sample-ratio", kind: integer, initial: "0", max: 100},
	{name: "cluster-slot-migration-handoff-max-lag-bytes", kind: memory, initial: "1048576"},
	{name: "cluster-slot-migration-write-pause-timeout", kind: integer, initial: "10000"},
	{name: "cluster-slot-stats-enabled", kind: list, initial: "no"},
	{name: "hide-user-data-from-log", kind: truth, initial: "no"},
	{name: "key-memory-histograms", kind: truth, initial: "no"},
	{name: "lookahead", kind: integer, initial: "16", min: 1},
	{name: "max-new-connections-per-cycle", kind: integer, initial: "10", min: 1},
	{name: "max-new-tls-connections-per-cycle", kind: integer, initial: "1", min: 1},
	{name: "replica-full-sync-buffer-limit", kind: memory, initial: "0"},
	{name: "server-cpulist", same: "server_cpulist"},
	{name: "slowlog-entry-max-argc", kind: integer, initial: "32", min: 2, max: math.MaxInt32},
	{name: "slowlog-entry-max-string-len", kind: integer, initial: "128", min: 1, max: math.MaxInt32},
	{name: "stream-idmp-duration", kind: integer, initial: "100"},
	{name: "stream-idmp-maxsize", kind: integer, initial: "100"},
	{name: "tls-auth-clients-user", kind: word, initial: "off", words: []string{"off", "cn", "uri"}},
	{name: "vset-force-single-threaded-execution", kind: truth, initial: "no"},

	// Valkey 8 and 9
	{name: "active-defrag-cycle-us", kind: integer, initial: "500"},
	{name: "availability-zone"},
	{name: "cluster-announce-client-ipv4"},
	{name: "cluster-announce-client-ipv6"},
	{name: "cluster-announce-client-port", kind: integer, initial: "0", max: 65535},
	{name: "cluster-announce-client-tls-port", kind: integer, initial: "0", max: 65535},
	{name: "cluster-blacklist-ttl", kind: integer, initial: "60"},
	{name: "cluster-config-save-behavior", kind: word, initial: "sync", words: []string{"sync", "best-effort"}},
	{name: "cluster-databases", kind: integer, initial: "1", min: 1, fixed: true},
	{name: "cluster-manual-failover-timeout", kind: integer, initial: "5000", min: 1},
	{name: "cluster-slot-migration-log-max-len", kind: integer, initial: "1000"},
	{name: "commandlog-execution-slower-than", same: "slowlog-log-slower-than"},
	{name: "commandlog-large-reply-max-len", kind: integer, initial: "128"},
	{name: "commandlog-large-request-max-len", kind: integer, initial: "128"},
	{name: "commandlog-reply-larger-than", kind: integer, initial: "1048576", min: -1},
	{name: "commandlog-request-larger-than", kind: integer, initial: "1048576", min: -1},
	{name: "commandlog-slow-execution-max-len", same: "slowlog-max-len"},
	{name: "dual-channel-replication-enabled", kind: truth, initial: "no"},
	{name: "events-per-io-thread", kind: integer, initial: "2"},
	{name: "extended-redis-compatibility", kind: truth, initial: "no"},
	{name: "hash-seed", fixed: true},
	{name: "import-mode", kind: truth, initial: "no"},
	{name: "log-format", kind: word, initial: "legacy", words: []string{"legacy", "logfmt", "json"}},
	{name: "log-timestamp-format", kind: word, initial: "legacy", words: []string{"legacy", "iso8601", "milliseconds"}},
	{name: "lua-enable-insecure-api", kind: truth, initial: "no"},
	{name: "mptcp", kind: truth, initial: "no", fixed: true},
	{name: "prefetch-batch-max-size", kind: integer, initial: "16", max: 128},
	{name: "primaryauth", same: "masterauth"},
	{name: "primaryuser", same: "masteruser"},
	{name: "rdb-version-check", kind: word, initial: "strict", words: []string{"strict", "relaxed"}},
	{name: "rdma-bind", kind: list},
	{name: "rdma-completion-vector", kind: integer, initial: "-1", min: -1, fixed: true},
	{name: "rdma-port", kind: integer, initial: "0", max: 65535},
	{name: "rdma-rx-size", kind: memory, initial: "1048576", fixed: true},
	{name: "repl-mptcp", kind: truth, initial: "no", fixed: true},
	{name: "slot-migration-max-failover-repl-bytes", kind: memory, initial: "0"},
	{name: "tls-auto-reload-interval", kind: integer, initial: "0"},
	{name: "unixsocketgroup", fixed: true},
}

// The versions of Redis that the server can report.
const (
	Version72 = "7.2.11"
	Version70 = "7.0.15"
)

// IsRedis70 reports whether the server should answer as Redis 7.0 where 7.0 differs from 7.2.
func (s *Set) IsRedis70() bool { return s.Text("panda-redis-version") == "7.0" }

// RedisVersion returns the version that the server reports to clients.
func (s *Set) RedisVersion() string {
	if s.IsRedis70() {
		return Version70
	}
	return Version72
}
