package redis

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/stats"
)

// infoWriter collects the lines of INFO.
type infoWriter struct {
	relay *replication.Relay // the relay of the client that sent INFO
	text  []byte
	store *slab.Stats // nil until a section needs the statistics
}

// storeStats sums the store's statistics once for all sections.
func (i *infoWriter) storeStats(w *worker) *slab.Stats {
	if i.store == nil {
		t := w.storeStats()
		i.store = &t
	}
	return i.store
}

func (i *infoWriter) write(s string) { i.text = append(i.text, s...) }

func (i *infoWriter) line(name string, value any) { i.lines(name, value) }

// lines writes alternating names and values. It avoids package fmt, which would move every value to the heap.
func (i *infoWriter) lines(pairs ...any) {
	b := i.text
	for ; len(pairs) >= 2; pairs = pairs[2:] {
		b = append(append(b, pairs[0].(string)...), ':')
		switch v := pairs[1].(type) {
		case string:
			b = append(b, v...)
		case int:
			b = appendInfoInt(b, int64(v))
		case int64:
			b = appendInfoInt(b, v)
		case syscall.Timeval:
			b = strconv.AppendInt(appendInfoInt(b, int64(v.Sec)), 1e6+int64(v.Usec), 10)
			b[len(b)-len("1000000")] = '.'
		default:
			switch r := reflect.ValueOf(v); {
			case r.CanInt():
				b = appendInfoInt(b, r.Int())
			case r.CanUint():
				b = strconv.AppendUint(b, r.Uint(), 10)
			default:
				b = append(b, r.String()...)
			}
		}
		b = append(b, '\r', '\n')
	}
	i.text = b
}

func appendInfoInt(b []byte, n int64) []byte {
	if n == 0 { // most fields
		return append(b, '0')
	}
	return strconv.AppendInt(b, n, 10)
}

// infoSection is a section of INFO. Sections that have the field `initial` set are shown by default.
type infoSection struct {
	name    string
	initial bool
	write   func(*worker, *infoWriter)
}

var infoSections = []infoSection{
	{"Server", true, infoServer}, {"Clients", true, infoClients}, {"Memory", true, infoMemory}, {"Persistence", true, infoPersistence},
	{"Stats", true, infoStats}, {"Replication", true, infoReplication}, {"CPU", true, infoCPU}, {"Modules", true, func(*worker, *infoWriter) {}},
	{"Commandstats", false, infoCommands}, {"Errorstats", true, infoErrors}, {"Latencystats", false, infoLatency},
	{"Cluster", true, infoCluster}, {"Keyspace", true, infoKeyspace},
}

func info(c *command.Call) {
	w := of(c).worker
	w.stats.Publish()
	asked := func(s *infoSection) bool { return s.initial }
	if len(c.Args) > 1 {
		asked = func(s *infoSection) bool {
			for i := 1; i < len(c.Args); i++ {
				if c.Is(i, strings.ToLower(s.name)) || c.Is(i, "all") || c.Is(i, "everything") || c.Is(i, "default") && s.initial {
					return true
				}
			}
			return false
		}
	}
	out := &infoWriter{relay: of(c).relay, text: c.Scratch(8 << 10)[:0]}
	for i := range infoSections {
		s := &infoSections[i]
		if !asked(s) {
			continue
		}
		if len(out.text) > 0 {
			out.write("\r\n")
		}
		out.write("# " + s.name + "\r\n")
		s.write(w, out)
	}
	c.VerbatimBytes("txt", out.text)
}

var executablePath = sync.OnceValues(os.Executable)

