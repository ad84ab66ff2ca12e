package redis

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// A group's lag is the number of entries that it has not read yet. Only XDEL may make it unknown.
func TestLagCountsUnreadEntries(t *testing.T) {
	c := newRig(t).as72().dial()
	for seed := range uint64(300) {
		g, deletes := rand.New(rand.NewPCG(seed, 0)), seed%2 == 0
		history := []string{"del s", "xgroup create s g 0 mkstream"}
		for id := 1; id < 30; id++ {
			add := fmt.Sprint("xadd s ", id, " f v")
			steps := []string{add, add, fmt.Sprint("xtrim s maxlen ", g.IntN(5)), fmt.Sprint("xreadgroup group g c count ", 1+g.IntN(2), " streams s >")}
			if deletes {
				steps = append(steps, fmt.Sprint("xdel s ", max(0, id-g.IntN(8))))
			}
			history = append(history, steps[g.IntN(len(steps))])
		}
		for i, request := range history {
			if c.call(strings.Fields(request)...); i == 0 {
				continue
			}
			groups, _, _ := resp.ParseValue([]byte(c.call("xinfo", "groups", "s")))
			last, lag := groups.Values[0].Values[7], c.call("xinfo", "groups", "s")
			unread, _, _ := resp.ParseValue([]byte(c.call("xrange", "s", "("+string(last.Text), "+")))
			if !strings.HasSuffix(lag, fmt.Sprintf("lag\r\n:%d\r\n", len(unread.Values))) && !(deletes && strings.HasSuffix(lag, "lag\r\n$-1\r\n")) {
				t.Fatalf("after %q, %d entries are unread: %q", history[:i+1], len(unread.Values), lag)
			}
		}
	}
}
