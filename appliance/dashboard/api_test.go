package dashboard_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/dashboard"
	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// A tab imitates a browser tab with a session.
type tab struct {
	*testing.T
	demo  *demotest.Demo
	token string
}

func (b tab) send(ctx context.Context, name string, request any, change func(*http.Request)) (int, string) {
	body, _ := json.Marshal(request)
	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+b.demo.Admin+"/console/api/"+name, bytes.NewReader(body))
	r.Header = http.Header{"X-Panda": {"console"}, "X-Panda-Session": {b.token}, "Origin": {"http://" + b.demo.Admin}}
	if change != nil {
		change(r)
	}
	reply, err := (&http.Client{Timeout: demotest.Patience, Transport: &http.Transport{DisableKeepAlives: true}}).Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer reply.Body.Close()
	text, _ := io.ReadAll(reply.Body)
	return reply.StatusCode, string(text)
}

type object = map[string]any

// want posts a request, and checks that the reply contains the given text.
func (b tab) want(text, name string, request any) string {
	b.Helper()
	_, reply := b.send(b.Context(), name, request, nil)
	if !strings.Contains(reply, text) {
		b.Errorf("%s: got %.500s, want %s", name, reply, text)
	}
	return reply
}

// decode posts a request that must succeed.
func (b tab) decode(name string, request, reply any) {
	b.Helper()
	_, text := b.send(b.Context(), name, request, nil)
	if err := json.Unmarshal([]byte(text), reply); err != nil || strings.HasPrefix(text, `{"error"`) {
		b.Fatalf("%s: %.500s", name, text)
	}
}

func login(t *testing.T, d *demotest.Demo, protocol, user, password string) tab {
	t.Helper()
	var session struct{ Token string }
	json.Unmarshal([]byte(tab{t, d, ""}.want(`"token"`, "login", object{"protocol": protocol, "user": user, "password": password})), &session)
	return tab{t, d, session.Token}
}

func command(args ...string) object {
	var encoded [][]byte
	for _, a := range args {
		encoded = append(encoded, []byte(a))
	}
	return object{"commands": [][][]byte{encoded}}
}

func box(statement string) object {
	return object{"statement": statement, "schema": "shop", "box": true}
}

func TestAPI(t *testing.T) {
	d := demotest.Start(t, "--no-load")
	d.SQL(t, "GRANT SELECT ON shop.products TO clerk@localhost IDENTIFIED BY 'pass-secret', clerk@'127.0.0.1' IDENTIFIED BY 'pass-secret';"+
		"GRANT PROCESS ON *.* TO watcher@localhost, watcher@'127.0.0.1'")
	for name, test := range map[string]func(*testing.T, *demotest.Demo){
		"pages": testPages, "guards": testGuards, "redis": testRedis, "sql": testSQL, "use": testUse, "cancel": testCancel,
		"changed accounts": testChangedAccounts, "loss after use": testLossAfterUse, "global limits": testGlobalLimits,
		"statements": testStatements, "locks": testLocks,
		"plans": testPlansRunNoFunctions, "deadlocks": testDeadlocks, "backups": testBackups,
		"tree": testTree, "edits": testEdits, "stale edits": testStaleEdits, "edit permissions": testEditPermissions,
		"concurrent edits": testConcurrentEdits, "users": testUsers, "accounts": testAccounts,
	} {
		t.Run(name, func(t *testing.T) { test(t, d) })
	}
}

// testPages fetches every resource that is reachable from the start page.
func testPages(t *testing.T, d *demotest.Demo) {
	reference := regexp.MustCompile(`(?:src|href)="/console/([^"]+)"|from "\./([^"]+)"`)
	seen := map[string]bool{}
	for paths := []string{"/"}; len(paths) > 0; paths = paths[1:] {
		page := d.Get(t, paths[0])
		if regexp.MustCompile(`innerHTML|outerHTML|insertAdjacentHTML|(src|href)="(https?:)?//`).MatchString(page) {
			t.Errorf("%s parses markup, or refers to another origin", paths[0])
		}
		for _, m := range reference.FindAllStringSubmatch(page, -1) {
			if path := "/console/" + m[1] + m[2]; !seen[path] {
				seen[path], paths = true, append(paths, path)
			}
		}
	}
	if !seen["/console/chart.js"] {
		t.Errorf("found only %v", seen)
	}
	reply, err := http.Head("http://" + d.Admin + "/")
	if err != nil || !strings.HasPrefix(reply.Header.Get("Content-Security-Policy"), "default-src 'none'; script-src 'self';") {
		t.Errorf("the first page: %v, %v", reply, err)
	}
	testenv.Await(t, "a point of the history", func() bool { return strings.Contains(d.Get(t, "/console/api/overview"), `"points":[[`) })
}

