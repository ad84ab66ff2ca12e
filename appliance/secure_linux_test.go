package appliance

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	mysql "github.com/pandabeardb/panda/wire/mysql/client"
)

// talkTLS sends lines over TLS, and returns the whole reply.
func talkTLS(t *testing.T, address string, settings *tls.Config, lines ...string) string {
	t.Helper()
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", address, settings)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(patience))
	io.WriteString(c, strings.Join(append(lines, "quit\r\n"), "\r\n"))
	reply, _ := io.ReadAll(bufio.NewReader(c))
	return string(reply)
}

// logsIn reports whether MySQL admits root on a connection.
func logsIn(t *testing.T, socket net.Conn, err error, password string, encryption *tls.Config) bool {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	_, err = mysql.LoginWith(socket, mysql.Options{User: "root", Password: password, Collation: 33, Timeout: patience, TLS: encryption})
	if err != nil && !strings.Contains(err.Error(), "Access denied") {
		t.Error(err)
	}
	return err == nil
}

func TestSecureInOneStep(t *testing.T) {
	dir, sentinel := t.TempDir(), ports.Address(t)
	memcache, redis, sql, admin := ports.Address(t), ports.Address(t), ports.Address(t), ports.Address(t)
	for name, text := range map[string]string{"own.conf": "maxclients 77\nuser app on >other ~* +@all", "panda.toml": fmt.Sprintf("loops = 2\nmemcache.listen = [%q]\nredis.listen = [%q]\n"+
		"redis.config = 'own.conf'\nmysql.enabled = true\nmysql.listen = [%q]\nadmin.address = %q\ncluster.dir = 'cluster'\ncluster.listen = %q\ncluster.sentinel_listen = %q\n",
		memcache, redis, sql, admin, ports.Address(t), sentinel)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	panda := func(args ...string) *exec.Cmd {
		cmd := exec.Command(program(t, "panda"), args...)
		cmd.Dir = dir
		return cmd
	}
	if code, printed := runProgram(t, panda("secure", "--udp-port", "-1")); code == 0 || isThere(filepath.Join(dir, "panda.d")) {
		t.Fatalf("settings that rule out a login: %s", printed)
	}
	code, guide := runProgram(t, panda("secure"))
	found := regexp.MustCompile(`password ([A-Z2-7]{26})`).FindAllStringSubmatch(guide, -1)
	if _, again := runProgram(t, panda("secure")); code != 0 || len(found) != 5 || again != guide {
		t.Fatalf("the first run prints\n%s\nand the second\n%s", guide, again)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "panda.d", "*"))
	for _, name := range files {
		text, _ := os.ReadFile(name)
		info, _ := os.Stat(name)
		if regexp.MustCompile(`PRIVATE KEY|\b[A-Z2-7]{26}\n`).Match(text) && info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %v", name, info.Mode())
		}
	}
	for _, setting := range []string{"redis.password_file", "admin.password_file", "cluster.sentinel_password_file"} {
		if code, printed := runProgram(t, panda("serve", "--set", setting+"=")); code == 0 || !strings.Contains(printed, "secure.required") {
			t.Errorf("a start without %s: %s", setting, printed)
		}
	}
	launchProgram(t, panda("serve", "--log-format", "text")).said(t, "msg=started")
	authority, _ := os.ReadFile(filepath.Join(dir, "panda.d", "ca.pem"))
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
	trust.RootCAs.AppendCertsFromPEM(authority)

	if got := talkTLS(t, memcache, trust, "set login 0 0 30", "app "+found[0][1], "get k"); got != "STORED\r\nEND\r\n" {
		t.Errorf("memcache: %q", got)
	}
	if got := talkTLS(t, redis, trust, "ping", "auth "+found[1][1], "config get maxclients"); !strings.HasPrefix(got, "-NOAUTH") || !strings.Contains(got, "\n77\r") {
		t.Errorf("Redis: %q", got)
	}
	if got := talkTLS(t, sentinel, trust, "sentinel masters", "auth "+found[2][1], "ping"); !strings.HasPrefix(got, "-NOAUTH") || !strings.Contains(got, "+PONG") {
		t.Errorf("the Sentinel port: %q", got)
	}
	if got := talk("tcp", sentinel, "ping") + talk("tcp", redis, "ping") + talk("tcp", memcache, "version"); strings.Contains(got, "\r\n") {
		t.Errorf("plain text is answered %q", got)
	}
	for password, want := range map[string]bool{"": false, found[3][1]: true} {
		if c, err := net.Dial("tcp", sql); logsIn(t, c, err, password, trust) != want {
			t.Errorf("MySQL with the password %q", password)
		}
	}
	if _, status, _ := get(admin, "/status"); !strings.Contains(status, `"mysql"`) || strings.Contains(status, "open_doors") {
		t.Errorf("the status is %s", status)
	}
	if os.Geteuid() != 0 {
		return
	}
	browser := http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: trust, DialContext: dialAsStranger, DisableKeepAlives: true}}
	for password, want := range map[string]int{"wrong": http.StatusUnauthorized, found[4][1]: http.StatusOK} {
		reply, err := browser.Get("https://admin:" + password + "@" + admin)
		if err != nil {
			t.Fatal(err)
		}
		if reply.Body.Close(); reply.StatusCode != want {
			t.Errorf("the console with the password %q: %s", password, reply.Status)
		}
	}
}

