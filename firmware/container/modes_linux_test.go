package container

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

const (
	password = `it's a \ "p$ss"; -- ü`
	scripts  = "/docker-entrypoint-initdb.d"
)

func words(text string) []string { return strings.Fields(text) }

func TestMemcached(t *testing.T) {
	i := unpack(t)
	for _, args := range []string{"", "-m 128", "memcached -m 128", "--memory-limit=128"} {
		c := i.run(t, spec{Args: words(args), Env: []string{"MYSQL_ROOT_PASSWORD=shared", healthPort}}).awaitHealth()
		equal(t, c.talk(11211, "set k 0 0 1\nv\nget k", 4), "STORED VALUE k 0 1 v END")
		contains(t, c.log(), "MYSQL_ROOT_PASSWORD: not used")
		equal(t, c.get(8089, "/livez"), 200)
		for _, path := range []string{"/", "/metrics", "/status", "/debug/pprof/"} {
			equal(t, c.get(8089, path), 404)
		}
		equal(t, c.stop(syscall.SIGTERM), 0)
	}
	persistent := spec{Args: words("-o panda_persist=log,panda_data=/var/lib/panda"), Mounts: map[string]string{"/var/lib/panda": volume(t)}}
	c := i.run(t, persistent).awaitHealth()
	equal(t, c.talk(11211, "set k 0 0 1\nv", 1), "STORED")
	c.stop(syscall.SIGTERM)
	equal(t, i.run(t, persistent).awaitHealth().talk(11211, "get k", 2), "VALUE k 0 1 v")

	c = i.run(t, spec{Command: words("panda"), Args: words("version")})
	equal(t, c.wait(), 0)
	contains(t, c.log(), "panda 1.")
}

func TestContainersShareANetwork(t *testing.T) {
	i := unpack(t)
	first := i.run(t, spec{}).awaitHealth()
	second := i.run(t, spec{Args: words("-p 8089"), beside: first}).awaitHealth()
	equal(t, second.talk(8089, "set k 0 0 1\nv", 1), "STORED")
	equal(t, first.talk(11211, "get k", 1), "END")

	configured := i.run(t, spec{Args: words("-p 11212"), Env: words(healthPort), beside: first})
	if configured.wait() == 0 {
		t.Error("a configured port that is in use does not fail the start")
	}
	contains(t, configured.log(), "PANDA_HEALTH_LISTEN")

	busy := i.run(t, spec{Args: words("mysqld"), Env: words("MYSQL_ROOT_PASSWORD=x"), beside: first,
		Mounts: map[string]string{"/var/lib/mysql": volume(t), scripts: folder(t, map[string]string{"1.sql": "DO SLEEP(600)"})}}).awaitLog("1.sql")
	reason, _ := busy.healthcheck()
	contains(t, reason, "no server answers")
}

func TestRestartWithoutTheVersion(t *testing.T) {
	i := unpack(t)
	mounts := map[string]string{"/var/lib/mysql": volume(t)}
	i.run(t, spec{Args: words("mysqld"), Env: words("MYSQL_ROOT_PASSWORD=x PANDA_MYSQL_VERSION=8.4 " + healthPort), Mounts: mounts}).awaitHealth().stop(syscall.SIGTERM)
	for _, args := range []string{"mysqld --binlog-checksum=CRC32", "--binlog-checksum=CRC32"} {
		c := i.run(t, spec{Args: words(args), Mounts: mounts}).awaitHealth()
		equal(t, c.sql("root", "x", "SELECT @@binlog_checksum"), "CRC32")
		c.stop(syscall.SIGTERM)
	}
}

func TestRedis(t *testing.T) {
	i := unpack(t)
	conf := folder(t, map[string]string{"redis.conf": "requirepass secret\nappendonly yes\n"})
	for _, s := range []struct{ volume, command, args string }{
		{"/var/lib/panda", "memcached", "redis-server --requirepass secret"},
		{"/data", "memcached", "--appendonly yes --requirepass secret"},
		{"/data", "memcached", "/usr/local/etc/redis/redis.conf"},
		{"/data", "redis-server", "/usr/local/etc/redis/redis.conf"},
	} {
		redis := spec{User: 4711, Command: words(s.command), Args: words(s.args), Mounts: map[string]string{s.volume: volume(t), "/usr/local/etc/redis": conf}}
		c := i.run(t, redis).awaitHealth()
		contains(t, c.talk(6379, "GET k", 1), "NOAUTH")
		equal(t, c.talk(6379, "AUTH secret\nSET k v", 2), "+OK +OK")
		equal(t, c.stop(syscall.SIGTERM), 0)
		equal(t, i.run(t, redis).awaitHealth().talk(6379, "AUTH secret\nGET k", 3), "+OK $1 v")
	}
}

