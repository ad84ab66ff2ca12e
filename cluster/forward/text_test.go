package forward

import (
	"fmt"
	"strings"
	"testing"
)

func set(key, v string) string   { return fmt.Sprintf("set %s 0 0 %d\r\n%s\r\n", key, len(v), v) }
func value(key, v string) string { return fmt.Sprintf("VALUE %s 0 %d\r\n%s\r\n", key, len(v), v) }

const stored, end = "STORED\r\n", "END\r\n"

func TestTextKeysAreStoredOnTheirOwners(t *testing.T) {
	r := newRig(t)
	r.connect(r.nodes[1].memcache).expect(set("{b}", "1")+set("{c}", "2")+set("{a}", "3"), stored+stored+stored)
	for id, want := range map[int]string{1: value("{b}", "1"), 2: value("{c}", "2"), 3: value("{a}", "3")} {
		r.connect(r.nodes[id].localMemcache).expect("get {a} {b} {c}\r\n", want+end)
	}
}

func TestTextRepliesKeepRequestOrder(t *testing.T) {
	r := newRig(t)
	var requests, replies strings.Builder
	for i := range 2 * partsMax { // more requests than fit in one turn
		key := fmt.Sprintf("{%c}%d", "abc"[i%3], i)
		requests.WriteString(set(key, key) + "get " + key + "\r\n")
		replies.WriteString(stored + value(key, key) + end)
	}
	c := r.connect(r.nodes[1].memcache)
	c.expect(requests.String(), replies.String())
	c.expect("get {a}0\r\nbogus\r\nset {c} 0 0 1 noreply\r\n5\r\nincr {c} 2\r\nmn\r\n", value("{a}0", "{a}0")+end+"ERROR\r\n7\r\nMN\r\n")
}

func TestMultiGetKeepsKeyOrder(t *testing.T) {
	r := newRig(t)
	c, long := r.connect(r.nodes[1].memcache), strings.Repeat("x", 100<<10)
	c.expect(set("{a}", "1")+set("{b}", long)+set("{c}", long)+set("{a}2", "4"), strings.Repeat(stored, 4))
	c.expect("get {c} {a}miss {b} {a} {b}miss {c} {a}2\r\n", value("{c}", long)+value("{b}", long)+value("{a}", "1")+value("{c}", long)+value("{a}2", "4")+end)
	c.expect("gat 0 {a}2 {c}miss {a}\r\n", value("{a}2", "4")+value("{a}", "1")+end)
	c.expect("get"+strings.Repeat(" {a} {c}miss", listMax/2)+"\r\n", strings.Repeat(value("{a}", "1"), listMax/2)+end) // several requests per node
}

func TestMetaKeyInBase64IsRoutedDecoded(t *testing.T) {
	r := newRig(t)
	r.connect(r.nodes[1].memcache).expect("ms e2N9 1 b\r\nv\r\nms e2N9 1 b1 MA\r\nw\r\n", "HD\r\nHD\r\n") // only a flag's first byte counts
	r.connect(r.nodes[2].localMemcache).expect("get {c}\r\n", value("{c}", "vw")+end)
}

func TestOversizedValueIsRefusedAndSkipped(t *testing.T) {
	r := newRig(t)
	r.connect(r.nodes[1].memcache).expect(set("{c}", strings.Repeat("x", 2*itemSizeMax))+"get {c}\r\n", textLarge+end)
}

func TestFlushAllReachesEveryNode(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].memcache)
	for _, flush := range []string{"flush_all", " flush_all"} {
		c.expect(set("{a}", "1")+set("{b}", "2")+set("{c}", "3"), stored+stored+stored)
		c.expect(flush+"\r\nget {a} {b} {c}\r\n", "OK\r\n"+end)
	}
}

// If a link breaks, a write is not retried, because it may have been executed. A read is retried.
func TestTextOverBrokenLink(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].memcache)
	r.breakNextLink(2)
	c.expect(set("{c}", "1")+set("{b}", "2"), textUnknown+stored)
	c.expect("get {c}\r\n", end)

	r.connect(r.nodes[3].localMemcache).expect(set("{a}", "3"), stored)
	r.breakNextLink(3)
	c.expect("get {a}\r\n", value("{a}", "3")+end)
}

func TestTextWithUnreachableOwner(t *testing.T) {
	r := newRig(t)
	r.isolate(2)
	c := r.connect(r.nodes[1].memcache)
	c.expect(set("{b}", "1")+"get {c}\r\ndelete {c} noreply\r\nget {b}\r\n", stored+textAway+value("{b}", "1")+end)
	c.expect("get {b} {c} {b}\r\n", value("{b}", "1")+textAway)
}

// The two keys of node 3 are sent in one request, and retried one by one.
func TestMultiGetIsRetriedAfterFailover(t *testing.T) {
	r := newRig(t)
	r.connect(r.nodes[2].localMemcache).expect(set("{a}1", "1")+set("{a}2", "2"), stored+stored)
	r.failOver("{a}", 2)
	r.connect(r.nodes[1].memcache).expect("get {a}2 {b} {a}1\r\n"+set("{a}3", "3"), value("{a}2", "2")+value("{a}1", "1")+end+stored)
	r.connect(r.nodes[2].localMemcache).expect("get {a}3\r\n", value("{a}3", "3")+end)
}

func TestParseTextWaitsForTheWholeLine(t *testing.T) {
	s, in := &session{loop: &loop{cluster: &Cluster{}}}, []byte("set key 0 0 5 noreply\r\n")
	for n := range len(in) {
		if r, ok := parseText(s, in[:n]); ok {
			t.Fatalf("%q is parsed as %+v", in[:n], r)
		}
	}
	if r, ok := parseText(s, in); !ok || r.action != runAtOwner || string(r.key) != "key" || r.head != len(in) || r.n != len(in)+7 || !r.quiet {
		t.Errorf("%q is parsed as %+v, %v", in, r, ok)
	}
}

// Running a get on this node alone would turn the other nodes' keys into misses.
func TestOverlongGetIsRefused(t *testing.T) {
	r := newRig(t)
	c := r.connect(r.nodes[1].memcache)
	c.expect(lines("set {c} 0 0 1", "v", "get"+strings.Repeat(" {c}", lineMax), "mn"), lines("STORED")+textLongLine+lines("MN"))
}

// The old dialect allows spaces before a command. Its local session would answer this get with one node's items.
func TestLongIndentedGetWaitsForTheWholeLine(t *testing.T) {
	s := &session{loop: &loop{cluster: &Cluster{env: Env{OldDialect: true}}}}
	in := []byte("  get" + strings.Repeat(" {c}", 4<<10))
	if r, ok := parseText(s, in); ok {
		t.Errorf("the incomplete line is parsed with action %d", r.action)
	}
	if r, ok := parseText(s, append(in, "\r\n"...)); !ok || r.action != runAtOwners {
		t.Errorf("the whole line is parsed with action %d, %v", r.action, ok)
	}
}
