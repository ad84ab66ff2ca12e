package dashboard_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/appliance/demo/demotest"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// connect returns a client of a database that one test has to itself.
func connect(t *testing.T, d *demotest.Demo, db int) *redistest.Client {
	redis := redistest.Connect(t, "tcp", d.Addresses["redis"])
	redis.Call("SELECT", strconv.Itoa(db))
	return redis
}

type keysPage struct {
	Folders []struct {
		Name []byte
		Keys int
	}
	Keys   []struct{ Name []byte }
	Cursor string
}

// walk opens a folder and all folders in it, and returns the names of their keys.
func (b tab) walk(db int, folder string) (names []string) {
	folders := map[string]int{}
	for page, first := (keysPage{}), true; first || page.Cursor != ""; first = false {
		b.decode("keys", object{"db": db, "folder": []byte(folder), "cursor": page.Cursor}, &page)
		if len(page.Keys)+len(page.Folders) > 1500 {
			b.Errorf("a page of %q has %d keys and %d folders", folder, len(page.Keys), len(page.Folders))
		}
		for _, f := range page.Folders {
			folders[string(f.Name)] += f.Keys
		}
		for _, k := range page.Keys {
			names = append(names, string(k.Name))
		}
	}
	for name, count := range folders {
		inner := b.walk(db, name)
		if names = append(names, inner...); len(inner) != count {
			b.Errorf("%q has %d keys, but was listed with %d", name, len(inner), count)
		}
	}
	return names
}

func testTree(t *testing.T, d *demotest.Demo) {
	const db = 1
	names := []string{"", ":", "::", "a", "a:", "a:b", "a::b", "ab:c", "*:x", "?:x", "[a]:x", `\:x`, `\\:x`, "\xff\x00:\xfe:\r\n"}
	for i := range 3000 {
		names = append(names, fmt.Sprint("many:", i))
	}
	command := []string{"MSET"}
	for _, name := range names {
		command = append(command, name, "v")
	}
	redis, page := connect(t, d, db), login(t, d, "redis", "", "")
	redis.Call(command...)
	if got := page.walk(db, ""); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(names))) {
		t.Errorf("the tree has %d keys, want %d", len(got), len(names))
	}
	redis.Pipeline([]string{"SADD", "a:set", "m"}, []string{"EXPIRE", "a:set", "5000"})
	page.want(`{"folders":[],"keys":[{"name":"YTpzZXQ=","type":"set","ttl":`, "keys", object{"db": db, "pattern": []byte("a*"), "type": "set"})
	page.want("invalid cursor", "keys", object{"cursor": "x"})
}

// change describes an edit as the key, its type, the action, and pairs of field names and values.
func change(db int, words ...string) object {
	request := object{"db": db, "key": []byte(words[0]), "type": words[1], "action": words[2]}
	for pair := range slices.Chunk(words[3:], 2) {
		switch pair[0] {
		case "ttl":
			request["ttl"], _ = strconv.ParseInt(pair[1], 10, 64)
		case "entry":
			request["fields"] = [][]byte{[]byte("f"), []byte(pair[1])}
		default:
			request[pair[0]] = []byte(pair[1])
		}
	}
	return request
}

func testEdits(t *testing.T, d *demotest.Demo) {
	const db, raw = 2, "\xff\x00\xc3"
	redis, page := connect(t, d, db), login(t, d, "redis", "", "")
	edit := func(words ...string) { t.Helper(); page.want("{}", "edit", change(db, words...)) }
	check := func(want string, command ...string) {
		t.Helper()
		var got []string
		reply := redis.Value(command...)
		for _, v := range append(reply.Values, reply) {
			got = append(got, string(v.Text))
		}
		if got := strings.Join(got[:max(1, len(reply.Values))], " "); got != want {
			t.Errorf("%q: got %q, want %q", command, got, want)
		}
	}
	types := []string{"string", "hash", "list", "set", "zset", "stream"}
	for _, kind := range types {
		edit(kind, kind, "create", "element", raw, "value", "1", "entry", raw, "ttl", "5000")
		page.want("already exists", "edit", change(db, kind, "string", "create"))
	}
	redis.Pipeline([]string{"HEXPIREAT", "hash", "4000000000", "FIELDS", "1", raw}, []string{"RPUSH", "list", "2", "1"})

	edit("string", "string", "set", "old", "1", "value", "")
	edit("string", "string", "set", "old", "", "value", raw+"\r\n")
	check(raw+"\r\n", "GET", "string")
	edit("hash", "hash", "set", "element", raw, "old", "1", "value", raw)
	edit("hash", "hash", "add", "element", "", "value", "")
	check("2", "HLEN", "hash")
	edit("hash", "hash", "remove", "element", "", "old", "")
	check(raw+" "+raw, "HGETALL", "hash")
	check("4000000000", "HEXPIRETIME", "hash", "FIELDS", "1", raw)
	edit("list", "list", "remove", "element", "2", "old", "1")
	edit("list", "list", "set", "element", "1", "old", "2", "value", raw)
	edit("list", "list", "add", "value", "tail")
	edit("list", "list", "prepend", "value", "head")
	check("head 1 "+raw+" tail", "LRANGE", "list", "0", "-1")
	edit("set", "set", "add", "element", "m")
	edit("set", "set", "remove", "element", raw)
	check("m", "SMEMBERS", "set")
	edit("zset", "zset", "add", "element", "m", "value", "0.1")
	edit("zset", "zset", "set", "element", "m", "old", "0.1", "value", "-inf")
	edit("zset", "zset", "remove", "element", raw, "old", "1")
	check("m -inf", "ZRANGE", "zset", "0", "-1", "WITHSCORES")
	edit("stream", "stream", "add", "entry", "second")
	edit("stream", "stream", "remove", "element", string(redis.Value("XRANGE", "stream", "-", "+").Values[0].Values[0].Text))
	if entries := string(redis.Call("XRANGE", "stream", "-", "+")); strings.Contains(entries, raw) || !strings.Contains(entries, "second") {
		t.Errorf("the stream has %q", entries)
	}

	for _, kind := range types {
		edit(kind, kind, "rename", "value", raw)
		if ttl, _ := strconv.Atoi(string(redis.Value("TTL", raw).Text)); ttl < 4000 {
			t.Errorf("after its edits, the %s has the TTL %d", kind, ttl)
		}
		edit(raw, kind, "expire")
		check("-1", "TTL", raw)
		edit(raw, kind, "expire", "ttl", "5000")
		check("1", "PERSIST", raw)
		edit(raw, kind, "delete")
	}
	check("0", "DBSIZE")
}

