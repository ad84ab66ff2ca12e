package mysqlcluster

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// While databases move, every listing shows each database once, and the moving databases' tables can serve as templates
// for tables in another shard.
func TestCatalogCoversAllShards(t *testing.T) {
	c := Start(t, Options{})
	const tenants = 8
	eachTenant(t, c.Nodes, tenants, 1, createTenant+"; CREATE PROCEDURE tenant_%[1]d.p() DO 1")
	c.Nodes[0].Order("spread", "copies", "--shards", "3")
	c.Nodes[0].Must("CREATE DATABASE copies")
	var names []string
	for i := range tenants {
		names = append(names, fmt.Sprint("tenant_", i))
	}
	w := NewWorkload(t)
	var lists, copies atomic.Int64
	for i, query := range []string{
		"SHOW DATABASES LIKE 'tenant%'",
		"SELECT table_schema FROM information_schema.columns WHERE table_name = 't'",
		"SELECT routine_schema FROM information_schema.routines",
		"SELECT table_schema FROM information_schema.tables WHERE table_schema IN ('" + strings.Join(names, "', '") + "')",
	} {
		w.Go(c.Nodes[i%3], []int{Port, ReadPort}[i%2], 10*time.Millisecond, func(conn *mysqld.Conn) error {
			got, err := Text(conn, query)
			if lists.Add(1); err != nil || got != strings.Join(names, "\n") {
				t.Errorf("%s: %q, %v", query, got, err)
			}
			return err
		})
	}
	w.Go(c.Nodes[1], Port, 20*time.Millisecond, func(conn *mysqld.Conn) error {
		model := names[copies.Add(1)%tenants]
		got, err := Text(conn, "USE copies; DROP TABLE IF EXISTS c; CREATE TABLE c LIKE "+model+".t; SHOW COLUMNS FROM c")
		if ErrorCode(err) != 0 || err == nil && !strings.HasPrefix(got, "id int(11) NO PRI") { // a planned change of leader may end DDL
			t.Errorf("a copy of %s.t: %q, %v", model, got, err)
		}
		return err
	})
	c.Nodes[2].Order("spread", `tenant\_%`)
	moved := lists.Load()
	testenv.Await(t, "further catalog queries", func() bool { return lists.Load() > moved+20 && copies.Load() > tenants })
	w.Stop()
	t.Logf("%d lists, %d copies", lists.Load(), copies.Load())
	awaitBalance(t, c) // a change of leader would end the check
	c.Nodes[0].Order("slots", "--check")
	log, shard := c.Nodes[0].Query("USE copies; SHOW BINLOG EVENTS"), c.Nodes[0].Order("locate", "copies")
	for _, name := range names {
		if c.Nodes[0].Order("locate", name) != shard && strings.Contains(log, "LIKE "+name) {
			t.Errorf("the slaves of shard %s would need %s", shard, name)
		}
	}

	out, err := exec.Command(filepath.Join(mysqld.Home(t, "mysql-5.7"), "bin", "mysqlcheck"), "--no-defaults", "--user=root", "--socket="+c.Nodes[1].Socket(), "-A").CombinedOutput()
	for _, name := range names {
		if err != nil || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), name+".t OK") {
			t.Fatalf("mysqlcheck lacks %s: %v: %s", name, err, out)
		}
	}
}
