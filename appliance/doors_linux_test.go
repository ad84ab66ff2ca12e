package appliance

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	mysql "github.com/pandabeardb/panda/wire/mysql/client"
)

// The data of a guardedNode, by the port whose login protects it.
var guardedData = map[access.Port][]string{
	access.Memcache: {"item-name", "item-value"},
	access.Redis:    {"key-name", "key-value"},
	access.MySQL:    {"row-value", "statement_text"},
}

const (
	doorPassword = "pencil"
	nobody       = 65534
)

// dialAsStranger connects as a user who is neither root nor the node's user.
func dialAsStranger(_ context.Context, network, address string) (c net.Conn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		const unchanged = ^uintptr(0)
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, unchanged, nobody, unchanged); errno != 0 { // changes the user of this thread only
			err = errno
			return
		}
		c, err = net.DialTimeout(network, address, patience)
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, unchanged, 0, unchanged); errno == 0 {
			runtime.UnlockOSThread()
		}
	}()
	<-done
	return c, err
}

func needRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can connect as another user")
	}
}

// A guardedNode serves every port, some of them with a login.
type guardedNode struct {
	*Node
	t      *testing.T
	logins map[access.Port]bool
}

func startGuarded(t *testing.T, logins map[access.Port]bool, more ...string) guardedNode {
	dir := t.TempDir()
	file := func(name, text string) string {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	set := []string{"admin.address", "127.0.0.1:0", "memcache.shutdown", "true", "memory.limit", "16MB", "persist.folder", filepath.Join(dir, "data"),
		"cluster.sentinel_listen", ports.Address(t), "cluster.mysql_health_listen", ports.Address(t), "mysql.enabled", "true", "mysql.listen", "127.0.0.1:0",
		"mysql.datadir", filepath.Join(dir, "mysql")}
	conf, statements := "enable-debug-command yes\nenable-protected-configs yes\n", "CREATE DATABASE shop; CREATE TABLE shop.t ENGINE=MEMORY SELECT 'row-value' AS v;"
	if logins[access.Memcache] {
		set = append(set, "memcache.auth_file", file("users", "app:"+doorPassword+"\n"))
	}
	if logins[access.Redis] {
		conf += "requirepass " + doorPassword
	}
	if logins[access.MySQL] {
		statements += "UPDATE mysql.user SET Password = PASSWORD('" + doorPassword + "'); FLUSH PRIVILEGES;"
	}
	if logins[access.Admin] {
		set = append(set, "admin.password_file", file("password", doorPassword+"\n"))
	}
	set = append(set, "mysql.config", file("my.cnf", "[mysqld]\ninit_file = "+file("init.sql", statements)+"\n"))
	g := guardedNode{startMember(t, "host", append(set, redisSettings(t, conf, more...)...)...), t, logins}
	if err := g.member.Init(1); err != nil {
		t.Fatal(err)
	}
	untilAgreed(t, []*Node{g.Node})
	g.memcacheSays(true, "set item-name 0 0 10", "item-value")
	g.redisSays(true, "SET key-name key-value")
	g.mysqlSays(true, "SELECT v AS statement_text FROM shop.t")
	testenv.Await(t, "hot keys", func() bool {
		g.memcacheSays(true, strings.Repeat("get item-name\r\n", 500)+"mn")
		g.redisSays(true, strings.Repeat("GET key-name\r\n", 500)+"PING")
		_, text, _ := ask(g.Node, "/status")
		return strings.Contains(text, "item-name") && strings.Contains(text, "key-name")
	})
	return g
}

func (g guardedNode) hasLogin() bool { return g.othersHaveLogin(access.Port(255)) }

func (g guardedNode) othersHaveLogin(than access.Port) bool {
	for port, login := range g.logins {
		if login && port != than {
			return true
		}
	}
	return false
}

func (g guardedNode) memcacheSays(logIn bool, lines ...string) string {
	if who := "app " + doorPassword; logIn && g.logins[access.Memcache] {
		lines = append([]string{fmt.Sprint("set login 0 0 ", len(who)), who}, lines...)
	}
	return g.send(g.addrs[0].String(), strings.Join(append(lines, "quit\r\n"), "\r\n"))
}

func (g guardedNode) redisSays(logIn bool, lines ...string) string {
	if logIn && g.logins[access.Redis] {
		lines = append([]string{"AUTH " + doorPassword}, lines...)
	}
	return g.send(redisAddr(g.Node).String(), strings.Join(append(lines, "QUIT\r\n"), "\r\n"))
}

// send sends a request, and returns everything that the port replies until it closes the connection. That happens no
// later than the end of the input.
func (g guardedNode) send(address, text string) string {
	c, err := net.DialTimeout("tcp", address, patience)
	if err != nil {
		g.t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(patience))
	io.WriteString(c, text)
	if !strings.HasSuffix(text, "QUIT\r\n") {
		c.(*net.TCPConn).CloseWrite()
	}
	reply, _ := io.ReadAll(c)
	return string(reply)
}

// sqlText collects the values of results.
type sqlText struct{ strings.Builder }

func (s *sqlText) Columns([]mysql.Column) error { return nil }
func (s *sqlText) End(mysql.Status) error       { return nil }
func (s *sqlText) Row(values [][]byte) error {
	_, err := fmt.Fprintf(s, "%s\n", values)
	return err
}

// mysqlSays runs statements as root, and returns their values and errors. SHUTDOWN sends COM_SHUTDOWN.
func (g guardedNode) mysqlSays(logIn bool, statements ...string) string {
	password := ""
	if logIn && g.logins[access.MySQL] {
		password = doorPassword
	}
	return g.mysqlSaysTo(new(net.Dialer).DialContext, password, statements...)
}

func (g guardedNode) mysqlSaysTo(dial func(context.Context, string, string) (net.Conn, error), password string, statements ...string) string {
	socket, err := dial(g.t.Context(), "tcp", g.mysql.Addrs()[0].String())
	if err != nil {
		g.t.Fatal(err)
	}
	defer socket.Close()
	c, err := mysql.Login(socket, "root", password, "", 33, patience)
	if err != nil {
		return err.Error()
	}
	var out sqlText
	for _, statement := range statements {
		if statement != "SHUTDOWN" {
			err = c.Run([]byte(statement), &out)
		} else if err = c.Send([]byte{8, 0}); err == nil {
			_, err = c.Receive()
		}
		fmt.Fprintln(&out, err)
	}
	return out.String()
}

// An adminClient is a client of the admin port.
type adminClient struct {
	isOwner           bool
	password, session string
}

// request sends "METHOD /path BODY" with the headers of panda's own clients.
func (g guardedNode) request(v adminClient, request string) (code int, text string) {
	parts := append(strings.SplitN(request, " ", 3), "")
	r, err := http.NewRequestWithContext(g.t.Context(), parts[0], "http://"+g.AdminAddr().String()+parts[1], strings.NewReader(parts[2]))
	if err != nil {
		g.t.Fatal(err)
	}
	kind, _, _ := strings.Cut(parts[1][1:], "/")
	r.Header.Set("X-Panda", kind)
	r.Header.Set("X-Panda-Session", v.session)
	if v.password != "" {
		r.SetBasicAuth("admin", v.password)
	}
	transport := &http.Transport{DisableKeepAlives: true}
	if !v.isOwner {
		transport.DialContext = dialAsStranger
	}
	reply, err := (&http.Client{Transport: transport, Timeout: patience}).Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	defer reply.Body.Close()
	if parts[1] == "/cluster/events" { // it never ends
		return reply.StatusCode, ""
	}
	body, _ := io.ReadAll(reply.Body)
	return reply.StatusCode, string(body)
}

// inConsole returns a client that has a console session if the password is correct.
func (g guardedNode) inConsole(v adminClient, protocol, user, password string) adminClient {
	_, text := g.request(v, fmt.Sprintf(`POST /console/api/login {"protocol":%q,"user":%q,"password":%q}`, protocol, user, password))
	var reply struct{ Token string }
	_ = json.Unmarshal([]byte(text), &reply) // a refusal has no token
	v.session = reply.Token
	return v
}

// wasStopped reports whether the node has been asked to stop since the last call.
func (g guardedNode) wasStopped() bool {
	select {
	case <-g.ShutdownRequested():
		return true
	default:
		return false
	}
}

// wantData checks that a port's replies show the data of the given ports, and of no others.
func (g guardedNode) wantData(through, replies string, shown func(access.Port) bool) {
	g.t.Helper()
	for owner, texts := range guardedData {
		if want := shown(owner); want && !strings.Contains(replies, texts[0]) {
			g.t.Errorf("%s does not show %s: %.600q", through, texts[0], replies)
		} else if !want && (strings.Contains(replies, texts[0]) || strings.Contains(replies, texts[1])) {
			g.t.Errorf("%s shows data of %s", through, owner)
		}
	}
}

// TestNoPortGetsAroundALogin asks every port for every kind of data and action, under each combination of logins.
// Requests that need no login must succeed, so that a malformed probe cannot pass the test. doorlist_linux_test.go
// keeps the lists complete.
func TestNoPortGetsAroundALogin(t *testing.T) {
	needRoot(t)
	for bits := range 16 {
		logins, name := map[access.Port]bool{}, "logins"
		for port := range access.Admin + 1 {
			if logins[port] = bits>>port&1 != 0; logins[port] {
				name += "," + port.String()
			}
		}
		t.Run(name, func(t *testing.T) {
			if bits > 1<<access.Admin && bits < 15 {
				testenv.LongOnly(t)
			}
			g := startGuarded(t, logins)
			g.checkAdminRoutes()
			g.checkConsole()
			g.checkClusterPorts()
			g.checkReads()
			g.checkControl()
			g.checkWrites()
		})
	}
}

func (g guardedNode) checkAdminRoutes() {
	for _, pattern := range g.admin.Patterns() {
		if _, ok := adminRoutes[pattern]; !ok {
			g.t.Errorf("adminRoutes does not list %s", pattern)
		}
	}
	seen := ""
	for _, route := range adminRoutes {
		for _, request := range route.requests {
			refused := route.needs == needsOperator && g.hasLogin() || route.needs == needsConsole && g.logins[access.Admin] ||
				strings.HasPrefix(request, "POST /cluster/mysql/")
			code, text := g.request(adminClient{}, request)
			if seen += text; (code == http.StatusUnauthorized || code == http.StatusForbidden) != refused || code == http.StatusNotFound {
				g.t.Errorf("a stranger's %s: %d %.200q", request, code, text)
			}
			if !refused || route.isSlow {
				continue
			}
			admitted := []adminClient{{isOwner: true}}
			if g.logins[access.Admin] {
				admitted = append(admitted, adminClient{password: doorPassword})
			}
			for _, v := range admitted {
				if code, text := g.request(v, request); code == http.StatusUnauthorized || code == http.StatusForbidden {
					g.t.Errorf("%s of %+v: %d %.200q", request, v, code, text)
				}
			}
		}
	}
	g.wantData("the admin port", seen, func(p access.Port) bool { return p != access.MySQL && !g.hasLogin() })
	if strings.Contains(seen, `"token":"`) == g.hasLogin() {
		g.t.Errorf("an untrusted user gets a join token: %v", g.hasLogin())
	}
	if code, _ := g.request(adminClient{password: "wrong"}, "GET /debug/pprof/cmdline"); (code != http.StatusOK) != g.hasLogin() {
		g.t.Errorf("a wrong password: %d", code)
	}
}

// checkConsole uses the console's pages with the accounts that have no password, and then with logins.
func (g guardedNode) checkConsole() {
	const getKey = `POST /console/api/redis {"commands":[["S0VZUw==","Kg=="]]}` // KEYS *
	stranger := adminClient{}
	if g.logins[access.Admin] {
		return // checkAdminRoutes has found all pages closed
	}
	redis, sql := g.inConsole(stranger, "redis", "", ""), g.inConsole(stranger, "mysql", "root", "")
	if _, text := g.request(redis, getKey); strings.Contains(text, "a2V5LW5hbWU=") == g.logins[access.Redis] {
		g.t.Errorf("the key browser: %q", text)
	}
	_, text := g.request(redis, "GET /console/api/overview")
	_, statements := g.request(sql, "POST /console/api/statements {}")
	if strings.Contains(statements, "statement_text") == g.hasLogin() || strings.Contains(text, `"hidden":true`) != g.hasLogin() {
		g.t.Errorf("without a login the console shows %.300q and %.300q", text, statements)
	}
	for _, name := range []string{"explain", "locks", "deadlocks"} {
		if _, text := g.request(sql, "POST /console/api/"+name+" {}"); g.hasLogin() && !strings.Contains(strings.ToLower(text), "log in") {
			g.t.Errorf("%s: %.300q", name, text)
		}
	}
	if _, text := g.request(stranger, "POST /console/api/backups {}"); strings.Contains(text, "admits only root") != g.hasLogin() {
		g.t.Errorf("the list of backups: %.300q", text)
	}
	if _, text := g.request(stranger, `POST /console/api/backups {"take":true}`); !strings.Contains(text, "admits only root") {
		g.t.Errorf("another user takes a backup: %.300q", text)
	}
	if g.logins[access.Redis] {
		if _, text := g.request(g.inConsole(stranger, "redis", "", doorPassword), "GET /console/api/overview"); strings.Contains(text, `"hidden":true`) {
			g.t.Error("Redis's administrator sees no hot keys")
		}
		g.redisSays(true, "ACL SETUSER clerk on >other ~a* +@read")
		if _, text := g.request(g.inConsole(stranger, "redis", "clerk", "other"), "GET /console/api/overview"); !strings.Contains(text, `"hidden":true`) {
			g.t.Error("an ordinary user of Redis sees hot keys")
		}
	}
	if g.logins[access.MySQL] {
		if _, text := g.request(g.inConsole(stranger, "mysql", "root", doorPassword), "POST /console/api/statements {}"); !strings.Contains(text, "statement_text") {
			g.t.Errorf("MySQL's root sees %.300q", text)
		}
	}
}

// checkClusterPorts checks the cluster's ports, which must not serve any client data.
func (g guardedNode) checkClusterPorts() {
	c := &g.config.Cluster
	host, port, _ := net.SplitHostPort(c.Listen)
	number, _ := strconv.Atoi(port)
	control := net.JoinHostPort(host, strconv.Itoa(number+1))
	seen := ""
	for _, request := range controlRoutes {
		reply := g.send(control, request+" HTTP/1.1\r\nHost: node\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{}")
		if seen += reply; !strings.HasPrefix(reply, "HTTP/1.1 4") {
			g.t.Errorf("%s on the nodes' port: %.200q", request, reply)
		}
	}
	for _, address := range []string{c.Listen, control, c.SentinelListen, c.MySQLHealthListen} {
		for _, request := range []string{"get item-name\r\n\r\n", "GET key-name\r\nKEYS *\r\nSHUTDOWN\r\nSENTINEL FAILOVER mymaster\r\n\r\n", "GET /status HTTP/1.0\r\n\r\n"} {
			seen += g.send(address, request)
		}
	}
	g.wantData("a port of the cluster", strings.NewReplacer("'key-name'", "", "'item-name'", "").Replace(seen), func(access.Port) bool { return false })
	if g.wasStopped() {
		g.t.Error("a port of the cluster stops the node")
	}
}

func (g guardedNode) checkReads() {
	neither := !g.logins[access.Memcache] && !g.logins[access.Redis]
	replies := g.memcacheSays(false, "get item-name key-name", "mg key-name v", "me key-name", "stats cachedump 1 0", "stats conns", "stats settings") +
		g.memcacheSays(false, "lru_crawler metadump all") + g.memcacheSays(false, "lru_crawler mgdump all")
	g.wantData("memcache", replies, func(p access.Port) bool {
		return p == access.Memcache && !g.logins[p] || p == access.Redis && neither
	})
	replies = g.redisSays(false, "MGET item-name key-name", "KEYS *", "SCAN 0", "RANDOMKEY", "DUMP item-name", "SELECT 32767", "KEYS *", "INFO everything",
		"CLIENT LIST", "MEMORY STATS", "CLUSTER GETKEYSINSLOT 0 9", `EVAL "return redis.call('KEYS', '*')" 0`, "CONFIG SET rdbcompression no", "SAVE")
	dump, _ := os.ReadFile(filepath.Join(g.config.Persist.Folder, "dump.rdb")) // what SYNC sends; missing if SAVE was refused
	g.wantData("Redis", replies+string(dump), func(p access.Port) bool {
		return p == access.Redis && !g.logins[p] || p == access.Memcache && neither
	})
	scans := []string{"SELECT * FROM shop.t", "SELECT * FROM panda.items", "SELECT * FROM panda.keys", "SELECT * FROM panda.keys WHERE `key` = 'key-name'"}
	g.wantData("MySQL", g.mysqlSays(false, scans...), func(p access.Port) bool {
		return !g.logins[access.MySQL] && !g.logins[p] && (p != access.Redis || neither)
	})
	if g.logins[access.MySQL] {
		g.wantData("MySQL's root", g.mysqlSays(true, scans...), func(access.Port) bool { return true })
	}
}

// checkControl stops the node and changes its settings through each port.
func (g guardedNode) checkControl() {
	for port, stop := range map[access.Port]func(logIn bool) string{
		access.Memcache: func(logIn bool) string { return g.memcacheSays(logIn, "shutdown") },
		access.Redis:    func(logIn bool) string { return g.redisSays(logIn, "SHUTDOWN NOSAVE") },
		access.MySQL:    func(logIn bool) string { return g.mysqlSays(logIn, "SHUTDOWN") },
	} {
		if reply := stop(false); g.wasStopped() == g.hasLogin() {
			g.t.Errorf("a shutdown through %s without a login: %q", port, reply)
		}
		if reply := stop(true); g.wasStopped() != (g.logins[port] || !g.hasLogin()) {
			g.t.Errorf("a shutdown through %s with its login: %q", port, reply)
		}
	}
	for _, line := range memcacheCommands {
		if line == "" || g.logins[access.Memcache] {
			continue
		}
		if reply := g.memcacheSays(false, line); strings.Contains(reply, "a login") != g.hasLogin() {
			g.t.Errorf("%s: %q", line, reply)
		}
	}
	if _, limit := g.store.MemoryBytes(); (limit == 16<<20) != g.hasLogin() {
		g.t.Errorf("the memory limit is %d", limit)
	}
	for _, line := range redisNodeCommands {
		if reply := g.redisSays(false, line); (strings.Contains(reply, "a login") || strings.Contains(reply, "NOAUTH")) != g.hasLogin() {
			g.t.Errorf("%s: %q", line, reply)
		}
	}
}

// checkWrites deletes whatever can be deleted without a login, and then sets a password through an open Redis port.
func (g guardedNode) checkWrites() {
	g.memcacheSays(false, "delete key-name", "set key-name 0 0 1", "x", "flush_all")
	g.redisSays(false, "DEL item-name", "SET item-name x", "SWAPDB 0 1", "FLUSHALL")
	g.mysqlSays(false, "DELETE FROM panda.items", "DELETE FROM shop.t")
	left := g.memcacheSays(true, "get item-name") + g.redisSays(true, "GET key-name") + g.mysqlSays(true, "SELECT * FROM shop.t")
	for port, value := range map[access.Port]string{access.Memcache: "item-value", access.Redis: "key-value", access.MySQL: "row-value"} {
		if strings.Contains(left, value) != g.logins[port] {
			g.t.Errorf("the data of %s after the deletions: %q", port, left)
		}
	}
	if g.logins[access.Redis] || !g.othersHaveLogin(access.Redis) {
		return
	}
	g.redisSays(false, "CONFIG SET requirepass mine")
	g.memcacheSays(true, "get item-name")
	if reply := g.redisSays(false, "AUTH mine", "GET item-name", "SHUTDOWN NOSAVE"); g.wasStopped() || strings.Contains(reply, "item-value") {
		g.t.Errorf("a password that was set through the open port counts as a login: %q", reply)
	}
}

func TestMySQLStaysOpenAfterUntrustedUserSetsPassword(t *testing.T) {
	needRoot(t)
	for isOwner, dial := range map[bool]func(context.Context, string, string) (net.Conn, error){true: new(net.Dialer).DialContext, false: dialAsStranger} {
		g := startGuarded(t, map[access.Port]bool{access.Redis: true})
		g.mysqlSaysTo(dial, "", "UPDATE mysql.user SET Password = PASSWORD('mine')", "FLUSH PRIVILEGES")
		reply := g.mysqlSaysTo(dial, "mine", "SELECT * FROM panda.keys", "SHUTDOWN")
		if strings.Contains(reply, "key-value") != isOwner || g.wasStopped() != isOwner || !isOwner && !strings.Contains(reply, "ERROR 1227 (42000): Access denied") {
			t.Errorf("the owner: %v: %q", isOwner, reply)
		}
	}
}

// TestRedisWithoutAnOpenAdministrator checks a default user who can access all keys, but cannot stop the server.
func TestRedisWithoutAnOpenAdministrator(t *testing.T) {
	const users = "user default on nopass ~* &* +@all -@admin\nuser admin on >secret ~* &* +@all"
	n, _ := startLogged(t, users, "memcache.shutdown", "true")
	if reply := talk("tcp", n.addrs[0].String(), "shutdown"); !strings.Contains(reply, "Redis needs a login") {
		t.Errorf("memcache's shutdown: %q", reply)
	}
	file := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(file, []byte("app:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n, _ = startLogged(t, users, "memcache.auth_file", file)
	m, r := dial(t, n.addrs[0]), redisClient(t, n)
	exchange(t, m, "set login 0 0 10\r\napp secret\r\nset k 0 0 1\r\nv\r\n", "STORED\r\nSTORED\r\n")
	wantReply(t, r, "$-1", "get", "k")
	r.Call("flushall")
	exchange(t, m, "get k\r\n", "VALUE k 0 1\r\nv\r\nEND\r\n")
}

func TestClusterCommandsSetting(t *testing.T) {
	needRoot(t)
	const token = `POST /cluster/do {"name":"token"}`
	g := startGuarded(t, map[access.Port]bool{access.Redis: true}, "admin.cluster_commands", "anyone")
	if code, _ := g.request(adminClient{}, token); code != http.StatusOK {
		t.Errorf("anyone: %d", code)
	}
	if _, text := g.request(adminClient{}, "GET /status"); !strings.Contains(text, "key-name") {
		t.Error("with the setting anyone, no key names are shown")
	}
	g = startGuarded(t, map[access.Port]bool{}, "admin.cluster_commands", "owner")
	for v, want := range map[adminClient]int{{}: http.StatusForbidden, {isOwner: true}: http.StatusOK} {
		if code, _ := g.request(v, token); code != want {
			t.Errorf("owner, %+v: %d", v, code)
		}
	}
}

// TestProcessSocketsAdmitOnlyTheOwner covers the sockets of panda backup and panda upgrade, whatever the logins.
func TestProcessSocketsAdmitOnlyTheOwner(t *testing.T) {
	needRoot(t)
	n := startSettings(t)
	n.listenBackups()
	defer listenControl(slog.New(slog.DiscardHandler)).close()
	for _, prefix := range []string{backupPrefix, controlPrefix} {
		c, err := dialAsStranger(t.Context(), "unix", prefix+strconv.Itoa(os.Getpid()))
		if err != nil {
			t.Fatal(err)
		}
		c.SetDeadline(time.Now().Add(patience))
		if reply, _ := io.ReadAll(c); !strings.Contains(string(reply), "may not") {
			t.Errorf("%s answers %q", prefix, reply)
		}
		c.Close()
	}
}
