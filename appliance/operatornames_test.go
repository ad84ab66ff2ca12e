package appliance

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// offeredToOperators starts a node that serves everything, and returns the names that monitoring and clients see. The
// result is keyed by the file in a release's testdata that lists those names.
func offeredToOperators(t *testing.T, panda string, routes []string) map[string]map[string]bool {
	folder, admin, redis, mysql := t.TempDir(), ports.Address(t), ports.Address(t), ports.Address(t)
	r := launchProgram(t, exec.Command(panda, "serve", "--listen", ports.Address(t), "--redis-listen", redis, "--admin", admin, "--data", t.TempDir(),
		"--mysql-datadir", t.TempDir(), "--mysql-listen", mysql, "--cluster-listen", ports.Address(t), "--cluster-dir", folder))
	r.said(t, "started")
	output := func(args ...string) string {
		printed, err := exec.Command(panda, args...).Output()
		if err != nil {
			t.Fatalf("panda %v: %v", args, err)
		}
		return string(printed)
	}
	names := map[string]map[string]bool{}
	for _, file := range strings.Fields("metrics status report cluster routes redis-commands redis-parameters redis-info mysql-variables mysql-status") {
		names[file] = map[string]bool{}
	}
	output("cluster", "--at", admin, "init", "--mysql")
	c, conn := redistest.Connect(t, "tcp", redis), awaitMySQL(t, mysql)
	c.Call("SET", "key", "value")
	mustQuery(t, conn, "CREATE DATABASE d")
	for _, route := range routes {
		fetchPage(t, "http://"+admin+strings.Fields(route)[2])
		names["routes"][route] = true
	}
	metricNames(fetchPage(t, "http://"+admin+"/metrics"), names["metrics"])
	jsonFields(t, fetchPage(t, "http://"+admin+"/status"), names["status"])
	jsonFields(t, output("status", admin, "--json", "--once", "--interval", "500ms"), names["report"])
	jsonFields(t, output("cluster", "--at", admin, "status", "--json"), names["cluster"])
	for _, command := range []string{"nodes", "slots"} {
		jsonFields(t, `{"`+command+` --json": `+output("cluster", "--at", admin, command, "--json")+"}", names["cluster"])
	}
	noteRedisNames(c, names)
	for _, list := range []string{"variables", "status"} {
		for _, row := range mustQuery(t, conn, "SHOW "+list) {
			names["mysql-"+list][string(row[0])] = true
		}
	}
	return names
}

func noteRedisNames(c *redistest.Client, names map[string]map[string]bool) {
	for _, command := range c.Value("COMMAND", "LIST").Values {
		names["redis-commands"][string(command.Text)] = true
	}
	for pair := range slices.Chunk(c.Value("CONFIG", "GET", "*").Values, 2) {
		names["redis-parameters"][string(pair[0].Text)] = true
	}
	for line := range strings.Lines(string(c.Value("INFO").Text)) {
		if field, _, ok := strings.Cut(line, ":"); ok {
			names["redis-info"][field] = true
		}
	}
}

// TestOperatorNames checks that the routes, metrics, JSON fields and Redis's and MySQL's names of 0.3.0 and 1.0.0-rc1
// still exist.
func TestOperatorNames(t *testing.T) {
	t.Parallel()
	routes := append(v030.lines(t, "routes.txt"), rc1.lines(t, "routes.txt")...)
	for file, have := range offeredToOperators(t, program(t, "panda"), routes) {
		wantOffered(t, rc1.file(file), rc1.lines(t, file+".txt"), have)
		if !strings.HasPrefix(file, "mysql-") {
			wantOffered(t, v030.file(file), v030.lines(t, file+".txt"), have)
		}
	}
}