// largeStatements need temporary files.
var largeStatements = []string{
	"USE my_shop", "SET tmp_table_size = 1024, max_heap_table_size = 16384, sort_buffer_size = 32768",
	"CREATE TABLE d (n INT)", "INSERT d VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)",
	"CREATE TABLE big (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(1000))",
	"INSERT big (v) SELECT REPEAT(MD5(RAND()), 30) FROM d a, d b, d c, d e, d f WHERE f.n < 3",
	"UPDATE big SET id = id + 100000, v = REVERSE(v) ORDER BY v",
	"SELECT COUNT(*) FROM (SELECT DISTINCT v, id FROM big ORDER BY v) sorted",
}

func TestMySQL(t *testing.T) {
	i := unpack(t)
	for _, version := range []string{"5.5", "8.4"} {
		data := volume(t)
		mysql := spec{User: 4711, Args: words("mysqld --log-bin=bin --server-id=1 --general-log"),
			Env: []string{"PANDA_MYSQL_VERSION=" + version, "MYSQL_ROOT_PASSWORD=" + password, "MYSQL_DATABASE=my_shop", "MYSQL_USER=app",
				"MYSQL_PASSWORD_FILE=/run/secrets/app", "MYSQL_INITDB_SKIP_TZINFO=1"},
			Mounts: map[string]string{
				"/var/lib/mysql": data, "/run/secrets": folder(t, map[string]string{"app": password + "2\n"}),
				"/etc/mysql/conf.d": folder(t, map[string]string{"own.cnf": "[mysqld]\nmax_connections = 77\n"}),
				scripts:             folder(t, map[string]string{"1.sql": "CREATE TABLE t (n INT); INSERT t VALUES (1)"}),
			}}
		c := i.run(t, mysql).awaitHealth()
		equal(t, c.sql("root", password, "SELECT LEFT(VERSION(), 3), @@max_connections, @@datadir"), version+" 77 /var/lib/mysql/")
		contains(t, c.sql("root", ""), "Access denied")
		local, _ := c.exec("panda", "sql", "-e", "SELECT 1")
		contains(t, local, "Access denied")
		contains(t, c.sql("app", password+"2", "CREATE DATABASE myXshop"), "denied")
		if version == "5.5" {
			equal(t, c.sql("app", password+"2", largeStatements...), "30000")
		}
		equal(t, c.stop(syscall.SIGTERM), 0)
		written := c.log()
		for _, pattern := range []string{"*.log", "bin.0*"} {
			names, _ := filepath.Glob(filepath.Join(data, pattern))
			written += string(output(t, "cat", names[0]))
		}
		equal(t, strings.Contains(written, "p$ss"), false)

		mysql.Env[1], mysql.Args = "MYSQL_ROOT_PASSWORD=other", append(mysql.Args, "--tmpdir=/tmp")
		c = i.run(t, mysql).awaitHealth()
		equal(t, c.sql("root", password, "SELECT * FROM my_shop.t", "SHOW DATABASES LIKE '%tmp%'"), "1")
		if version == "5.5" { // the statements do need a writable directory
			contains(t, c.sql("root", password, append([]string{"DROP TABLE my_shop.d, my_shop.big"}, largeStatements...)...), "ERROR")
		}
		c.stop(syscall.SIGKILL)
	}
}

func TestMySQLWithoutVariables(t *testing.T) {
	i := unpack(t)
	c := i.run(t, spec{Args: words("mysqld"), Mounts: map[string]string{"/var/lib/mysql": volume(t)}})
	equal(t, c.wait(), 1)
	contains(t, c.log(), "MYSQL_ROOT_PASSWORD")

	c = i.run(t, spec{Args: words("mysqld --datadir=/var/lib/panda"), Writable: true, Mounts: map[string]string{"/var/lib/panda": volume(t)}}).awaitHealth()
	contains(t, c.sql("root", ""), "not allowed")
	_, err := c.exec("panda", "sql", "/tmp/mysql.sock", "-e", "GRANT ALL ON shop.* TO app@'%' IDENTIFIED BY 'secret'")
	check(t, err)
	equal(t, c.sql("app", "secret", "SELECT @@tmpdir"), "/tmp")
}