func TestSecureNamesOpenRedisUsers(t *testing.T) {
	cmd := exec.Command(program(t, "panda"), "secure", "--set", "redis.config=own.conf")
	cmd.Dir = t.TempDir()
	const users = "user app on nopass ~* +@all\nuser disabled off nopass\nuser closed on nopass >secret\nuser reopened >secret NOPASS on\n"
	if err := os.WriteFile(filepath.Join(cmd.Dir, "own.conf"), []byte(users), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, guide := runProgram(t, cmd); code != 0 || !strings.Contains(guide, "with a password: app, reopened\n") {
		t.Error(guide)
	}
}

func TestRootLogsInOnlyAsTheSystemsRoot(t *testing.T) {
	needRoot(t)
	dir, err := os.MkdirTemp("", "panda-socket") // another user must be able to access it
	if err != nil || os.Chmod(dir, 0o755) != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "socket")
	g := startGuarded(t, map[access.Port]bool{}, "mysql.root_login", "socket", "mysql.socket", socket)
	for _, c := range []struct {
		dial             func(context.Context, string, string) (net.Conn, error)
		network, address string
		want             bool
	}{
		{new(net.Dialer).DialContext, "unix", socket, true},
		{new(net.Dialer).DialContext, "tcp", g.mysql.Addrs()[0].String(), false},
		{dialAsStranger, "unix", socket, false},
	} {
		if conn, err := c.dial(t.Context(), c.network, c.address); logsIn(t, conn, err, "", nil) != c.want {
			t.Errorf("%s: want %v", c.address, c.want)
		}
	}
	if g.redisSays(false, "SHUTDOWN NOSAVE"); g.wasStopped() {
		t.Error("a Redis client can stop the node")
	}
}

func TestOpenDoorsAreShown(t *testing.T) {
	for want, g := range map[string]guardedNode{
		"memcache_login redis_login sentinel_login mysql_root": startGuarded(t, map[access.Port]bool{}),
		"memcache_login shared_keys sentinel_login admin_commands": startGuarded(t, map[access.Port]bool{access.Redis: true, access.MySQL: true},
			"redis.share_keys", "on", "admin.cluster_commands", "anyone"),
	} {
		var ids []string
		for _, door := range g.openDoors() {
			ids = append(ids, door.ID)
		}
		if !slices.Equal(ids, strings.Fields(want)) {
			t.Errorf("the open doors are %v, want %s", ids, want)
		}
		if _, printed := runProgram(t, exec.Command(program(t, "panda"), "status", "--once", "--interval", "100ms", "http://"+g.AdminAddr().String())); !strings.Contains(printed, "! memcache needs no login") {
			t.Errorf("panda status prints %s", printed)
		}
	}
}

func TestOpenSentinelPortIsShown(t *testing.T) {
	a := newAuthority(t, "authority")
	a.issue("server")
	conf := fmt.Sprintf("tls-cert-file %[1]s\ntls-key-file %[2]s\ntls-ca-cert-file %[1]s\ntls-auth-clients yes", a.file("server.pem"), a.file("server.key"))
	for mode, want := range map[string]string{"auto": "", "off": "sentinel_login sentinel_tls"} {
		n := startMember(t, "host", redisSettings(t, conf, "redis.tls", "true", "cluster.sentinel_listen", "0.0.0.0:0", "cluster.sentinel_tls", mode)...)
		var ids []string
		for _, door := range n.openDoors() {
			ids = append(ids, door.ID)
		}
		if !slices.Equal(ids, strings.Fields("memcache_login "+want)) {
			t.Errorf("%s: %v", mode, n.openDoors())
		}
		if lost := n.lostLogins(nil); slices.Contains(lost, loginSentinel) != (want == "") {
			t.Errorf("%s: an upgrade protects %q", mode, lost)
		}
	}
}

