package appliance

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// Each write adds a key, so a subscriber's DBSIZE must equal the number of events that precede the reply.
func TestDBSizeAgreesWithPrecedingEvents(t *testing.T) {
	testenv.LongOnly(t)
	const writers, keys, pipeline = 3, 2000, 20
	redis := ports.Address(t)
	startSettings(t, "redis.listen", redis)
	wantReply(t, redistest.Connect(t, "tcp", redis), "+OK", "config", "set", "notify-keyspace-events", "E$")
	subscriber := sendRequests(t, redis, "hello 3\r\nsubscribe __keyevent@0__:set\r\nping")
	lines := bufio.NewScanner(subscriber)
	for lines.Scan() && lines.Text() != "+PONG" {
	}
	var writing sync.WaitGroup
	defer writing.Wait()
	for writer := range writers {
		c := redistest.Connect(t, "tcp", redis)
		writing.Go(func() {
			for i := range keys {
				c.Call("set", fmt.Sprint(writer, ":", i), "1")
			}
		})
	}
	for events := 0; events < writers*keys; {
		io.WriteString(subscriber, strings.Repeat("dbsize\r\n", pipeline))
		for replies := 0; replies < pipeline; {
			if !lines.Scan() {
				t.Fatal("the connection has ended: ", lines.Err())
			}
			switch line := lines.Text(); {
			case line == "message":
				events++
			case line == fmt.Sprint(":", events):
				replies++
			case line[0] == ':':
				t.Fatalf("DBSIZE is %s after %d events", line[1:], events)
			}
		}
	}
}
