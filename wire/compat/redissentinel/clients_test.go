package redissentinel

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

// counters are the clients, each with its language.
var counters = [][2]string{
	{"python", "redis-py"}, {"python", "redis-py-resp3"}, {"node", "ioredis"}, {"node", "node-redis"}, {"ruby", "redis-rb"}, {"go", "go-redis"},
	{"java", "jedis"}, {"java", "lettuce"}, {"java", "redisson"},
}

// Each client must find the current master three times: at the start, after the master is killed, and after the master
// goes silent.
func TestClientsFollowTheMaster(t *testing.T) {
	for _, passwords := range []bool{false, true} {
		t.Run(fmt.Sprint("passwords=", passwords), func(t *testing.T) {
			c := startCluster(t, passwords)
			for _, counter := range counters {
				c.startApp(counter[:]...)
			}
			awaitCounts := func(owner *mysqlcluster.Node) {
				t.Helper()
				client := c.connect(owner)
				for _, counter := range counters {
					read := func() int {
						n, _ := strconv.Atoi(string(client.Value("get", counter[1]).Text))
						return n
					}
					before := read()
					testenv.Await(t, counter[1], func() bool { return read() > before+1 })
				}
			}
			first := c.Nodes[0]
			awaitCounts(first)
			first.Kill()
			awaitCounts(c.awaitFailover(first))
			first.Start()
			second := c.awaitWhole()
			awaitCounts(second)
			second.Pause()
			third := c.awaitFailover(second)
			second.Resume()
			awaitCounts(third)
		})
	}
}