func infoServer(w *worker, i *infoWriter) {
	srv := w.server
	up, nowMS := (w.SeenMS-srv.env.StartedAtMS)/1000, srv.env.UnixMS(w.SeenMS)
	executable, _ := executablePath()
	i.lines("redis_version", srv.conf.RedisVersion(), "redis_git_sha1", "00000000", "redis_git_dirty", 0, "redis_build_id", "panda-"+srv.env.Version,
		"redis_mode", w.mode(), "os", runtime.GOOS+" "+runtime.GOARCH, "arch_bits", 64, "monotonic_clock", "POSIX clock_gettime",
		"multiplexing_api", "epoll", "atomicvar_api", "go", "gcc_version", "0.0.0", "process_id", srv.env.PID, "process_supervised", "no",
		"run_id", srv.runID, "tcp_port", srv.conf.Shown("port"), "server_time_usec", nowMS*1000, "uptime_in_seconds", up, "uptime_in_days", up/86400,
		"hz", srv.conf.Text("hz"), "configured_hz", srv.conf.Text("hz"), "lru_clock", nowMS/1000&(1<<24-1), "executable", executable,
		"config_file", srv.conf.File, "io_threads_active", 0, "panda_version", srv.env.Version, "panda_loops", srv.env.Loops)
	if zone := srv.conf.Text("availability-zone"); zone != "" {
		i.line("availability_zone", strings.Join(strings.Fields(zone), " "))
	}
}

func infoCluster(w *worker, i *infoWriter) {
	i.line("cluster_enabled", map[bool]int{true: 1}[w.speaksCluster()])
}

func infoClients(w *worker, i *infoWriter) {
	srv := w.server
	subscribers, timed, groupReaders := 0, 0, map[waitKey]bool{}
	srv.clients.mu.Lock()
	n := len(srv.clients.byID)
	for _, s := range srv.clients.byID {
		if s.shown.subscribed.Load() {
			subscribers++
		}
		t := s.shown.waiter.Load()
		if t != nil && t.untilMS > 0 {
			timed++
		}
		if t != nil && t.row.Name == "xreadgroup" && !t.done.Load() {
			for _, k := range t.keys {
				groupReaders[k] = true
			}
		}
	}
	srv.clients.mu.Unlock()
	i.lines("connected_clients", n, "cluster_connections", 0, "maxclients", srv.conf.Text("maxclients"), "client_recent_max_input_buffer", 0,
		"client_recent_max_output_buffer", 0, "blocked_clients", int64(srv.waiters.Count())+srv.postponed.Load(), "tracking_clients", srv.tracking.Clients(),
		"clients_in_timeout_table", timed, "total_blocking_keys", srv.waiters.Keys(),
		"total_blocking_keys_on_nokey", len(groupReaders), "pubsub_clients", subscribers)
}

// usedAtStart is the nominal memory use of an empty server.
const usedAtStart = 1 << 20

func infoMemory(w *worker, i *infoWriter) {
	srv := w.server
	used := i.storeStats(w).Bytes + usedAtStart
	peak := max(used, srv.counts.peak.Load())
	srv.counts.peak.Store(peak)
	rss := ResidentMemory()
	limit, _ := strconv.ParseInt(srv.conf.Shown("maxmemory"), 10, 64)
	heaps := srv.scriptHeapBytes()
	scripts, scriptBytes := srv.scripts.Size()
	libraries, functions := srv.libraries.Size()
	libraryBytes := int64(0)
	for _, l := range srv.libraries.All() {
		libraryBytes += int64(len(l.Text))
	}
	codeBytes := int64(scriptBytes) + libraryBytes
	i.lines("used_memory", used, "used_memory_human", stats.HumanBytes(used), "used_memory_rss", rss, "used_memory_rss_human", stats.HumanBytes(rss),
		"used_memory_peak", peak, "used_memory_peak_human", stats.HumanBytes(peak), "used_memory_peak_perc", fmt.Sprintf("%.2f%%", float64(used)/float64(peak)*100),
		"used_memory_overhead", usedAtStart, "used_memory_startup", usedAtStart, "used_memory_dataset", used-usedAtStart,
		"used_memory_dataset_perc", fmt.Sprintf("%.2f%%", float64(used-usedAtStart)/float64(used)*100),
		"allocator_allocated", used, "allocator_active", used, "allocator_resident", rss, "total_system_memory", totalMemory(), "total_system_memory_human", stats.HumanBytes(totalMemory()),
		"used_memory_lua", heaps, "used_memory_vm_eval", heaps, "used_memory_lua_human", stats.HumanBytes(heaps), "used_memory_scripts_eval", scriptBytes, "number_of_cached_scripts", scripts,
		"number_of_functions", functions, "number_of_libraries", libraries, "used_memory_vm_functions", 0, "used_memory_vm_total", heaps, "used_memory_vm_total_human", stats.HumanBytes(heaps),
		"used_memory_functions", libraryBytes, "used_memory_scripts", codeBytes, "used_memory_scripts_human", stats.HumanBytes(codeBytes),
		"maxmemory", limit, "maxmemory_human", stats.HumanBytes(limit),
		"maxmemory_policy", srv.conf.Text("maxmemory-policy"), "allocator_frag_ratio", "1.00", "allocator_frag_bytes", 0, "allocator_rss_ratio", "1.00",
		"allocator_rss_bytes", 0, "rss_overhead_ratio", "1.00", "rss_overhead_bytes", 0, "mem_fragmentation_ratio", fmt.Sprintf("%.2f", float64(rss)/float64(used)),
		"mem_fragmentation_bytes", rss-used, "mem_not_counted_for_evict", 0, "mem_replication_backlog", 0, "mem_total_replication_buffers", 0,
		"mem_clients_slaves", 0, "mem_clients_normal", 0, "mem_cluster_links", 0, "mem_aof_buffer", 0, "mem_allocator", "panda", "active_defrag_running", 0,
		"lazyfree_pending_objects", 0, "lazyfreed_objects", 0)
}

