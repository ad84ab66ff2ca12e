package appliance

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A step is a unit that a Redis client sends together: one command, or a transaction.
type step [][]string

// stepOf returns a client's i-th step, which is deterministic. The steps change all data types, and change keys in
// pairs.
func stepOf(client, i int) step {
	r := rand.New(rand.NewPCG(uint64(client), uint64(i)))
	key := func(kind string) string { return fmt.Sprintf("%d:%s%d", client, kind, r.IntN(3)) }
	word, text := fmt.Sprint("w", r.IntN(200)), strings.Repeat(string(rune('a'+i%26)), r.IntN(90))
	one := func(args ...string) step { return step{args} }
	switch r.IntN(22) {
	case 0:
		return one("MSET", key("s"), text, key("s"), text)
	case 1:
		return one("SETRANGE", key("s"), fmt.Sprint(r.IntN(3000)), text)
	case 2:
		return one("SET", key("s"), strings.Repeat(text, 300), "PXAT", fmt.Sprint(4102444800000+i))
	case 3:
		return one("APPEND", key("s"), text)
	case 4:
		fields := []string{"HSET", key("h")}
		for n := range 12 {
			fields = append(fields, fmt.Sprint(word, n), text)
		}
		return step{fields}
	case 5:
		return one("HDEL", key("h"), word+"1", word+"2")
	case 6:
		return one("HINCRBY", key("n"), word, fmt.Sprint(i))
	case 7, 8:
		return one("SADD", key("u"), word, fmt.Sprint(i%1000), text)
	case 9:
		return one("SMOVE", key("u"), key("u"), word)
	case 10:
		return one("SUNIONSTORE", key("u"), key("u"), key("u"))
	case 11, 12:
		return one("ZADD", key("z"), fmt.Sprint(r.IntN(50)), word, fmt.Sprint(i), word+"x")
	case 13:
		return one("ZREMRANGEBYRANK", key("z"), "0", "2")
	case 14, 15:
		return one("RPUSH", key("l"), word, text, fmt.Sprint(i))
	case 16:
		return one("LMOVE", key("l"), key("l"), "LEFT", "RIGHT")
	case 17:
		return one("LTRIM", key("l"), "0", "150")
	case 18:
		return one("XADD", key("x"), "MAXLEN", "100", fmt.Sprintf("%d-1", i+1), "f", text, word, "v")
	case 19:
		return one("RENAME", key("h"), key("h"))
	case 20:
		return one("PEXPIREAT", key("z"), fmt.Sprint(4102444800000+i))
	}
	return step{{"MULTI"}, {"LPUSH", key("l"), text}, {"SADD", key("u"), text}, {"DEL", key("s")}, {"INCR", fmt.Sprint(client, ":count")}, {"EXEC"}}
}

// runSteps sends steps in batches, starting at the given number, until the server is gone. It returns the number of the
// first step that was not acknowledged.
func runSteps(address string, client, from int, done *atomic.Int64) (acked int) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return from
	}
	defer conn.Close()
	const together = 4
	var in []byte
	for i := from; ; i += together {
		done.Store(int64(i - from))
		var out []byte
		var ends []int // the number of replies up to the end of each step
		replies := 0
		for n := range together {
			for _, request := range stepOf(client, i+n) {
				out = resp.AppendRequest(out, request...)
				replies++
			}
			ends = append(ends, replies)
		}
		if _, err := conn.Write(out); err != nil {
			return i
		}
		for got := 0; got < replies; {
			_, n, _ := resp.ParseValue(in)
			if n > 0 {
				in = in[n:]
				got++
				continue
			}
			in = slices.Grow(in, 4096)
			n, err := conn.Read(in[len(in):cap(in)])
			if in = in[:len(in)+n]; err != nil {
				return i + len(ends) - len(slices.DeleteFunc(ends, func(end int) bool { return end <= got }))
			}
		}
	}
}

func valueText(v resp.Value) string {
	text := string(v.Text)
	for _, part := range v.Values {
		text += " " + valueText(part)
	}
	return text
}

