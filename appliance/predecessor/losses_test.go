package predecessor

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// serve returns a listener that answers the probe with `greeting`, and any other request with `reply`. If there is no
// reply, it sends the greeting to every client immediately.
func serve(t *testing.T, greeting, reply string) Listener {
	l, err := net.Listen("unix", filepath.Join(t.TempDir(), "s"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			request := make([]byte, 1024)
			if reply == "" {
				io.WriteString(conn, greeting)
				conn.Read(request)
			} else if conn.Read(request); strings.HasPrefix(string(request), "version") {
				io.WriteString(conn, greeting)
			} else {
				io.WriteString(conn, reply)
			}
			conn.Close()
		}
	}()
	return Listener{"unix", l.Addr().String()}
}

func TestExamine(t *testing.T) {
	memcache, secured := serve(t, "VERSION 1.6\r\n", "STAT maxbytes 64\r\nSTAT temp_lru yes\r\nEND\r\n"), serve(t, "\x15\x03\x01\x00\x02", "")
	lockedRedis, lockedMySQL := serve(t, "-NOAUTH\r\n", "-NOAUTH\r\n"), serve(t, "\x01\x00\x00\x00\xff", "")
	redis := func(stats string) Listener {
		return serve(t, "-ERR unknown command\r\n", "$9\r\n# Commandstats\r\n"+stats+"+OK\r\n")
	}
	admin := func(series ...string) Listener {
		return serve(t, "HTTP/1.1 400", "HTTP/1.1 200 OK\r\n\r\n# HELP x\nmemcached_limit_bytes 6.4e+01\nredis_up 1\nmysql_up 1\n"+strings.Join(series, "\n"))
	}
	next := Successor{Memory: Setting{Value: "64"}, Variables: map[string]Setting{"read_only": {Value: "OFF"}, "tx_isolation": {Value: "REPEATABLE-READ"}}, DataDir: t.TempDir(), ReplicaDir: t.TempDir()}
	want := func(lost, warned string, listeners ...Listener) {
		t.Helper()
		found := Examine(listeners, next)
		for _, c := range [][2]string{{strings.Join(found.Losses, "; "), lost}, {strings.Join(found.Warnings, "; "), warned}} {
			if !strings.Contains(c[0], c[1]) || (c[0] == "") != (c[1] == "") {
				t.Errorf("got %q, want %q", c[0], c[1])
			}
		}
	}
	want("", "", secured, memcache, secured, redis("cmdstat_config|get:calls=3,\r\ncmdstat_config|set:calls=0,"), serve(t, "HTTP/1.1 400", "HTTP/1.1 404 Not Found\r\n\r\n"))
	want("", "", secured)
	next.Redis.Open = true
	want("Redis's login", "", lockedRedis, admin())
	next.Redis.Open = false
	next.Memcache.Listens = true
	want("memcache's settings", "", secured, admin())
	next.Memcache.Listens = false
	want("CONFIG SET, REPLICAOF", "", memcache, redis("cmdstat_config|set:calls=1,\r\ncmdstat_replicaof:calls=20,"))
	want("rejects the configured login", "", memcache, lockedRedis)
	want("--mysql-password-file", "", memcache, lockedMySQL)

	want("sql_mode", "", secured, lockedRedis, lockedMySQL, admin("mysql_global_variables_read_only 0", `mysql_transaction_isolation{level="REPEATABLE-READ"} 1`))
	want("ACL SETUSER", "", lockedRedis, admin(`redis_commands_total{cmd="acl|setuser"} 1`))
	want("read_only", "", lockedMySQL, admin("mysql_global_variables_read_only 1"))
	want("SERIALIZABLE", "", lockedMySQL, admin(`mysql_transaction_isolation{level="SERIALIZABLE"} 1`))
	want("STOP SLAVE", "", lockedMySQL, admin(`mysql_global_status_commands_total{command="slave_stop"} 1`))

	if err := os.CopyFS(next.ReplicaDir, fstest.MapFS{
		"shard-1-ab/data/d/m.frm": {Data: []byte("\xfe\x01\x09\x06")}, "shard-1-ab/data/d/innodb.frm": {Data: []byte("\xfe\x01\x09\x0c")},
	}); err != nil {
		t.Fatal(err)
	}
	want("", "", lockedMySQL, admin("panda_mysql_shards 2", "mysql_global_variables_read_only 1", `panda_mysql_shard_leader{shard="1"} 0`))
	want("MEMORY tables d.m", "", lockedMySQL, admin("panda_mysql_shards 2", `panda_mysql_shard_leader{shard="1"} 1`))

	want("MEMORY tables d.m", "", memcache, lockedMySQL)
	if found := Examine([]Listener{memcache, lockedMySQL}, next); len(found.Losses) != 1 {
		t.Errorf("a cluster stores its variables, but the losses are %q", found.Losses)
	}

	next.Redis.Users = [][]string{{"default", "on", "#0123"}}
	want("Redis's role", "", memcache, lockedRedis)

	wrongPassword := serve(t, "-NOAUTH\r\n", "-WRONGPASS\r\n")
	next.Redis = RedisAccess{Password: "old", Users: [][]string{{"app", "on", ">a"}}}
	want("rejects the configured login", "", memcache, wrongPassword)
	want("Redis's role", "", memcache, serve(t, "-ERR\r\n", "-ERR unknown command 'INFO'\r\n"))
	next.Redis.Edited = true
	want("Redis's role", "", memcache, wrongPassword)

	next.Memory.Value = "128"
	want(`limit = "64"`, "", memcache)
	want(`limit = "64"`, "", secured, admin())
	next.Memory.Edited = true
	want("", `from "64" to the configured "128"`, memcache)
	next.Tuning = map[string]string{"temp_lru": "no"}
	want("", "temp_lru changes", memcache)
	next.Memory = Setting{Value: "64"}
	want(`temp_lru = "yes"`, "", memcache)
}