func infoStats(w *worker, i *infoWriter) {
	srv := w.server
	var t wire.Transport
	if srv.env.Transport != nil {
		t = srv.env.Transport()
	}
	store := i.storeStats(w)
	hits, misses := srv.reads()
	keys, items, prefixes := srv.tracking.Counts()
	failures, copies := srv.errors.Total(), &srv.replica.Replicas
	i.lines("total_connections_received", srv.clients.nextID.Load(), "total_commands_processed", srv.commandsDone(),
		"instantaneous_ops_per_sec", srv.counts.opsRate.Load(), "total_net_input_bytes", t.BytesRead, "total_net_output_bytes", t.BytesWritten,
		"total_net_repl_input_bytes", 0, "total_net_repl_output_bytes", 0, "instantaneous_input_kbps", "0.00", "instantaneous_output_kbps", "0.00",
		"instantaneous_input_repl_kbps", "0.00", "instantaneous_output_repl_kbps", "0.00", "rejected_connections", t.RejectedConnections,
		"sync_full", copies.Full.Load(), "sync_partial_ok", copies.Partial.Load(), "sync_partial_err", copies.Refused.Load(), "expired_keys", store.Reclaimed, "expired_stale_perc", "0.00",
		"expired_time_cap_reached_count", 0, "expire_cycle_cpu_milliseconds", 0, "evicted_keys", store.Evictions+srv.counts.evicted.Load(), "evicted_clients", 0,
		"evicted_scripts", srv.scripts.Evicted(),
		"total_eviction_exceeded_time", 0, "current_eviction_exceeded_time", 0, "keyspace_hits", hits, "keyspace_misses", misses,
		"pubsub_channels", srv.hub.NameCount(channelSubscription), "pubsub_patterns", srv.hub.NameCount(patternSubscription),
		"pubsubshard_channels", srv.hub.NameCount(shardSubscription), "latest_fork_usec", 0, "total_forks", 0, "migrate_cached_sockets", 0,
		"slave_expires_tracked_keys", 0, "active_defrag_hits", 0, "active_defrag_misses", 0, "active_defrag_key_hits", 0, "active_defrag_key_misses", 0,
		"total_active_defrag_time", 0, "current_active_defrag_time", 0, "tracking_total_keys", keys, "tracking_total_items", items,
		"tracking_total_prefixes", prefixes, "unexpected_error_replies", 0, "total_error_replies", failures, "dump_payload_sanitizations", 0,
		"total_reads_processed", 0, "total_writes_processed", 0, "io_threaded_reads_processed", 0, "io_threaded_writes_processed", 0,
		"reply_buffer_shrinks", 0, "reply_buffer_expands", 0, "panda_longest_lock_usec", store.LongestHold.Microseconds())
	fields, denied := srv.env.Objects.ExpiredFields.Load(), &srv.counts.denied
	i.lines("expired_subkeys", fields, "expired_fields", fields) // Redis's name and Valkey's
	srv.infoEventLoops(i, t.Loops)
	i.lines("acl_access_denied_auth", denied[acl.ByAuth].Load(), "acl_access_denied_cmd", denied[acl.ByCommand].Load(),
		"acl_access_denied_key", denied[acl.ByKey].Load(), "acl_access_denied_channel", denied[acl.ByChannel].Load())
}

