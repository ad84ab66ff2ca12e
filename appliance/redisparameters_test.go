package appliance

import (
	"crypto/tls"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// startRedisProgram runs panda redis-server in dir, after the given shell command, and waits until it serves on the
// socket dir/s.
func startRedisProgram(t *testing.T, dir, shell string, args ...string) *running {
	t.Helper()
	all := []string{"-c", shell + `; exec "$@" >&2`, "sh", program(t, "panda"), "redis-server", "--port", "0", "--dir", dir, "--unixsocket", filepath.Join(dir, "s")}
	r := launchProgram(t, exec.Command("sh", append(all, args...)...))
	r.said(t, "Ready to accept connections")
	return r
}

func expectRedis(t *testing.T, dir, request, want string) {
	t.Helper()
	if got := askRedis(t, dir, request); !strings.Contains(got, want) {
		t.Errorf("%s: %q, want %q", request, got, want)
	}
}

func TestRedisParametersWorkOrAreReported(t *testing.T) {
	dir := t.TempDir()
	r := startRedisProgram(t, dir, "ulimit -n 500", "--save", "", "--syslog-enabled", "yes", "--maxclients", "2000000000", "--shutdown-on-sigterm", "now save")
	r.said(t, "syslog-enabled is not supported")
	r.said(t, "maxclients has been reduced from 2000000000 to ")
	expectRedis(t, dir, "CONFIG SET maxclients 2000000000", "not able to handle")
	expectRedis(t, dir, "CONFIG SET OOM-score-adj yes", "+OK")
	r.said(t, "oom-score-adj is not supported")
	expectRedis(t, dir, "CONFIG SET tls-protocols TLS1.3", "+OK")
	r.said(t, "tls-protocols: the versions in use are TLSv1.2 TLSv1.3")
	expectRedis(t, dir, "SET first 1", "+OK")
	r.Process.Signal(syscall.SIGTERM)
	r.exit(t)

	r = startRedisProgram(t, dir, ":", "--save", "")
	expectRedis(t, dir, "EXISTS first", ":1")
	expectRedis(t, dir, "CONFIG SET appendonly yes", "+OK")
	r.said(t, "appendonly: logging begins at the next start")
	expectRedis(t, dir, "SET second 1", "+OK")
	testenv.Await(t, "a dump in place of the log", func() bool {
		dump, _ := os.ReadFile(filepath.Join(dir, "dump.rdb"))
		return strings.Contains(string(dump), "second")
	})
	r.Process.Kill()
	r.exit(t)

	startRedisProgram(t, dir, ":", "--appendonly", "yes")
	expectRedis(t, dir, "EXISTS first second", ":2")
	expectRedis(t, dir, "CONFIG SET appendfsync always", "until the next start")
	expectRedis(t, dir, "CONFIG GET appendfsync", "everysec")
}

func TestRedisParametersUnderServe(t *testing.T) {
	file := filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(file, []byte("appendonly yes\nmaxmemory 1gb\nport 7000\ndir /\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := launchProgram(t, serveCommand(t, "--redis-listen", "127.0.0.1:0", "--set", "redis.config="+file))
	for _, name := range []string{"appendonly", "maxmemory", "port", "dir"} {
		r.said(t, name+" is ignored under panda serve")
	}
}

// CONFIG SET replaces the certificate, and a replica's TLS settings satisfy a master that verifies its clients.
func TestRedisTLSParameters(t *testing.T) {
	a, dir, port := newAuthority(t, "ca"), t.TempDir(), ports.Free(t)
	for _, name := range []string{"first", "second", "replica"} {
		a.issue(name)
	}
	startRedisProgram(t, dir, ":", "--save", "", "--bind", "127.0.0.1", "--tls-port", port,
		"--tls-cert-file", a.file("first.pem"), "--tls-key-file", a.file("first.key"), "--tls-ca-cert-file", a.file("ca.pem"))
	replica := conf.New()
	replica.Put("tls-client-cert-file", a.file("replica.pem"))
	replica.Put("tls-client-key-file", a.file("replica.key"))
	ping := func() (server string) {
		settings, err := replicaTLS(replica, "master.invalid")
		if err != nil {
			t.Fatal(err)
		}
		conn, err := tls.Dial("tcp", "127.0.0.1:"+port, settings)
		if err != nil {
			return "refused"
		}
		defer conn.Close()
		conn.Write([]byte("PING\r\n"))
		if _, err := conn.Read(make([]byte, 7)); err != nil {
			return "refused"
		}
		return shown(conn)
	}
	replica.Put("tls-ca-cert-file", newAuthority(t, "ca").file("ca.pem"))
	if got := ping(); got != "refused" {
		t.Errorf("the replica trusts %s, which another authority has signed", got)
	}
	replica.Put("tls-ca-cert-file", a.file("ca.pem"))
	expectRedis(t, dir, "CONFIG SET tls-cert-file "+a.file("second.pem"), "Unable to update TLS") // its key is missing
	if got := ping(); got != "first" {
		t.Error(got)
	}
	expectRedis(t, dir, "CONFIG SET tls-cert-file "+a.file("second.pem")+" tls-key-file "+a.file("second.key"), "+OK")
	if got := ping(); got != "second" {
		t.Error(got)
	}
	const aes128, aes256 = "ECDHE+AES128", "ECDHE+AES256"
	expectRedis(t, dir, "CONFIG SET tls-protocols TLSv1.2 tls-ciphers "+aes256, "+OK")
	for _, c := range []struct{ protocols, ciphers, want string }{{"", "", "second"}, {"TLSv1.3", "", "refused"}, {"", aes128, "refused"}, {"", aes256, "second"}} {
		replica.Put("tls-protocols", c.protocols)
		replica.Put("tls-ciphers", c.ciphers)
		if got := ping(); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
