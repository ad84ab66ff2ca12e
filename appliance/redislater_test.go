package appliance

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/appliance/migration"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// runLines sends the lines of testdata/later-masters.txt to a master, and returns the lines that the master refused.
func runLines(master *redistest.Client, prefix string, lines ...string) (refused []string) {
	for _, line := range lines {
		var args []string
		for word := range strings.FieldsSeq(line) {
			word = strings.NewReplacer("@", prefix, `\s`, " ", `\n`, "\n").Replace(word)
			stem, count, _ := strings.Cut(word, "*")
			n, err := strconv.Atoi(count)
			if err != nil {
				args = append(args, word)
			}
			for i := range n {
				args = append(args, fmt.Sprint(stem, i))
			}
		}
		if master.Call(args...)[0] == '-' {
			refused = append(refused, line)
		}
	}
	return refused
}

func flatten(v resp.Value) (words []string) {
	if v.Values == nil {
		return []string{string(v.Text)}
	}
	for _, part := range v.Values {
		words = append(words, flatten(part)...)
	}
	return words
}

// describeKeys returns everything that clients can read from databases 0 and 3, and the functions.
func describeKeys(c *redistest.Client) map[string]string {
	ask := func(args ...string) []string { return flatten(c.Value(args...)) }
	all := map[string]string{"functions": fmt.Sprint(slices.Sorted(slices.Values(ask("function", "list", "withcode"))))}
	for _, db := range []string{"3", "0"} {
		c.Call("select", db)
		for _, k := range c.Value("keys", "*").Values {
			key := string(k.Text)
			kind := ask("type", key)[0]
			text := append(ask("pexpiretime", key), kind)
			switch kind {
			case "string":
				if value := ask("get", key); strings.HasPrefix(value[0], "HYLL") {
					text = append(text, ask("pfcount", key, "none")...)
				} else {
					text = append(text, value...)
				}
			case "list":
				text = append(text, ask("lrange", key, "0", "-1")...)
			case "set":
				text = append(text, slices.Sorted(slices.Values(ask("smembers", key)))...)
			case "zset":
				text = append(text, ask("zrange", key, "0", "-1", "withscores")...)
			case "hash":
				fields := slices.Sorted(slices.Values(ask("hkeys", key)))
				text = slices.Concat(text, fields, ask(append([]string{"hmget", key}, fields...)...),
					ask(append([]string{"hpexpiretime", key, "fields", strconv.Itoa(len(fields))}, fields...)...))
			case "stream":
				text = append(text, describeStream(c, key)...)
			}
			all[db+" "+key] = strings.ReplaceAll(strings.Join(text, " "), "99999999999999", fmt.Sprint(1<<46-1)) // a replica caps field expiry times at Redis's maximum
		}
	}
	return all
}

func describeStream(c *redistest.Client, key string) (text []string) {
	pick := func(v resp.Value, names ...string) {
		for pair := range slices.Chunk(v.Values, 2) {
			if slices.Contains(names, string(pair[0].Text)) {
				text = append(text, string(pair[0].Text)+"="+string(pair[1].Text))
			}
		}
	}
	text = flatten(c.Value("xrange", key, "-", "+"))
	pick(c.Value("xinfo", "stream", key), "length", "last-generated-id", "max-deleted-entry-id", "entries-added")
	for _, group := range c.Value("xinfo", "groups", key).Values {
		name := string(group.Values[1].Text)
		pick(group, "name", "consumers", "pending", "last-delivered-id", "entries-read", "lag")
		for _, pending := range c.Value("xpending", key, name, "-", "+", "100").Values {
			text = append(text, slices.Delete(flatten(pending), 2, 3)...) // without the idle time
		}
	}
	return text
}

// A laterCopy is a panda node that copies a master's data, either by replication or through panda import.
type laterCopy struct {
	master, target *redistest.Client
	server, tool   *running
}

func startLaterCopy(t *testing.T, peer string, imports bool, prepare func(master *redistest.Client)) *laterCopy {
	t.Helper()
	from, to, dir := ports.Free(t), ports.Free(t), t.TempDir()
	c := &laterCopy{master: redistest.StartLater(t, peer, "--port", from, "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0").Dial()}
	prepare(c.master)
	args := []string{"redis-server", "--port", to, "--bind", "127.0.0.1", "--dir", dir, "--save", "", "--appendonly", "yes", "--maxmemory", "64mb", "--logfile", "/dev/stderr"}
	if !imports {
		args = append(args, "--replicaof", "127.0.0.1", from)
	}
	c.server = launchProgram(t, exec.Command(program(t, "panda"), args...))
	testenv.Await(t, "the target", func() bool { return isAnswered("127.0.0.1:"+to, "ping", "+PONG") })
	if c.target = redistest.Connect(t, "tcp", "127.0.0.1:"+to); imports {
		c.tool = launchProgram(t, exec.Command(program(t, "panda"), "import", "--from", "redis://127.0.0.1:"+from, "--to", "redis://127.0.0.1:"+to))
	}
	return c
}

