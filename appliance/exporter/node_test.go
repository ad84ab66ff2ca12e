package exporter_test

import (
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/appliance/exporter"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// samples parses a scrape, and checks that no series repeats.
func samples(t *testing.T, text string) map[string]float64 {
	t.Helper()
	all := map[string]float64{}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		at := strings.LastIndexByte(line, ' ')
		value, err := strconv.ParseFloat(strings.TrimSpace(line[at:]), 64)
		if _, seen := all[line[:at]]; err != nil || seen {
			t.Errorf("malformed or repeated: %s", line)
		}
		all[line[:at]] = value
	}
	return all
}

func TestMetricsCountWhatClientsDo(t *testing.T) {
	d := demotest.Start(t, "--no-load")
	redis := redistest.Connect(t, "tcp", d.Addresses["redis"])
	d.SQL(t, "SET GLOBAL long_query_time = 1000")
	before := samples(t, d.Get(t, "/metrics"))
	redis.Call("SET", "a", "1", "EX", "10000")
	redis.Call("GET", "a")
	redis.Call("LPUSH", "a", "1")
	redis.Call("INFO", "server") // the commands before it are counted by now
	d.SQL(t, "SELECT COUNT(*) FROM shop.products WHERE sold = 0; SET long_query_time = 0.000001, @a = SLEEP(0.01); SET long_query_time = 1000; SELECT 1")
	demotest.Run(t, "sql", d.Addresses["mysql"], "-e", "SELECT * FROM shop.missing")
	text := d.Get(t, "/metrics")
	after := samples(t, text)
	for name, want := range map[string]float64{
		`redis_commands_total{cmd="get"}`: 1, `redis_commands_failed_calls_total{cmd="lpush"}`: 1, `redis_errors_total{err="WRONGTYPE"}`: 1,
		`redis_db_keys{db="db0"}`: 1, `redis_db_keys_expiring{db="db0"}`: 1, `panda_errors_total{protocol="redis"}`: 1,
		`panda_errors_total{protocol="mysql"}`: 1, `mysql_global_status_commands_total{command="select"}`: 3, `mysql_global_status_connections`: 2, `mysql_global_status_slow_queries`: 1,
		`mysql_global_status_commands_total{command="show_slave_status"}`: 0,
	} {
		if got, ok := after[name]; !ok || got-before[name] != want {
			t.Errorf("%s went from %v to %v, want %v more", name, before[name], got, want)
		}
	}
	for _, name := range []string{`mysql_global_status_buffer_pool_pages{state="data"}`, "panda_mysql_rows_read_total", "mysql_global_status_queries", "redis_aof_enabled", "redis_memory_max_bytes", "mysql_global_variables_max_connections"} {
		if after[name] <= 0 {
			t.Errorf("%s is %v", name, after[name])
		}
	}
	_, rules := exporter.AlertRules(t)
	text += exporter.ReplicatingNode()
	for _, expression := range regexp.MustCompile(`expr: .*`).FindAllString(rules, -1) {
		for _, name := range regexp.MustCompile(`\b(panda|redis|mysql|memcached)_\w+`).FindAllString(expression, -1) {
			if !strings.Contains(text, "# TYPE "+name+" ") {
				t.Errorf("an alert rule uses %s, which does not exist", name)
			}
		}
	}
}

func TestPromtoolAcceptsMetricsAndRules(t *testing.T) {
	testenv.LongOnly(t)
	promtool := demotest.Tool(t, "promtool")
	rules, _ := exporter.AlertRules(t)
	run := func(input string, args ...string) {
		command := exec.Command(promtool, args...)
		command.Stdin = strings.NewReader(input)
		if out, err := command.CombinedOutput(); err != nil {
			t.Errorf("%v: %v\n%s", args, err, out)
		}
	}
	run("", "check", "rules", rules)
	run(exporter.ReplicatingNode(), "check", "metrics")
	run(demotest.Start(t, "--nodes", "2").Get(t, "/metrics"), "check", "metrics")
}

// Panda omits these series of the exporters: those about the exporter itself, those that promtool rejects, and
// constant ones for Redis features that panda lacks.
var omitted = regexp.MustCompile(`^(mysqld?|redis|memcached)_exporter_|^redis_(target_scrape|last_key_groups)|_duration_sec$|expire_logs_days|skip_counter|` +
	`^redis_(active_defrag|defrag_|allocator_(frag|rss)|client_recent|cluster_connections|config_io_threads|io_thread|cpu_\w+_main_thread|dump_payload|` +
	`expired_(stale|time)|latest_fork|lazyfree|mem_clients|mem_not_counted|migrate_|module_|repl_backlog|second_repl|slave_expires|total_(reads|writes)|unexpected_error|` +
	`\w+_cow_size)`)

// The values of these series may fluctuate between two scrapes. Only their presence is checked.
var fluctuating = regexp.MustCompile(`^redis_(allocator_|mem_fragmentation|memory_used_|db_|latency_percentiles_usec\{|connected_clients|start_time|last_slow)|` +
	`^mysql_global_status_(threads_(connected|running)|buffer_pool_dirty|innodb_row_lock_(current|time_avg))|` +
	`^memcached_(current_|slab_(current_items|chunks_|mem_requested|(hot|warm|cold)_|items_age))`)

// TestExportersAgree scrapes the real exporters between two scrapes of panda, under the demo's load.
func TestExportersAgree(t *testing.T) {
	testenv.LongOnly(t)
	d := demotest.Start(t)
	for prefix, args := range map[string][]string{
		"redis_":     {"prometheus-redis-exporter", "--redis.addr", d.Addresses["redis"]},
		"mysql_":     {"prometheus-mysqld-exporter", "--collect.binlog_size"},
		"memcached_": {"memcached_exporter", "--memcached.address", d.Addresses["memcache"]},
	} {
		t.Run(args[0], func(t *testing.T) {
			address := ports.Address(t)
			command := exec.CommandContext(t.Context(), demotest.Tool(t, args[0]), append(args[1:], "--web.listen-address", address)...)
			command.Env = append(os.Environ(), "DATA_SOURCE_NAME=root@("+d.Addresses["mysql"]+")/")
			if err := command.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { command.Wait() })
			var theirs string
			scrape := func() bool {
				var err error
				theirs, err = demotest.Fetch("http://" + address + "/metrics")
				return err == nil
			}
			testenv.Await(t, "the exporter", scrape)
			before := samples(t, d.Get(t, "/metrics"))
			testenv.Await(t, "the exporter", scrape)
			compare(t, prefix, before, samples(t, theirs), samples(t, d.Get(t, "/metrics")))
		})
	}
}

func compare(t *testing.T, prefix string, before, theirs, after map[string]float64) {
	equal, present := 0, 0
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		last, ok := after[name]
		switch value := theirs[name]; {
		case !strings.HasPrefix(name, prefix) || omitted.MatchString(name):
		case !ok:
			t.Errorf("%s is missing", name)
		case fluctuating.MatchString(name):
			present++
		case value < min(before[name], last)-1e-9 || value > max(before[name], last)+1e-9:
			t.Errorf("%s: the exporter has %v, panda had %v before and %v after", name, value, before[name], last)
		default:
			equal++
		}
	}
	if t.Logf("%d series agree, and %d fluctuating ones are present", equal, present); equal == 0 {
		t.Error("the exporter has no series")
	}
}