func TestMySQLStartedByRoot(t *testing.T) {
	c := unpack(t).run(t, spec{User: -1, Args: words("mysqld --user=mysql --datadir=/var/lib/mysql/new"), Env: words("MYSQL_ROOT_PASSWORD=secret MYSQL_DATABASE=d"),
		Mounts: map[string]string{"/var/lib/mysql": volume(t)}}).awaitHealth()
	equal(t, c.sql("root", "secret", "CREATE TABLE d.t SELECT 1", "SELECT * FROM d.t"), "1")
}

func TestGeneratedOnetimePassword(t *testing.T) {
	c := unpack(t).run(t, spec{Args: words("--character-set-server=utf8mb4"), Mounts: map[string]string{"/var/lib/mysql": volume(t)},
		Env: words("MYSQL_RANDOM_ROOT_PASSWORD=yes MYSQL_ONETIME_PASSWORD=yes PANDA_MYSQL_VERSION=8.4")}).awaitHealth()
	generated := regexp.MustCompile(`GENERATED ROOT PASSWORD: (\S+)`).FindStringSubmatch(c.log())
	contains(t, c.sql("root", generated[1]), "expired")
}

func TestInterruptedInitialization(t *testing.T) {
	i := unpack(t)
	data, folder := volume(t), folder(t, map[string]string{"1.sql": "CREATE DATABASE half", "2.sql": "DO SLEEP(600)"})
	mysql := spec{Args: words("mysqld"), Env: words("MYSQL_ROOT_PASSWORD=secret " + healthPort), Mounts: map[string]string{"/var/lib/mysql": data, scripts: folder}}
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		c := i.run(t, mysql).awaitLog("2.sql")
		contains(t, c.sql("root", "secret"), "refused")
		equal(t, c.get(8089, "/livez"), 0)
		if _, err := c.healthcheck(); err == nil {
			t.Error("the health check passes during the initialization")
		}
		second := i.run(t, mysql)
		equal(t, second.wait(), 1)
		contains(t, second.log(), "another container")
		c.stop(signal)
	}
	bare := *i
	bare.Env = nil // as outside the image
	for image, want := range map[*image]string{i: "MYSQL_ROOT_PASSWORD", &bare: "not complete"} {
		c := image.run(t, spec{Args: words("mysqld --datadir=/var/lib/mysql"), Writable: true, Mounts: map[string]string{"/var/lib/mysql": data}})
		equal(t, c.wait(), 1)
		contains(t, c.log(), want)
	}
	check(t, os.Remove(folder+"/2.sql"))
	equal(t, i.run(t, mysql).awaitHealth().sql("root", "secret", "SHOW DATABASES LIKE 'half'"), "half")
}

func TestServe(t *testing.T) {
	i := unpack(t)
	serve := spec{User: 4711, Args: words("serve --data /var/lib/panda --listen * --redis-listen * --set redis.password_file=/run/secrets/redis --mysql --mysql-listen *"),
		Env:    words("MYSQL_ROOT_PASSWORD=secret MYSQL_DATABASE=my_shop PANDA_HEALTH_METRICS=1 " + healthPort),
		Mounts: map[string]string{"/var/lib/panda": volume(t), "/run/secrets": folder(t, map[string]string{"redis": "secret\n"})}}
	c := i.run(t, serve).awaitHealth()
	equal(t, c.talk(11211, "set m 0 0 1\nv", 1), "STORED")
	equal(t, c.talk(6379, "AUTH secret\nSET r v", 2), "+OK +OK")
	equal(t, c.sql("root", "secret", largeStatements...), "30000")
	equal(t, c.get(8089, "/metrics"), 200)
	equal(t, c.get(8088, "/"), 0)
	if out, err := c.exec("panda", "backup", "/var/lib/panda/backup"); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	equal(t, c.stop(syscall.SIGTERM), 0)
	c = i.run(t, serve).awaitHealth()
	equal(t, c.talk(11211, "get m", 2), "VALUE m 0 1 v")
	equal(t, c.sql("root", "secret", "SELECT COUNT(*) FROM my_shop.big"), "30000")
}

func TestRedisWarnsOfAVolumeThatItCannotWrite(t *testing.T) {
	c := unpack(t).run(t, spec{Args: words("redis-server"), Mounts: map[string]string{"/data": folder(t, nil)}}).awaitHealth()
	contains(t, c.log(), "cannot be saved")
}