func TestRedisTLSInACluster(t *testing.T) {
	a := newAuthority(t, "authority")
	a.issue("server")
	var nodes []*Node
	for i := range 2 {
		_, port, _ := net.SplitHostPort(ports.Address(t))
		conf := fmt.Sprintf("tls-cluster yes\ntls-port %s\ntls-cert-file %s\ntls-key-file %s\ntls-auth-clients no", port, a.file("server.pem"), a.file("server.key"))
		nodes = append(nodes, startMember(t, fmt.Sprint("host", i), redisSettings(t, conf)...))
	}
	if err := nodes[0].member.Init(1); err != nil {
		t.Fatal(err)
	}
	joinTo(t, nodes[1], nodes[0])
	untilAgreed(t, nodes)
	first, second := nodes[0].redis.secureAddrs[0].String(), nodes[1].redis.secureAddrs[0].String()
	for i := range 10 { // each node owns some of these keys
		key := fmt.Sprint("key", i)
		if got := talkTLS(t, first, a.trusts(), "rpush "+key+" v") + talkTLS(t, second, a.trusts(), "blpop "+key+" 1"); !strings.Contains(got, "\nv\r") {
			t.Errorf("%s: %q", key, got)
		}
	}
	if got := nodes[1].redis.address(); got != second || len(nodes[1].redis.plainAddrs) != 1 {
		t.Errorf("the node announces %s, and serves %v without TLS", got, nodes[1].redis.plainAddrs)
	}
}

func TestReplicaWithOnlyATLSPort(t *testing.T) {
	a := newAuthority(t, "authority")
	a.issue("server")
	master, _ := startLogged(t, "")
	redisClient(t, master).Call("set", "k", "copied")
	host, port, _ := net.SplitHostPort(redisAddr(master).String())
	t.Chdir(t.TempDir()) // for the replica's spool
	replica, _ := startLogged(t, "", "redis.tls", "true", "tls.certificate", a.file("server.pem"), "tls.key", a.file("server.key"))
	talkTLS(t, redisAddr(replica).String(), a.trusts(), "replicaof "+host+" "+port)
	testenv.Await(t, "the copy", func() bool {
		return strings.Contains(talkTLS(t, redisAddr(replica).String(), a.trusts(), "get k"), "copied")
	})
}

func TestUnusableTLSPortLeavesTheOthers(t *testing.T) {
	n, log := startLogged(t, "port 0\ntls-port 1\ntls-cert-file missing\ntls-key-file missing\ntls-auth-clients no")
	if wantReply(t, redisClient(t, n), "PONG", "ping"); !log.has("tls-port is not served") {
		t.Error("the expected message is missing from the log")
	}
}

// TestPasswordsLeaveTheProcessList checks that passwords are hidden from the process list, and that an upgrade's new
// process still receives them.
func TestPasswordsLeaveTheProcessList(t *testing.T) {
	address := ports.Address(t)
	host, port, _ := net.SplitHostPort(address)
	cmd := exec.Command(program(t, "panda"), "redis-server", "--bind", host, "--port", port, "--save", "", "--dir", t.TempDir(), "--requirepass", "pencil")
	launchProgram(t, cmd).said(t, "Ready to accept")
	check := func() (pid int) {
		_, rest, _ := strings.Cut(talk("tcp", address, "auth pencil", "info server"), "process_id:")
		fmt.Sscan(rest, &pid)
		if line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); err != nil || strings.Contains(string(line), "pencil") {
			t.Fatalf("process %d: %q, %v", pid, line, err)
		}
		return pid
	}
	before := check()
	if code, printed := runProgram(t, exec.Command(program(t, "panda"), "upgrade", "--pid", fmt.Sprint(before))); code != 0 {
		t.Fatal(printed)
	}
	endProcess(t, check())
}