// catchUp reports whether the copy has received all of the master's changes. A false result means that the copy has
// reported a refusal.
func (c *laterCopy) catchUp(t *testing.T) (ok bool) {
	t.Helper()
	mark := fmt.Sprint("\r\n", flatten(c.master.Value("incr", "mark"))[0], "\r\n")
	testenv.Await(t, "the copy, or a refusal", func() bool {
		ok = strings.Contains(string(c.target.Call("get", "mark")), mark)
		return ok || strings.Contains(c.server.stderr.String(), migration.ErrNotHeld.Error()) || c.tool != nil && strings.Contains(c.tool.stderr.String(), "import failed")
	})
	return ok
}

// finish compares both sides. It returns false if the copy has refused some data.
func (c *laterCopy) finish(t *testing.T) bool {
	t.Helper()
	ok := c.catchUp(t)
	if c.tool != nil {
		c.tool.Process.Signal(syscall.SIGINT)
		ok = c.tool.exit(t) == 0
	} else if !ok {
		testenv.Await(t, "the link to go down", func() bool {
			return strings.Contains(string(c.target.Call("info", "replication")), "master_link_status:down")
		})
	}
	if !ok {
		return false
	}
	wantSameKeys(t, c.target, c.master)
	return true
}

func wantSameKeys(t *testing.T, target, master *redistest.Client) {
	t.Helper()
	want, got := describeKeys(master), describeKeys(target)
	for _, key := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(want)), maps.Keys(got))))) {
		if got[key] != want[key] {
			t.Errorf("%s:\n got %.700q\nwant %.700q", key, got[key], want[key])
		}
	}
}

// Panda must either replicate a recent master's data, from its dump and from its commands, or report that it refuses
// the data.
func TestLaterMasters(t *testing.T) {
	testenv.LongOnly(t)
	text, err := os.ReadFile(filepath.Join("testdata", "later-masters.txt"))
	if err != nil {
		t.Fatal(err)
	}
	var lines, doubtful []string
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, "?"); ok {
			doubtful = append(doubtful, rest)
		} else if line[0] != '#' {
			lines = append(lines, line)
		}
	}
	small := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return strings.Contains(line, "000\n") })
	refusedBy := map[string]string{}
	for _, peer := range []string{redistest.Redis8, redistest.Valkey} {
		noteRefused := func(t *testing.T, refused []string) {
			for _, line := range refused {
				if other := refusedBy[line]; other != "" && other != peer {
					t.Errorf("no master accepts %s", line)
				}
				refusedBy[line] = peer
			}
		}
		for way, imports := range map[string]bool{"replica": false, "import": true} {
			t.Run(peer+"/"+way, func(t *testing.T) {
				c := startLaterCopy(t, peer, imports, func(m *redistest.Client) { runLines(m, "dump_", lines...) })
				c.catchUp(t)
				noteRefused(t, runLines(c.master, "live_", lines...))
				for _, key := range flatten(c.master.Value("keys", "dump_*")) {
					c.master.Call("restore", "restored_"+key, "0", string(c.master.Value("dump", key).Text))
				}
				if !imports {
					wantReply(t, c.master, "*2\r\n:0\r\n:1\r\n", "waitaof", "0", "1", "20000")
				}
				if !c.finish(t) {
					t.Error("the data is refused")
				}
			})
			for _, line := range doubtful {
				for _, phase := range []string{"dump", "live"} {
					t.Run(fmt.Sprint(peer, "/", way, "/", phase, "/", strings.Fields(line)[0]), func(t *testing.T) {
						run := func(m *redistest.Client, now string) {
							if now == phase && runLines(m, "", line) != nil {
								noteRefused(t, []string{line})
								t.Skip("only the other master supports this command")
							}
						}
						c := startLaterCopy(t, peer, imports, func(m *redistest.Client) { runLines(m, "", small...); run(m, "dump") })
						c.catchUp(t)
						run(c.master, "live")
						t.Log("held:", c.finish(t))
					})
				}
			}
		}
	}
}
