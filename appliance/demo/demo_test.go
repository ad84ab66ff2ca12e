package demo_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

func TestOneNode(t *testing.T) {
	d := demotest.Start(t)
	t.Run("status", func(t *testing.T) { testStatus(t, d) })
	t.Run("parameters", func(t *testing.T) { testParameters(t, d) })
	t.Run("slave", func(t *testing.T) { testSlave(t, d) })
	t.Run("bench", func(t *testing.T) { testBench(t, d) })
}

func testStatus(t *testing.T, d *demotest.Demo) {
	first := d.Status(t)
	testenv.Await(t, "load on all three protocols", func() bool {
		now, busy := d.Status(t), 0
		for _, p := range now.Since(&first).Protocols {
			if p.Requests > 0 && p.Connections > 0 && p.BytesRead > 0 {
				busy++
			}
		}
		return busy == 3
	})
	for _, p := range d.Status(t).Protocols {
		if p.Errors > 0 {
			t.Errorf("the load gets errors: %+v", p)
		}
	}
	out, err := demotest.Run(t, "status", d.Admin, "--interval", "100ms")
	for _, want := range []string{"\nprotocol ", "\nmemcache ", "\nredis ", "\nmysql ", "buffer pool"} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("panda status lacks %q: %v\n%s", want, err, out)
		}
	}
}

// testParameters reads the parameters that Redis monitoring tools and backup scripts read.
func testParameters(t *testing.T, d *demotest.Demo) {
	redis := redistest.Connect(t, "tcp", d.Addresses["redis"])
	get := func(name string) string { return string(redis.Value("CONFIG", "GET", name).Values[1].Text) }
	redis.Call("SAVE")
	if _, err := os.Stat(filepath.Join(get("dir"), get("dbfilename"))); err != nil || !filepath.IsAbs(get("dir")) {
		t.Errorf("dir is %s: %v", get("dir"), err)
	}
	if got := get("appendonly") + " " + get("maxmemory") + " 127.0.0.1:" + get("port"); got != "yes 67108864 "+d.Addresses["redis"] {
		t.Errorf("appendonly, maxmemory and port are %s", got)
	}
	if info := string(redis.Call("INFO")); !strings.Contains(info, "aof_enabled:1") || !strings.Contains(info, "maxmemory:67108864") {
		t.Error(info)
	}
}

// testSlave configures a master, but never connects to it.
func testSlave(t *testing.T, d *demotest.Demo) {
	d.SQL(t, "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1, MASTER_PASSWORD = 'secret'")
	r := d.Status(t)
	if problems := fmt.Sprint(r.Since(nil).Problems); !strings.Contains(problems, "MySQL replication from 127.0.0.1:1 is not running") {
		t.Errorf("the problems: %s", problems)
	}
	if want := `mysql_slave_status_slave_io_running{channel_name="",connection_name="",master_host="127.0.0.1",master_uuid=""} 0`; !strings.Contains(d.Get(t, "/metrics"), want) {
		t.Errorf("no %s", want)
	}
}

func testBench(t *testing.T, d *demotest.Demo) {
	if runtime.GOOS != "linux" {
		t.Skip("panda bench requires Linux")
	}
	for _, protocol := range []string{"redis", "mysql"} {
		out, err := demotest.Run(t, "bench", protocol+"://"+d.Addresses[protocol], "-c", "2", "-k", "20", "-n", "100", "-s", "5,50", "--zipf", "1.2", "--json")
		var result struct {
			Run struct {
				Requests int
				Get      struct{ Hits, Misses int }
				Set      struct{ Stored int }
			}
		}
		json.Unmarshal([]byte(out), &result)
		if r := result.Run; err != nil || r.Requests != 100 || r.Get.Hits+r.Set.Stored != 100 || r.Set.Stored == 0 {
			t.Errorf("%s: %v: %s", protocol, err, out)
		}
	}
	if got := d.SQL(t, "SELECT COUNT(*) n FROM panda_bench.values_50"); got != "n\n10\n" {
		t.Errorf("the table of panda bench: %q", got)
	}
}

// TestCluster checks that SQL sees every key once, although each key has two replicas and a scan takes several pages.
func TestCluster(t *testing.T) {
	testenv.Slow(t)
	d := demotest.Start(t, "--nodes", "3", "--no-load")
	redis := redistest.Connect(t, "tcp", d.Addresses["redis"])
	var sets [][]string
	for i := range 600 {
		sets = append(sets, []string{"SET", fmt.Sprint("k", i), strings.Repeat("v", 10*i)})
	}
	redis.Pipeline(sets...)
	for statement, want := range map[string]string{
		"SELECT COUNT(*), COUNT(DISTINCT `key`), SUM(LENGTH(value)) FROM panda.keys WHERE `key` REGEXP '^k'":      "600,600,1797000",
		"SELECT COUNT(*), COUNT(value) FROM panda.keys WHERE `key` IN ('k0', 'k1', 'k2', 'k3', 'user:1', 'none')": "5,5",
		"SELECT COUNT(*) FROM panda.keys": string(redis.Value("DBSIZE").Text),
		"SELECT COUNT(*), CONVERT(MAX(value) USING utf8) FROM panda.items WHERE `key` LIKE 'page:%'": "1,<h1>Linen lamp no. 1</h1>",
	} {
		if got := d.SQL(t, statement); !strings.HasSuffix(got, "\n"+want+"\n") {
			t.Errorf("%s: got %q, want %s", statement, got, want)
		}
	}
	last := d.Find(t, `node 3 .* MySQL (\S+),`)
	if out, err := demotest.Run(t, "sql", last, "-e", "SELECT name FROM shop.products WHERE id = 1"); err != nil || !strings.Contains(out, "Linen lamp") {
		t.Errorf("the tables through the last node: %v: %s", err, out)
	}
	folder := d.Find(t, `Data and logs are in (\S+)\.`)
	for _, name := range []string{"KEYSPACE", "mysql/ibdata1", "cluster/node.json"} {
		if _, err := os.Stat(filepath.Join(folder, "node1", name)); err != nil {
			t.Error(err)
		}
	}
	var r status.Reading
	testenv.Await(t, "a healthy cluster", func() bool { r = d.Status(t); return r.Cluster.Alive() == 3 && r.Cluster.Leader != 0 })
	if lag := d.Get(t, "/cluster/lag"); !strings.Contains(lag, `"replica":`) {
		t.Errorf("/cluster/lag: %s", lag)
	}
}
