package forward

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// call sends an inline command and returns its reply.
func (c *client) call(request string) resp.Value {
	c.t.Helper()
	c.send(lines(request))
	return c.reply()
}

func (c *client) reply() resp.Value {
	c.t.Helper()
	for b := []byte(nil); ; {
		line, err := c.in.ReadBytes('\n')
		check(c.t, err)
		b = append(b, line...)
		v, n, err := resp.ParseValue(b)
		if check(c.t, err); n > 0 {
			return v
		}
	}
}

// The last change of the former owner arrives while the new owner's slots are still closed.
func TestKeyspaceRequestWaitsForAHandover(t *testing.T) {
	for _, c := range []struct {
		isRedis           bool
		requests, replies string
	}{
		{true, lines("FLUSHALL", "SET {b} 1", "EXISTS {a} {b}"), lines("+OK", "+OK", ":1")},
		{true, lines("KEYS *"), lines("*1", "$3", "{a}")},
		{true, lines("RANDOMKEY"), lines("$3", "{a}")},
		{false, "flush_all\r\n" + set("{b}", "1") + "get {a} {b}\r\n", "OK\r\n" + stored + "VALUE {b} 0 1\r\n1\r\n" + end},
	} {
		r := newRig(t)
		refused, isOpen := make(chan struct{}, 1), new(atomic.Bool)
		refuses := func() bool {
			select {
			case refused <- struct{}{}:
			default:
			}
			return !isOpen.Load()
		}
		r.nodes[3].refuses.Store(&refuses)
		address := r.nodes[1].memcache
		if c.isRedis {
			address = r.nodes[1].proxy
		}
		client := r.connect(address)
		client.send(c.requests)
		answered := make(chan struct{})
		go func() {
			_, _ = client.in.Peek(1)
			close(answered)
		}()
		select {
		case <-refused:
		case <-answered:
			t.Fatalf("%q was answered while slots were closed", c.requests)
		}
		r.storeOf(3).expect(set("{a}", "late"), stored)
		isOpen.Store(true)
		r.elapsed.Add(retryEvery)
		r.nodes[1].cluster.Changed()
		<-answered
		client.expect("", c.replies)
	}
}

// A node that loses a slot just after it has accepted a flush leaves the slot's keys to the next owner.
func TestFlushStartsOverIfASlotMovesMeanwhile(t *testing.T) {
	r := newRig(t)
	owner, client := r.connect(r.nodes[3].localRedis), r.connect(r.nodes[1].proxy)
	owner.expect(lines("CLIENT PAUSE 100000 WRITE"), redisOK)
	r.storeOf(2).expect(set("{c}", "1"), stored)
	client.send(lines("FLUSHALL", "EXISTS {a}"))
	r.awaitBlocked(3, 1)
	next := r.connect(r.nodes[2].localRedis)
	testenv.Await(t, "the flush on the next owner", func() bool { return string(next.call("DBSIZE").Text) == "0" })
	r.storeOf(2).expect(set("{a}", "moved"), stored)
	r.move("{a}", 2)
	owner.expect(lines("CLIENT UNPAUSE"), redisOK)
	client.expect("", lines("+OK", ":0"))
}

func TestKeyspaceRequestFailsWithoutAnOwner(t *testing.T) {
	r := newRig(t)
	r.isolate(3)
	r.isThirdDown.Store(true)
	for _, request := range []string{"FLUSHALL", "KEYS *"} {
		c := r.connect(r.nodes[1].proxy)
		c.send(lines(request))
		got := make(chan string)
		go func() {
			b := make([]byte, len("-ERR"))
			_, _ = io.ReadFull(c.in, b)
			got <- string(b)
		}()
		reply := ""
		testenv.Await(t, "a reply", func() bool {
			r.elapsed.Add(handoverMS)
			select {
			case reply = <-got:
			default:
			}
			return reply != ""
		})
		if reply != "-ERR" {
			t.Errorf("%s got %q", request, reply)
		}
	}
}

func TestKeyspaceReadOmitsALostOwner(t *testing.T) {
	r := newRig(t)
	r.isolate(3)
	r.isThirdDown.Store(true)
	r.thirdLostIn.Store(r.nodes[1].router.Load())
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("SET {c} 1", "KEYS *", "RANDOMKEY"), lines("+OK", "*1", "$3", "{c}", "$3", "{c}"))
	keys := 0
	for cursor, more := "0", true; more; more = cursor != "0" {
		v := c.call("SCAN " + cursor + " COUNT 1000")
		if len(v.Values) != 2 {
			t.Fatalf("SCAN %s: %s", cursor, v.Text)
		}
		cursor, keys = string(v.Values[0].Text), keys+len(v.Values[1].Values)
	}
	if keys != 1 {
		t.Errorf("SCAN finds %d keys", keys)
	}
}

func TestScanOmitsNoKeyThatMoves(t *testing.T) {
	const keys = 50
	for name, event := range map[string]func(r *rig){
		"a slot moves to a node that was scanned": func(r *rig) {
			r.storeOf(1).expect(set("{a}", "1"), stored)
			r.move("{a}", 1)
		},
		"the cursor's node loses its slots": func(r *rig) {
			for i := range keys {
				r.storeOf(1).expect(set(fmt.Sprint("{c}", i), "1"), stored)
			}
			r.move("{c}", 1)
		},
		"a node restarts": func(r *rig) { // a key that is now behind the cursor
			r.storeOf(1).expect(set("{b}", "1"), stored)
			r.storeOf(3).expect("delete {a}\r\n", "DELETED\r\n")
			r.restarts.Add(1)
		},
	} {
		r := newRig(t)
		c := r.connect(r.nodes[1].proxy)
		c.expect(lines("SET {a} 1"), redisOK)
		for i := range keys {
			c.expect(lines(fmt.Sprintf("SET {c}%d 1", i)), redisOK)
		}
		seen := map[string]bool{}
		for cursor, more := "0", true; more; more = cursor != "0" {
			v := c.call("SCAN " + cursor + " COUNT 1")
			if len(v.Values) != 2 {
				t.Fatalf("%s: %s", name, v.Text)
			}
			cursor = string(v.Values[0].Text)
			for _, key := range v.Values[1].Values {
				seen[string(key.Text)] = true
			}
			if n, _ := resp.ParseCursor([]byte(cursor)); event != nil && route.NodeID(n>>scanNodeShift) == 2 {
				event(r)
				event = nil
			}
		}
		if len(seen) != keys+1 {
			t.Errorf("%s: SCAN finds %d of %d keys", name, len(seen), keys+1)
		}
	}
}

// awaitBlocked waits until a node has the given number of blocked clients.
func (r *rig) awaitBlocked(id route.NodeID, n int) {
	r.t.Helper()
	c := r.connect(r.nodes[id].localRedis)
	testenv.Await(r.t, "blocked clients", func() bool {
		return strings.Contains(string(c.call("INFO clients").Text), fmt.Sprintf("blocked_clients:%d\r\n", n))
	})
}
