package admin

import (
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pandabeardb/panda/wire/memcache"
)

// The type `from` identifies the statistics command that reports a metric's row.
type from uint8

const (
	general  from = iota // stats
	settings             // stats settings
	items                // stats items, by class
	slabs                // stats slabs, by class
	totals               // stats slabs, the rows without a class
)

const (
	counter = prometheus.CounterValue
	untyped = prometheus.UntypedValue // a counter whose name lacks _total, which promtool would reject
	gauge   = prometheus.GaugeValue
)

// metric is one series of the exporter. Series with the same name differ in their labels: command and status, or lru.
type metric struct {
	name   string // without memcached_
	kind   prometheus.ValueType
	from   from
	key    string // the row's name; it may be followed by the names of rows to subtract, each prefixed with "-"
	labels string // the space-separated values of further labels
	help   string
}

// crawling marks the settings that the exporter shows only with an LRU crawler.
const crawling = "lru_crawler_"

// memcached lists the metrics of prometheus/memcached_exporter under the same names, so that its dashboards and alerts
// work unchanged. The list also has four extra metrics for extstore. As in the exporter, the extstore metrics are
// omitted if the server has no extstore. The proxy's metrics are always omitted.
var memcached = []metric{
	{"uptime_seconds", untyped, general, "uptime", "", "Seconds since the start."},
	{"time_seconds", gauge, general, "time", "", "The server's clock, in Unix time."},
	{"process_user_cpu_seconds_total", counter, general, "rusage_user", "", "Processor time in user mode."},
	{"process_system_cpu_seconds_total", counter, general, "rusage_system", "", "Processor time in the kernel."},
	{"read_bytes_total", counter, general, "bytes_read", "", "Bytes read from the network."},
	{"written_bytes_total", counter, general, "bytes_written", "", "Bytes written to the network."},
	{"current_connections", gauge, general, "curr_connections", "", "Connections that are open."},
	{"max_connections", gauge, settings, "maxconns", "", "The connection limit."},
	{"connections_total", counter, general, "total_connections", "", "Connections that were accepted."},
	{"connections_rejected_total", counter, general, "rejected_connections", "", "Connections that were refused at the limit."},
	{"connections_yielded_total", counter, general, "conn_yields", "", "Times that a connection with pending requests yielded to other connections."},
	{"connections_listener_disabled_total", counter, general, "listen_disabled_num", "", "Times that the server stopped accepting connections because of the limit."},
	{"accepting_connections", gauge, general, "accepting_conns", "", "1 while connections are accepted."},
	{"current_bytes", gauge, general, "bytes", "", "Bytes of the items that are stored."},
	{"limit_bytes", gauge, general, "limit_maxbytes", "", "Bytes that may be used for items and their overhead."},
	{"current_items", gauge, general, "curr_items", "", "Items that are stored."},
	{"items_total", counter, general, "total_items", "", "Items that were ever stored."},
	{"items_evicted_total", counter, general, "evictions", "", "Unexpired items that were evicted."},
	{"items_reclaimed_total", counter, general, "reclaimed", "", "Expired items whose memory was reused."},
	{"item_too_large_total", counter, general, "store_too_large", "", "Writes that were refused because the item was too large."},
	{"item_no_memory_total", counter, general, "store_no_memory", "", "Writes that failed for lack of memory."},
	{"direct_reclaims_total", counter, general, "direct_reclaims", "", "Times that a request had to reclaim memory itself."},
	{"malloced_bytes", gauge, totals, "total_malloced", "", "Bytes of memory handed to slab classes."},

	{"extstore_compact_lost_total", counter, general, "extstore_compact_lost", "", "Values that compaction copied but that were no longer needed."},
	{"extstore_compact_rescued_total", counter, general, "extstore_compact_rescues", "", "Values that compaction moved."},
	{"extstore_compact_skipped_total", counter, general, "extstore_compact_skipped", "", "Values that compaction dropped because they were never read."},
	{"extstore_pages_allocated_total", counter, general, "extstore_page_allocs", "", "Pages of flash that were opened."},
	{"extstore_pages_evicted_total", counter, general, "extstore_page_evictions", "", "Flash pages that were evicted with live values."},
	{"extstore_pages_reclaimed_total", counter, general, "extstore_page_reclaims", "", "Pages of flash that were emptied."},
	{"extstore_pages_free", gauge, general, "extstore_pages_free", "", "Pages of flash that are free."},
	{"extstore_pages_used", gauge, general, "extstore_pages_used", "", "Flash pages that are in use."},
	{"extstore_objects_evicted_total", counter, general, "extstore_objects_evicted", "", "Values that were dropped with their page."},
	{"extstore_objects_read_total", counter, general, "extstore_objects_read", "", "Values read from flash."},
	{"extstore_objects_written_total", counter, general, "extstore_objects_written", "", "Values written to flash."},
	{"extstore_objects_used", gauge, general, "extstore_objects_used", "", "Values on flash."},
	{"extstore_bytes_evicted_total", counter, general, "extstore_bytes_evicted", "", "Bytes of values that were dropped with their page."},
	{"extstore_bytes_written_total", counter, general, "extstore_bytes_written", "", "Bytes written to flash."},
	{"extstore_bytes_read_total", counter, general, "extstore_bytes_read", "", "Bytes read from flash."},
	{"extstore_bytes_used", gauge, general, "extstore_bytes_used", "", "Bytes of values on flash."},
	{"extstore_bytes_limit", gauge, general, "extstore_limit_maxbytes", "", "Bytes of all pages of flash."},
	{"extstore_bytes_fragmented", gauge, general, "extstore_bytes_fragmented", "", "Unused bytes in allocated flash pages. Compaction could reclaim these bytes."},
	{"extstore_io_queue_depth", gauge, general, "extstore_io_queue", "", "Flash reads that are in progress or queued."},
	{"extstore_gets_total", counter, general, "get_extstore", "", "Lookups of values that had been moved to flash."},
	{"extstore_misses_total", counter, general, "miss_from_extstore", "", "Flash lookups whose value was no longer there."},
	{"extstore_damaged_total", counter, general, "badcrc_from_extstore", "", "Flash lookups whose value had a wrong checksum."},
	{"extstore_recached_total", counter, general, "recache_from_extstore", "", "Values that were moved back to memory."},

	{"commands_total", counter, general, "get_hits", "get hit", commandsHelp},
	{"commands_total", counter, general, "get_misses", "get miss", commandsHelp},
	{"commands_total", counter, general, "delete_hits", "delete hit", commandsHelp},
	{"commands_total", counter, general, "delete_misses", "delete miss", commandsHelp},
	{"commands_total", counter, general, "incr_hits", "incr hit", commandsHelp},
	{"commands_total", counter, general, "incr_misses", "incr miss", commandsHelp},
	{"commands_total", counter, general, "decr_hits", "decr hit", commandsHelp},
	{"commands_total", counter, general, "decr_misses", "decr miss", commandsHelp},
	{"commands_total", counter, general, "cas_hits", "cas hit", commandsHelp},
	{"commands_total", counter, general, "cas_misses", "cas miss", commandsHelp},
	{"commands_total", counter, general, "cas_badval", "cas badval", commandsHelp},
	{"commands_total", counter, general, "touch_hits", "touch hit", commandsHelp},
	{"commands_total", counter, general, "touch_misses", "touch miss", commandsHelp},
	{"commands_total", counter, general, "cmd_flush", "flush hit", commandsHelp},
	{"commands_total", counter, general, "cmd_set -cas_misses -cas_hits -cas_badval", "set hit", commandsHelp},

	{"lru_crawler_enabled", gauge, settings, "lru_crawler", "", "1 if expired items are reclaimed in the background."},
	{"lru_crawler_sleep", gauge, settings, "lru_crawler_sleep", "", "The lru_crawler_sleep setting, in microseconds."},
	{"lru_crawler_to_crawl", gauge, settings, "lru_crawler_tocrawl", "", "The lru_crawler_tocrawl setting, in items."},
	{"lru_crawler_maintainer_thread", gauge, settings, "lru_maintainer_thread", "", "The lru_maintainer_thread setting."},
	{"lru_crawler_hot_percent", gauge, settings, "hot_lru_pct", "", "The hot_lru_pct setting."},
	{"lru_crawler_warm_percent", gauge, settings, "warm_lru_pct", "", "The warm_lru_pct setting."},
	{"lru_crawler_hot_max_factor", gauge, settings, "hot_max_factor", "", "The hot_max_factor setting."},
	{"lru_crawler_warm_max_factor", gauge, settings, "warm_max_factor", "", "The warm_max_factor setting."},
	{"lru_crawler_starts_total", counter, general, "lru_crawler_starts", "", "Crawls that were started."},
	{"lru_crawler_reclaimed_total", counter, general, "crawler_reclaimed", "", "Expired items that the crawler reclaimed."},
	{"lru_crawler_items_checked_total", counter, general, "crawler_items_checked", "", "Items that the crawler checked."},
	{"lru_crawler_moves_to_cold_total", counter, general, "moves_to_cold", "", "Items that moved to the cold queue."},
	{"lru_crawler_moves_to_warm_total", counter, general, "moves_to_warm", "", "Items that moved to the warm queue."},
	{"lru_crawler_moves_within_lru_total", counter, general, "moves_within_lru", "", "Items that moved within a queue."},

	{"slab_current_items", gauge, items, "number", "", "Items of the class."},
	{"slab_items_age_seconds", gauge, items, "age", "", "Age of the oldest item of the class."},
	{"slab_items_crawler_reclaimed_total", counter, items, "crawler_reclaimed", "", "Expired items that the crawler reclaimed, by slab class."},
	{"slab_items_evicted_total", counter, items, "evicted", "", "Unexpired items that were evicted, by slab class."},
	{"slab_items_evicted_nonzero_total", counter, items, "evicted_nonzero", "", "Evicted items that had an expiry time, by slab class."},
	{"slab_items_evicted_time_seconds", untyped, items, "evicted_time", "", "Idle time of the class's most recently evicted item."},
	{"slab_items_evicted_unfetched_total", counter, items, "evicted_unfetched", "", "Evicted items that were never read, by slab class."},
	{"slab_items_expired_unfetched_total", counter, items, "expired_unfetched", "", "Items that expired without having been read, by slab class."},
	{"slab_items_outofmemory_total", counter, items, "outofmemory", "", "Writes to this slab class that failed for lack of memory."},
	{"slab_items_reclaimed_total", counter, items, "reclaimed", "", "Expired items whose memory was reused, by slab class."},
	{"slab_items_tailrepairs_total", counter, items, "tailrepairs", "", "Items that were stuck at the tail of the LRU queue, by slab class."},
	{"slab_items_moves_to_cold", untyped, items, "moves_to_cold", "", "Items that moved to the cold queue, by slab class."},
	{"slab_items_moves_to_warm", untyped, items, "moves_to_warm", "", "Items that moved to the warm queue, by slab class."},
	{"slab_items_moves_within_lru", untyped, items, "moves_within_lru", "", "Items that moved within a queue, by slab class."},
	{"slab_hot_items", gauge, items, "number_hot", "", "Items of the class in the hot queue."},
	{"slab_warm_items", gauge, items, "number_warm", "", "Items of the class in the warm queue."},
	{"slab_cold_items", gauge, items, "number_cold", "", "Items of the class in the cold queue."},
	{"slab_temporary_items", gauge, items, "number_temp", "", "Items that are exempt from eviction, by slab class."},
	{"slab_hot_age_seconds", gauge, items, "age_hot", "", "Age of the oldest item in the hot queue."},
	{"slab_warm_age_seconds", gauge, items, "age_warm", "", "Age of the oldest item in the warm queue."},
	{"slab_mem_requested_bytes", gauge, items, "mem_requested", "", "Bytes that the items of the class asked for."},
	{"slab_lru_hits_total", counter, items, "hits_to_hot", "hot", hitsHelp},
	{"slab_lru_hits_total", counter, items, "hits_to_warm", "warm", hitsHelp},
	{"slab_lru_hits_total", counter, items, "hits_to_cold", "cold", hitsHelp},
	{"slab_lru_hits_total", counter, items, "hits_to_temp", "temporary", hitsHelp},

	{"slab_chunk_size_bytes", gauge, slabs, "chunk_size", "", "Bytes of a chunk of the class."},
	{"slab_chunks_per_page", gauge, slabs, "chunks_per_page", "", "Chunks per page, by slab class."},
	{"slab_current_pages", gauge, slabs, "total_pages", "", "Pages of the class."},
	{"slab_current_chunks", gauge, slabs, "total_chunks", "", "Chunks of the class."},
	{"slab_chunks_used", gauge, slabs, "used_chunks", "", "Chunks that hold an item, by slab class."},
	{"slab_chunks_free", gauge, slabs, "free_chunks", "", "Chunks that are free, by slab class."},
	{"slab_chunks_free_end", gauge, slabs, "free_chunks_end", "", "Chunks that were never used, by slab class."},
	{"slab_commands_total", counter, slabs, "get_hits", "get hit", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "delete_hits", "delete hit", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "incr_hits", "incr hit", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "decr_hits", "decr hit", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "cas_hits", "cas hit", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "cas_badval", "cas badval", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "touch_hits", "touch hit", slabCommandsHelp},
	{"slab_commands_total", counter, slabs, "cmd_set -cas_hits -cas_badval", "set hit", slabCommandsHelp},
}