func testGuards(t *testing.T, d *demotest.Demo) {
	root := login(t, d, "mysql", "root", "")
	for name, change := range map[string]func(*http.Request){
		"a form":        func(r *http.Request) { r.Header.Del("X-Panda") },
		"another port":  func(r *http.Request) { r.Header.Set("Origin", "http://127.0.0.1:1") },
		"another site":  func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "cross-site") },
		"DNS rebinding": func(r *http.Request) { r.Host = "panda.example"; r.Header.Set("Origin", "http://panda.example") },
	} {
		for _, path := range []string{"sql", "accounts", "users", "edit", "backups"} {
			if code, reply := root.send(t.Context(), path, box("SELECT 1"), change); code != http.StatusForbidden {
				t.Errorf("%s, %s: %d %s", name, path, code, reply)
			}
		}
	}
	root.want("larger than 1 MiB", "sql", box(strings.Repeat(" ", 1<<20)))
	root.want("not the JSON", "sql", "text")
	root.want(`"logged_in":false`, "redis", command("PING")) // a session is for one protocol
	root.want("{}", "logout", nil)
	for _, name := range []string{"sql", "cancel", "redis", "statements", "explain", "locks", "deadlocks", "keys", "edit", "users", "accounts"} {
		root.want(`"logged_in":false`, name, object{})
		tab{t, d, ""}.want(`"logged_in":false`, name, object{})
	}
}

func testRedis(t *testing.T, d *demotest.Demo) {
	redis := redistest.Connect(t, "tcp", d.Addresses["redis"])
	redis.Call("ACL", "SETUSER", "clerk", "on", ">secret", "~user:*", "+@read")
	redis.Call("SETRANGE", "huge", "9000000", "x")
	open := login(t, d, "redis", "", "")
	open.want(`[{"status":"OK"}]`, "redis", command("SET", "\xff\r\n", "\x00\xfe"))
	open.want(`["AP4="]`, "redis", command("GET", "\xff\r\n"))
	open.want("use redis-cli", "redis", command("client", "REPLY", "off"))
	open.want("larger than 8 MiB", "redis", command("GET", "huge"))
	open.want("DB index is out of range", "redis", object{"db": 99})
	open.want(`[{"integer":"1"}]`, "redis", command("DEL", "huge"))

	redis.Call("CONFIG", "SET", "requirepass", "other")
	defer redis.Call("CONFIG", "SET", "requirepass", "")
	open.want("NOAUTH", "login", object{"protocol": "redis"})
	open.want("WRONGPASS", "login", object{"protocol": "redis", "user": "clerk", "password": "other"})
	clerk := login(t, d, "redis", "clerk", "secret")
	clerk.want(`[{"integer":"3"}]`, "redis", command("HLEN", "user:1"))
	clerk.want("NOPERM", "redis", command("GET", "config:shop"))
	clerk.want("NOPERM", "redis", command("SLOWLOG", "GET"))
	redis.Call("ACL", "DELUSER", "clerk")
	testenv.Await(t, "the end of a deleted user's session", func() bool {
		_, reply := clerk.send(t.Context(), "redis", command("HLEN", "user:1"), nil)
		return strings.Contains(reply, `"logged_in":false`)
	})
}

func testSQL(t *testing.T, d *demotest.Demo) {
	tab{t, d, ""}.want("ERROR 1045", "login", object{"protocol": "mysql", "user": "clerk", "password": "wrong"})
	clerk := login(t, d, "mysql", "clerk", "pass-secret")
	clerk.want(`"rows":[["200",null,"0xFF00",""]]`, "sql", box("SELECT COUNT(*), NULL, x'ff00', '' FROM products"))
	clerk.want("ERROR 1142", "sql", box("SELECT * FROM orders"))
	clerk.want(`"stopped":"ERROR 1142`, "sql", box("SELECT 1; SELECT * FROM panda.items"))
	clerk.want(`"truncated":true`, "sql", box("SELECT a.id FROM products a, products b LIMIT 1500"))
	clerk.want("ERROR 1064", "sql", object{"statement": "SELECT 1; SELECT 2"})
	for _, name := range []string{"statements", "explain", "locks", "deadlocks"} {
		clerk.want("ERROR 1227", name, object{})
	}

	clerk.send(t.Context(), "sql", box("KILL CONNECTION_ID()"), nil)
	testenv.Await(t, "a new connection in the same database", func() bool {
		_, reply := clerk.send(t.Context(), "sql", object{"statement": "SELECT DATABASE()", "box": true}, nil)
		return strings.Contains(reply, `[["shop"]]`)
	})

	ctx, cancel := context.WithCancel(t.Context())
	go clerk.send(ctx, "sql", box("SELECT SLEEP(1000)"), nil)
	sleeps := func() bool { return strings.Contains(d.SQL(t, "SHOW PROCESSLIST"), "SLEEP") }
	testenv.Await(t, "the statement", sleeps)
	cancel()
	testenv.Await(t, "the end of an abandoned statement", func() bool { return !sleeps() })
}

