package conf

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/internal/support"
)

// Support classifies each parameter as working, without effect, or unsupported. Old names, such as slave-priority, are
// not listed.
var Support = support.Lists{
	Working: []support.Group{
		{Note: "access", Names: `acl-pubsub-default aclfile acllog-max-len enable-debug-command enable-module-command enable-protected-configs protected-mode
			requirepass`},
		{Note: "connections", Names: `bind client-output-buffer-limit client-query-buffer-limit maxclients maxmemory-clients port proto-max-bulk-len tcp-backlog
			tcp-keepalive timeout tracking-table-max-keys unixsocket unixsocketperm`},
		{Note: "TLS", Names: `tls-auth-clients tls-ca-cert-file tls-cert-file tls-ciphers tls-client-cert-file tls-client-key-file tls-cluster tls-key-file tls-port
			tls-protocols tls-replication tls-session-caching`},
		{Note: "keys and memory", Names: `busy-reply-threshold databases hash-max-listpack-entries hash-max-listpack-value hll-sparse-max-bytes maxmemory
			list-max-listpack-size maxmemory-policy notify-keyspace-events set-max-intset-entries set-max-listpack-entries set-max-listpack-value
			stream-node-max-bytes stream-node-max-entries zset-max-listpack-entries zset-max-listpack-value`},
		{Note: "persistence", Names: `aof-load-truncated appenddirname appendfilename appendfsync appendonly dbfilename dir rdbcompression save stop-writes-on-bgsave-error`},
		{Note: "replication", Names: `bind-source-addr masterauth masteruser min-replicas-max-lag min-replicas-to-write repl-backlog-size repl-ping-replica-period
			repl-timeout replica-announce-ip replica-announce-port replica-ignore-maxmemory replica-priority replica-read-only replica-serve-stale-data
			replicaof`},
		{Note: "the process and its logs", Names: `daemonize latency-monitor-threshold latency-tracking latency-tracking-info-percentiles logfile loglevel pidfile
			shutdown-on-sigint shutdown-on-sigterm slowlog-entry-max-argc slowlog-entry-max-string-len slowlog-log-slower-than slowlog-max-len availability-zone`},
		{Note: "panda's own: its admin port, the format of its dumps, and the Redis version that it imitates", Names: `panda-admin panda-dump-format panda-redis-version`},
	},
	NoEffect: []support.Group{
		{Note: "panda has its own allocator, and frees memory in the background", Names: `active-defrag-cycle-max active-defrag-cycle-min
			active-defrag-ignore-bytes active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper activedefrag
			activerehashing disable-thp jemalloc-bg-thread lazyfree-lazy-eviction lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del
			lazyfree-lazy-user-flush replica-lazy-flush`},
		{Note: "tuning of expiry and eviction", Names: `active-expire-effort dynamic-hz hz lfu-decay-time lfu-log-factor maxmemory-eviction-tenacity maxmemory-samples`},
		{Note: "lists have a different layout in memory", Names: `list-compress-depth`},
		{Note: "every processor runs an event loop", Names: `io-threads io-threads-do-reads`},
		{Note: "tuning of Redis's files; panda's log has its own format and compacts itself", Names: `aof-disable-auto-gc aof-rewrite-incremental-fsync
			aof-use-rdb-preamble auto-aof-rewrite-min-size auto-aof-rewrite-percentage no-appendfsync-on-rewrite rdb-save-incremental-fsync`},
		{Note: "dumps always get a checksum, and payloads are always checked", Names: `rdbchecksum sanitize-dump-payload`},
		{Note: "tuning of replication and TLS", Names: `repl-backlog-ttl repl-disable-tcp-nodelay repl-diskless-load repl-diskless-sync repl-diskless-sync-delay
			repl-diskless-sync-max-replicas tls-session-cache-size tls-session-cache-timeout`},
		{Note: "systemd is always notified; there is no logo, process title or crash report to configure", Names: `always-show-logo crash-log-enabled
			crash-memcheck-enabled ignore-warnings proc-title-template set-proc-title supervised`},
		{Note: "as in Redis, these need `cluster-enabled`", Names: `cluster-allow-pubsubshard-when-down cluster-allow-reads-when-down
			cluster-allow-replica-migration cluster-announce-bus-port cluster-announce-hostname cluster-announce-ip cluster-announce-port
			cluster-announce-tls-port cluster-config-file cluster-link-sendbuf-limit cluster-migration-barrier cluster-node-timeout cluster-port
			cluster-preferred-endpoint-type cluster-replica-no-failover cluster-replica-validity-factor cluster-require-full-coverage`},
		{Note: "tuning of Redis 8 and Valkey", Names: `active-defrag-cycle-us dual-channel-replication-enabled events-per-io-thread lookahead
			max-new-connections-per-cycle max-new-tls-connections-per-cycle prefetch-batch-max-size replica-full-sync-buffer-limit`},
		{Note: "these need `cluster-enabled` in Redis 8 and Valkey", Names: `cluster-announce-client-ipv4 cluster-announce-client-ipv6 cluster-announce-client-port
			cluster-announce-client-tls-port cluster-announce-human-nodename cluster-blacklist-ttl cluster-compatibility-sample-ratio
			cluster-config-save-behavior cluster-databases cluster-manual-failover-timeout cluster-slot-migration-handoff-max-lag-bytes
			cluster-slot-migration-log-max-len cluster-slot-migration-write-pause-timeout cluster-slot-stats-enabled slot-migration-max-failover-repl-bytes`},
		{Note: "they configure commands that panda lacks: arrays, vector sets, XADD IDMP and COMMANDLOG", Names: `array-slice-size array-sparse-kmax array-sparse-kmin
			commandlog-large-reply-max-len commandlog-large-request-max-len commandlog-reply-larger-than commandlog-request-larger-than
			stream-idmp-duration stream-idmp-maxsize vset-force-single-threaded-execution`},
		{Note: "panda always identifies itself as Redis, and reads any dump whose contents it understands", Names: `extended-redis-compatibility rdb-version-check`},
		{Note: "there are no crash reports with keys or values in them", Names: `hide-user-data-from-log`},
		{Note: "switches for Redis's own tests", Names: `key-load-delay loading-process-events-interval-bytes rdb-key-save-delay use-exit-on-panic`},
	},
	Unsupported: []support.Group{
		{Note: "this is a standalone server; `panda serve` forms clusters", Names: `cluster-enabled`},
		{Note: "SORT ALPHA and scripts compare bytes", Names: `locale-collate`},
		{Note: "a damaged append-only file is refused; redis-check-aof repairs it", Names: `aof-load-broken aof-load-broken-max-size aof-load-corrupt-tail-max-size`},
		{Note: "clients log in with AUTH, and certificates are read at startup and by CONFIG SET", Names: `tls-auth-clients-user tls-auto-reload-interval`},
		{Note: "connections use plain TCP or a unix socket", Names: `mptcp rdma-bind rdma-completion-vector rdma-port rdma-rx-size repl-mptcp`},
		{Note: "the socket gets the group of the process, or of a directory with the setgid bit", Names: `unixsocketgroup`},
		{Note: "the log has Redis's format", Names: `log-format log-timestamp-format`},
		{Note: "switches of Redis 8 and Valkey for features that panda lacks", Names: `hash-seed import-mode key-memory-histograms lua-enable-insecure-api`},
		{Note: "panda's persistence log has no timestamp annotations", Names: `aof-timestamp-enabled`},
		{Note: "use taskset or systemd's CPUAffinity= to pin the process", Names: `aof_rewrite_cpulist bgsave_cpulist bio_cpulist server_cpulist`},
		{Note: "use systemd's OOMScoreAdjust= instead", Names: `oom-score-adj oom-score-adj-values`},
		{Note: "the log goes to standard output or to logfile", Names: `syslog-enabled syslog-facility syslog-ident`},
		{Note: "a replica's error handling is not configurable", Names: `propagation-error-behavior replica-ignore-disk-write-errors`},
		{Note: "dump.rdb is never deleted", Names: `rdb-del-sync-files`},
		{Note: "sentinels list every replica", Names: `replica-announced`},
		{Note: "a shutdown does not wait for replicas", Names: `shutdown-timeout`},
		{Note: "sockets are not marked", Names: `socket-mark-id`},
		{Note: "put the CA certificates into tls-ca-cert-file", Names: `tls-ca-cert-dir`},
		{Note: "private key files must not be encrypted", Names: `tls-client-key-file-pass tls-key-file-pass`},
		{Note: "Go's TLS chooses the cipher order and the TLS 1.3 ciphers itself, and does not support DHE", Names: `tls-ciphersuites tls-dh-params-file tls-prefer-server-ciphers`},
	},
}

var supportByName = Support.Index()

// Canonical returns the current name of a known parameter, which may be given in any letter case or by its old name.
func Canonical(name string) string { return all[byName[strings.ToLower(name)]].name }

// Changed returns the parameters whose values are not their defaults.
func (s *Set) Changed() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range all {
		if s.given[i] && s.values[i] != all[i].initial {
			names = append(names, all[i].name)
		}
	}
	return names
}

// Unsupported returns the warning for a parameter that is not supported and is not at its default, or "".
func (s *Set) Unsupported(name string) string {
	e := supportByName[name]
	if e.Class != support.Unsupported || s.Text(name) == all[byName[name]].initial {
		return ""
	}
	return fmt.Sprintf("%s is not supported: %s", name, e.Note)
}