const (
	commandsHelp     = "Requests, by command and result."
	slabCommandsHelp = "Requests, by class, command and result."
	hitsHelp         = "Hits on items of the class, by queue."
)

// labelNames returns the names of the metric's labels.
func (m *metric) labelNames() (names []string) {
	if m.from == items || m.from == slabs {
		names = append(names, "slab")
	}
	switch {
	case strings.HasSuffix(m.name, "commands_total"):
		names = append(names, "command", "status")
	case m.labels != "":
		names = append(names, "lru")
	}
	return names
}

// rows holds the output of a statistics command, by name.
type rows map[string]string

// classes are the rows of each slab class.
type classes map[string]rows

// tables indexes a snapshot by name and class.
type tables struct {
	general, settings, totals rows
	items, slabs              classes
}

func newTables(s *memcache.Snapshot) tables {
	t := tables{rows{}, rows{}, rows{}, classes{}, classes{}}
	for _, r := range s.General {
		t.general[r.Name] = r.Value
	}
	for _, r := range s.Settings {
		t.settings[r.Name] = r.Value
	}
	for _, r := range s.Items {
		if rest, ok := strings.CutPrefix(r.Name, "items:"); ok {
			t.items.add(rest, r.Value)
		}
	}
	for _, r := range s.Slabs {
		if !t.slabs.add(r.Name, r.Value) {
			t.totals[r.Name] = r.Value
		}
	}
	return t
}

// add stores a row whose name is CLASS:NAME.
func (c classes) add(name, value string) bool {
	class, name, ok := strings.Cut(name, ":")
	if !ok {
		return false
	}
	if c[class] == nil {
		c[class] = rows{}
	}
	c[class][name] = value
	return true
}

// value returns a metric's value. As in the exporter, a metric has no value if its row is missing.
func (m *metric) value(r rows) (v float64, ok bool) {
	for i, key := range strings.Fields(m.key) {
		sign := 1.0
		if i > 0 {
			sign, key = -1, key[1:]
		}
		text, found := r[key]
		if !found {
			return 0, false
		}
		n, err := number(text)
		if err != nil {
			return 0, false
		}
		v += sign * n
	}
	return v, true
}

func number(text string) (float64, error) {
	switch text {
	case "yes":
		return 1, nil
	case "no":
		return 0, nil
	}
	return strconv.ParseFloat(text, 64)
}