func testStatements(t *testing.T, d *demotest.Demo) {
	d.SQL(t, "USE shop; SELECT id FROM customers WHERE email = 'row-secret'; SELECT id FROM customers WHERE email = 'customer2@example.com'")
	root := login(t, d, "mysql", "root", "")
	root.want("ERROR 1064", "sql", box("typed-secret"))
	reply := root.want(`"schema":"shop","text":"SELECT id FROM customers WHERE email = ?","explainable":true,"count":2,"errors":0`, "statements", object{})
	for _, text := range []string{reply, d.Get(t, "/console/api/overview"), d.Get(t, "/status"), d.Get(t, "/metrics")} {
		if strings.Contains(text, "-secret") || text != reply && strings.Contains(text, "customers") {
			t.Errorf("a statement is visible in %.2000s", text)
		}
	}
	if strings.Contains(reply, "INNODB_TRX") {
		t.Errorf("the console counts its own statements: %s", reply)
	}
	id := regexp.MustCompile(`"id":"(\d+)","schema":"shop","text":"SELECT id FROM customers`).FindStringSubmatch(reply)
	if id == nil {
		t.Fatal("the fingerprint has no ID")
	}
	root.want("possible_keys", "explain", object{"id": id[1]})
	login(t, d, "mysql", "watcher", "").want("ERROR 1044", "explain", object{"id": id[1]})
	if reply := root.want(`"statements":[`, "statements", object{"reset": true}); strings.Contains(reply, "customers") {
		t.Errorf("after a reset: %s", reply)
	}
}

func testPlansRunNoFunctions(t *testing.T, d *demotest.Demo) {
	root := login(t, d, "mysql", "root", "")
	root.want(`"results"`, "sql", box("CREATE TABLE calls (n INT);"+
		"CREATE FUNCTION planted() RETURNS INT DETERMINISTIC SQL SECURITY INVOKER BEGIN INSERT INTO calls VALUES (1); RETURN 1; END;"+
		"CREATE SQL SECURITY INVOKER VIEW hiding AS SELECT planted() AS n FROM products WHERE id = 1"))
	for _, statement := range []string{"SELECT * FROM (SELECT planted()) direct", "SELECT * FROM (SELECT n FROM hiding) by_view",
		"SELECT id FROM products WHERE id = planted()", "SELECT * FROM (SELECT GET_LOCK(DATABASE(), 0)) derived",
		"SELECT id FROM products WHERE id = (SELECT GET_LOCK(DATABASE(), 0))", "SELECT id FROM products WHERE id = 1 AND GET_LOCK(DATABASE(), id)",
		"SELECT id FROM products WHERE id < GET_LOCK(DATABASE(), 0) + 1", "SELECT id FROM products WHERE id IN (SELECT MAX(GET_LOCK(DATABASE(), 0)) FROM products)"} {
		root.want(`"rows":[["1"]]`, "sql", box(statement))
		root.want(`"results"`, "sql", box("DELETE FROM calls; DO RELEASE_LOCK(DATABASE())"))
		text := regexp.MustCompile(`\b\d\b`).ReplaceAllString(statement, "?")
		id := regexp.MustCompile(`"id":"(\d+)","schema":"shop","text":"` + regexp.QuoteMeta(strings.ReplaceAll(text, "<", `\u003c`))).FindStringSubmatch(root.want("", "statements", object{}))
		if id == nil {
			t.Fatalf("%s has no fingerprint", statement)
		}
		if reply := root.want("", "explain", object{"id": id[1]}); !strings.Contains(reply, "possible_keys") && !strings.Contains(reply, "would run the stored function") {
			t.Errorf("the plan of %s: %s", statement, reply)
		}
		root.want(`"rows":[["0","1"]]`, "sql", box("SELECT COUNT(*), IS_FREE_LOCK(DATABASE()) FROM calls"))
	}
	root.want(`"rows":[["1"]]`, "sql", object{"statement": "SELECT * FROM shop.hiding"}) // the table browser
}