func infoReplication(w *worker, i *infoWriter) {
	conf := w.server.conf
	i.lines(w.server.replica.Info(i.relay, conf.Text("replica-priority"), conf.Text("replica-read-only"), w.SeenMS)...)
	i.lines("master_failover_state", "no-failover", "master_replid", w.server.runID,
		"master_replid2", strings.Repeat("0", 40), "master_repl_offset", w.server.replica.Offset(), "second_repl_offset", -1, "repl_backlog_active", 0,
		"repl_backlog_size", w.server.conf.Text("repl-backlog-size"), "repl_backlog_first_byte_offset", 0, "repl_backlog_histlen", 0)
}

func infoCPU(_ *worker, i *infoWriter) {
	var self, children syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &self)
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &children)
	i.lines("used_cpu_sys", self.Stime, "used_cpu_user", self.Utime, "used_cpu_sys_children", children.Stime, "used_cpu_user_children", children.Utime,
		"used_cpu_sys_main_thread", self.Stime, "used_cpu_user_main_thread", self.Utime)
}

func infoCommands(w *worker, i *infoWriter) {
	sum := w.server.commandStats()
	for _, r := range w.server.table.Rows() {
		s := &sum[r.ID]
		if s.Calls == 0 && s.Rejected == 0 {
			continue
		}
		each := 0.0
		if s.Calls > 0 {
			each = float64(s.NS) / 1000 / float64(s.Calls)
		}
		i.line("cmdstat_"+r.Name, fmt.Sprintf("calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d", s.Calls, s.NS/1000, each, s.Rejected, s.Failed))
	}
}

func infoErrors(w *worker, i *infoWriter) {
	w.server.errors.All(func(code string, n int64) { i.line("errorstat_"+code, fmt.Sprintf("count=%d", n)) })
}

func infoLatency(w *worker, i *infoWriter) {
	if !w.server.knobs.percentiles.Load() {
		return
	}
	sum := w.server.commandStats()
	percentiles := strings.Fields(w.server.conf.Text("latency-tracking-info-percentiles"))
	for _, r := range w.server.table.Rows() {
		s := &sum[r.ID]
		if s.Calls == 0 || s.Took == nil {
			continue
		}
		var parts []string
		for _, p := range percentiles {
			value := 0.0
			_, _ = fmt.Sscan(p, &value)
			parts = append(parts, fmt.Sprintf("p%s=%.3f", p, float64(s.Took.Percentile(value))/1000))
		}
		i.line("latency_percentiles_usec_"+r.Name, strings.Join(parts, ","))
	}
}

func infoKeyspace(w *worker, i *infoWriter) {
	counts := make([]slab.KeyCount, w.server.databases)
	w.space.Count(counts, 0, w.call.NowMS)
	for db, n := range counts {
		if n.Keys > 0 {
			i.text = fmt.Appendf(i.text, "db%d:keys=%d,expires=%d,avg_ttl=%d", db, n.Keys, n.Expiring, n.MeanTTLMS(w.call.NowMS))
			if n.Timed > 0 { // Redis's name and Valkey's
				i.text = fmt.Appendf(i.text, ",subexpiry=%d,keys_with_volatile_items=%[1]d", n.Timed)
			}
			i.write("\r\n")
		}
	}
}
