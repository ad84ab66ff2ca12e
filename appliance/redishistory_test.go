package appliance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/pandabeardb/panda/wire/redis/redistest"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// The type `several` is a multi-key request on some of the test's four keys. Each key holds a number; a missing key
// counts as 0.
type several struct {
	verb     string
	from, to int
	value    int
}

type four [4]int

// ask sends the request through a client, and returns the reply as one string.
func (r several) ask(c *redistest.Client) string {
	from, to, value := fmt.Sprint("k", r.from), fmt.Sprint("k", r.to), fmt.Sprint(r.value)
	switch r.verb {
	case "set":
		return flat(c.Value("mset", from, value, to, value))
	case "all":
		return flat(c.Value("mget", "k0", "k1", "k2", "k3"))
	case "rename":
		return flat(c.Value("rename", from, to))
	case "delete":
		return flat(c.Value("del", from, to))
	case "exec":
		replies := c.Pipeline([]string{"multi"}, []string{"incrby", from, value}, []string{"copy", from, to, "replace"}, []string{"exec"})
		v, _, _ := resp.ParseValue(replies[3])
		return flat(v)
	}
	return flat(c.Value("eval", "redis.call('incrby', KEYS[1], ARGV[2]) redis.call('del', ARGV[1]) return redis.call('mget', 'k0', 'k1', 'k2', 'k3')", "1", from, to, value))
}

func flat(v resp.Value) string {
	switch {
	case v.Null:
		return "0"
	case v.Kind == '-':
		return "error"
	case v.Kind != '*':
		return string(v.Text)
	}
	var parts []string
	for _, part := range v.Values {
		parts = append(parts, flat(part))
	}
	return strings.Join(parts, " ")
}

// step models a server that runs one request at a time.
func (r several) step(k four) (reply string, next four) {
	switch r.verb {
	case "set":
		k[r.from], k[r.to] = r.value, r.value
		return "OK", k
	case "rename":
		if k[r.from] == 0 {
			return "error", k
		}
		value := k[r.from]
		k[r.from] = 0
		k[r.to] = value
		return "OK", k
	case "delete":
		n := 0
		for _, i := range []int{r.from, r.to} {
			if k[i] != 0 {
				n++
			}
			k[i] = 0
		}
		return fmt.Sprint(n), k
	case "exec":
		k[r.from] += r.value
		k[r.to] = k[r.from]
		return fmt.Sprint(k[r.from], " 1"), k
	case "script":
		k[r.from] += r.value
		k[r.to] = 0
	}
	return strings.Trim(fmt.Sprint(k), "[]"), k
}

var fourKeys = porcupine.Model{
	Init: func() any { return four{} },
	Step: func(state, input, output any) (bool, any) {
		reply, next := input.(several).step(state.(four))
		return reply == output.(string), next
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v: %v", input, output) },
}

// TestRedisIsLinearizable checks that multi-key requests, transactions and scripts of eight clients on several loops
// are linearizable.
func TestRedisIsLinearizable(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	n, err := redisNode(t, dir, "--io-threads", "4", "--save", "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	var mu sync.Mutex
	var history []porcupine.Operation
	var clients sync.WaitGroup
	began := time.Now()
	for id := range 8 {
		c, rng := redistest.Connect(t, "unix", filepath.Join(dir, "s")), rand.New(rand.NewPCG(uint64(id), 1))
		clients.Go(func() {
			for range 500 {
				r := several{[]string{"set", "all", "all", "rename", "delete", "exec", "script"}[rng.IntN(7)], rng.IntN(4), 0, 1 + rng.IntN(9)}
				r.to = (r.from + 1 + rng.IntN(3)) % 4
				call := time.Since(began)
				reply := r.ask(c)
				mu.Lock()
				history = append(history, porcupine.Operation{ClientId: id, Input: r, Output: reply, Call: int64(call), Return: int64(time.Since(began))})
				mu.Unlock()
			}
		})
	}
	clients.Wait()
	if result := porcupine.CheckOperationsTimeout(fourKeys, history, 30*time.Second); result != porcupine.Ok {
		t.Errorf("%d requests are %s", len(history), result)
	}
}