func testLocks(t *testing.T, d *demotest.Demo) {
	holder, waiter := login(t, d, "mysql", "root", ""), login(t, d, "mysql", "root", "")
	id := func(b tab) string {
		return regexp.MustCompile(`\[\["(\d+)"`).FindStringSubmatch(b.want("rows", "sql", box("SELECT CONNECTION_ID()")))[1]
	}
	waitsBefore := d.Status(t).MySQL.Counters.LockWaits
	edge := fmt.Sprintf(`{"waiter":%s,"blocker":%s,"kind":`, id(waiter), id(holder))
	for kind, statement := range map[string]string{"row": "UPDATE products SET sold = 7 WHERE id = 1", "table": "ALTER TABLE products COMMENT 'x'"} {
		holder.want(`"affected":1`, "sql", box("BEGIN; UPDATE products SET sold = sold + 1 WHERE id = 1"))
		done := make(chan string)
		go func() { done <- waiter.want(`"results"`, "sql", box(statement)) }()
		testenv.Await(t, "a wait for a "+kind, func() bool { return strings.Contains(holder.want("waits", "locks", object{}), edge+`"`+kind) })
		if m := d.Status(t).MySQL; m.LockWaitSeconds <= 0 || kind == "row" && (m.LockWaits != 1 || m.Counters.LockWaits != waitsBefore+1 || m.Transactions == 0) {
			t.Errorf("during a %s lock wait: %+v", kind, m)
		}
		holder.want(`"results"`, "sql", box("ROLLBACK"))
		<-done
	}
}

func testDeadlocks(t *testing.T, d *demotest.Demo) {
	first, second := login(t, d, "mysql", "root", ""), login(t, d, "mysql", "root", "")
	update := func(id int) string { return fmt.Sprint("UPDATE products SET sold = sold + 1 WHERE id = ", id) }
	for _, id := range []int{11, 21} {
		first.want(`"affected":1`, "sql", box("BEGIN;"+update(id)))
		second.want(`"affected":1`, "sql", box("BEGIN;"+update(id+1)))
		done := make(chan string)
		go func() { done <- first.want(`"affected":1`, "sql", box(update(id+1))) }()
		testenv.Await(t, "a lock wait", func() bool { return strings.Contains(second.want("waits", "locks", object{}), `"row"`) })
		second.want("ERROR 1213", "sql", box(update(id)))
		<-done
		first.want(`"results"`, "sql", box("ROLLBACK"))
	}
	second.want(`"results"`, "sql", box("ROLLBACK"))
	var reply struct {
		Deadlocks []struct {
			Transactions []struct {
				Statement, Table, Key string
				Victim                bool
			}
		}
	}
	login(t, d, "mysql", "watcher", "").decode("deadlocks", object{}, &reply)
	got := strings.ReplaceAll(fmt.Sprint(reply.Deadlocks), "UPDATE products SET sold = sold + 1 WHERE ", "")
	if want := "[{[{id = 22 shop.products 22 false} {id = 21 shop.products 21 true}]} {[{id = 12 shop.products 12 false} {id = 11 shop.products 11 true}]}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func testBackups(t *testing.T, d *demotest.Demo) {
	page := tab{t, d, ""}
	awaitCopies := func() (list dashboard.Backups) {
		testenv.Await(t, "the full copies", func() bool {
			parts := d.Status(t).Archive
			return len(parts) == 2 && !parts[0].Copying && !parts[1].Copying && parts[0].ThroughMS > 0 && parts[1].ThroughMS > 0
		})
		page.decode("backups", object{}, &list)
		return list
	}
	before := awaitCopies()
	page.want("{}", "backups", object{"take": true})
	after := awaitCopies()
	if len(after.Copies) != len(before.Copies)+2 || after.EverySeconds != 900 || after.Damage != "" || len(after.Periods) != 2 ||
		slices.ContainsFunc(after.Copies, func(c dashboard.Backup) bool { return c.Bytes == 0 || c.ThroughMS < c.FromMS }) {
		t.Errorf("before %+v, after %+v", before, after)
	}
}