// testStaleEdits checks that refused edits change nothing.
func testStaleEdits(t *testing.T, d *demotest.Demo) {
	const db = 3
	redis, page := connect(t, d, db), login(t, d, "redis", "", "")
	redis.Pipeline([]string{"SET", "string", "now"}, []string{"SETRANGE", "huge", "9000000", "x"}, []string{"HSET", "hash", "f", "now"}, []string{"RPUSH", "list", "now"},
		[]string{"SADD", "set", "m"}, []string{"ZADD", "zset", "2", "m"}, []string{"XADD", "stream", "1-1", "f", "v"})
	state := func() map[string]string {
		dumps := map[string]string{}
		for _, key := range redis.Value("KEYS", "*").Values {
			dumps[string(key.Text)] = fmt.Sprintf("%s", redis.Pipeline([]string{"DUMP", string(key.Text)}, []string{"TTL", string(key.Text)}))
		}
		return dumps
	}
	before := state()
	page.want("has changed", "edit", change(db, "huge", "string", "set", "old", strings.Repeat("\x00", 256<<10)))
	for refusal, edits := range map[string][]string{
		"has changed": {"string string set old was", "string string set old no", "string string set old nowadays", "string string set",
			"hash hash set element f old was", "hash hash set element gone", "hash hash remove element f old was",
			"list list set element 0 old was", "list list remove element 0 old was", "list list remove element 1",
			"set set remove element gone", "zset zset set element m old 1 value 3", "zset zset remove element m old 1", "stream stream remove element 1-2"},
		"deleted or replaced": {"gone string set", "hash string set", "gone hash add", "gone list add", "gone set add", "gone zset add value 1", "gone stream add entry v", "gone string expire ttl 9"},
		"already exists":      {"hash hash add element f", "set set add element m", "zset zset add element m value 3", "string string rename value hash"},
		"must be a number":    {"zset zset set element m old 2 value nan", "new zset create value x"},
		"time to live":        {"string string expire ttl -1", "new string create ttl 9223372036854775807"},
		"has no action":       {"string string add", "new json create", "set set set"},
		"wrong number":        {"new stream create ttl 9"},
		"WRONGTYPE":           {"hash list add"},
	} {
		for _, words := range edits {
			page.want(refusal, "edit", change(db, strings.Fields(words)...))
		}
	}
	if !maps.Equal(before, state()) {
		t.Error("a refused edit has changed a key")
	}
	redis.Call("DEL", "huge")
}

// testEditPermissions checks that an account that may not use a transaction gets no unconditional write either.
func testEditPermissions(t *testing.T, d *demotest.Demo) {
	redis := connect(t, d, 0)
	defer redis.Call("ACL", "DELUSER", "editor")
	redis.Call("SET", "guarded", "before")
	for _, rule := range []string{"-set", "-getrange", "-type", "-watch", "-multi", "-exec", "resetkeys"} {
		redis.Call("ACL", "SETUSER", "editor", "on", ">secret", "~*", "+@all", rule)
		editor := login(t, d, "redis", "editor", "secret")
		editor.want("NOPERM", "edit", change(0, "guarded", "string", "set", "old", "before", "value", "after"))
		editor.want(`"PONG"`, "redis", command("PING"))
		if editor.want("{}", "logout", nil); string(redis.Value("GET", "guarded").Text) != "before" {
			t.Fatalf("with %s the value was changed", rule)
		}
	}
}

// testConcurrentEdits has several tabs increment a number by editing it. No increment may be lost.
func testConcurrentEdits(t *testing.T, d *demotest.Demo) {
	const db, tabs, attempts = 4, 4, 40
	redis, saved := connect(t, d, db), make(chan int)
	redis.Call("SET", "n", "0")
	for range tabs {
		reader, page := connect(t, d, db), login(t, d, "redis", "", "")
		go func() {
			count := 0
			for range attempts {
				n, _ := strconv.Atoi(string(reader.Value("GET", "n").Text))
				if page.want("", "edit", change(db, "n", "string", "set", "old", strconv.Itoa(n), "value", strconv.Itoa(n+1))) == "{}\n" {
					count++
				}
			}
			page.want("{}", "logout", nil)
			saved <- count
		}()
	}
	total := 0
	for range tabs {
		total += <-saved
	}
	if got := string(redis.Value("GET", "n").Text); got != strconv.Itoa(total) || total < attempts {
		t.Errorf("%d edits were saved, and the number is %s", total, got)
	}
}