// keptText returns the values that a server holds for all keys that a client has changed.
func keptText(c *redistest.Client, client int) string {
	var all strings.Builder
	keys := []string{fmt.Sprint(client, ":count")}
	for _, kind := range []string{"s", "h", "n", "u", "z", "l", "x"} {
		for i := range 3 {
			keys = append(keys, fmt.Sprintf("%d:%s%d", client, kind, i))
		}
	}
	for _, key := range keys {
		kind := string(c.Value("TYPE", key).Text)
		look := map[string][]string{
			"string": {"GET", key}, "hash": {"HGETALL", key}, "set": {"SMEMBERS", key}, "zset": {"ZRANGE", key, "0", "-1", "WITHSCORES"},
			"list": {"LRANGE", key, "0", "-1"}, "stream": {"XRANGE", key, "-", "+"}, "none": {"EXISTS", key},
		}[kind]
		v := c.Value(look...)
		lines := []string{string(v.Text)}
		for i := 0; i < len(v.Values); i++ {
			line := valueText(v.Values[i])
			if kind == "hash" {
				i++
				line += string(v.Values[i].Text)
			}
			lines = append(lines, line)
		}
		if kind == "hash" || kind == "set" {
			slices.Sort(lines)
		}
		fmt.Fprintf(&all, "%s %s until %s: %q\n", key, kind, c.Value("PEXPIRETIME", key).Text, lines)
	}
	return all.String()
}

// TestRedisAfterKill checks that every acknowledged write survives SIGKILL, and that none is partly applied. A real
// Redis provides the expected data.
func TestRedisAfterKill(t *testing.T) {
	const clients, inFlight = 4, 4
	judge := redistest.Start(t).Dial()
	folder, address := filepath.Join(t.TempDir(), "data"), ports.Address(t)
	var next [clients]int // each client's next step
	kills := testenv.Scale(2, 30)
	for round := range kills + 1 { // the last round only checks the data
		r := launchProgram(t, exec.Command(program(t, "panda"), "serve", "--port", "-1", "--listen", "127.0.0.1", "--admin", "",
			"--data", folder, "--fsync", "always", "--redis-listen", address, "--set", "persist.snapshot_after=1MB"))
		testenv.Await(t, "the server", func() bool {
			c, err := net.Dial("tcp", address)
			if err == nil {
				c.Close()
			}
			return err == nil
		})
		seen := redistest.Connect(t, "tcp", address)
		for client := range clients {
			got, want := keptText(seen, client), keptText(judge, client)
			for tries := 0; got != want; tries++ { // steps that were in flight may or may not have been applied
				if tries == inFlight {
					t.Fatalf("round %d, client %d, step %d:\n%.3000s\nwant\n%.3000s", round, client, next[client], got, want)
				}
				for _, request := range stepOf(client, next[client]) {
					judge.Call(request...)
				}
				next[client]++
				want = keptText(judge, client)
			}
		}
		if round == kills {
			r.Process.Signal(syscall.SIGTERM)
			r.exit(t)
			break
		}
		var acked [clients]int
		var all sync.WaitGroup
		var done [clients]atomic.Int64
		for client := range clients {
			all.Go(func() { acked[client] = runSteps(address, client, next[client], &done[client]) })
		}
		testenv.Await(t, "enough steps", func() bool { return done[0].Load() > 500 }) // write a few MB, so that snapshots are taken
		r.Process.Signal(syscall.SIGKILL)
		all.Wait()
		r.exit(t)
		for client := range clients {
			for ; next[client] < acked[client]; next[client]++ {
				for _, request := range stepOf(client, next[client]) {
					judge.Call(request...)
				}
			}
		}
	}
}

// TestSwappedDatabasesAreKept checks that SWAPDB survives a restart, as does a second one that undoes it.
func TestSwappedDatabasesAreKept(t *testing.T) {
	for _, mode := range []string{"log", "snapshot"} {
		folder, address := filepath.Join(t.TempDir(), "data"), ports.Address(t)
		for round := range 5 {
			n := startKept(t, folder, silent, "persist.mode", mode, "redis.listen", address)
			c, err := net.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			switch round {
			case 0:
				exchange(t, c, "SET key one\r\nSWAPDB 0 1\r\n", "+OK\r\n+OK\r\n")
			case 3:
				exchange(t, c, "SWAPDB 0 1\r\n", "+OK\r\n")
			}
			want := "$-1\r\n+OK\r\n$3\r\none\r\n"
			if round >= 3 {
				want = "$3\r\none\r\n+OK\r\n$-1\r\n"
			}
			exchange(t, c, "GET key\r\nSELECT 1\r\nGET key\r\n", want)
			c.Close()
			stop(t, n)
		}
	}
}
