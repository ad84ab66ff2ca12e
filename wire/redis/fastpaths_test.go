package redis

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// wantSameReply compares a request that takes a fast path with an equivalent one that does not.
func wantSameReply(t *testing.T, c *rigClient, fast, plain string) {
	t.Helper()
	if got, want := c.call(strings.Fields(fast)...), c.call(strings.Fields(plain)...); got != want || got[0] == '-' {
		t.Fatalf("%s: %q\n%s: %q", fast, got, plain, want)
	}
}

func TestConfigGetOfOneNameEqualsMatching(t *testing.T) {
	r := newRig(t)
	c, names := r.dial(), []string{"key-load-delay", "MaxMemory", "nothing"}
	r.server.conf.Match([]string{"*"}, func(string, string) bool { return true }, func(name, _ string) { names = append(names, name) })
	for _, name := range names {
		wantSameReply(t, c, "config get "+name, "config get nothing "+name)
	}
}

func TestSortLocksAllKeysOnlyForPatterns(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.call("rpush", "list", "3", "1", "2")
	for _, request := range []string{"sort list", "sort_ro list desc limit 1 2", "sort list alpha store target"} {
		wantSameReply(t, c, request, request+" get #")
		for options, want := range map[string]bool{"": false, " GET x*": true, " By x*": true} {
			var args [][]byte
			for word := range strings.FieldsSeq(request + options) {
				args = append(args, []byte(word))
			}
			if got := r.server.table.Find(args).NeedsAllKeys(args); got != want {
				t.Errorf("%s: NeedsAllKeys is %v", args, got)
			}
		}
	}
}

func TestCountOfSparseUnionEqualsDenseCount(t *testing.T) {
	c := newRig(t).dial()
	c.call("pfadd", "empty")
	c.call("pfdebug", "todense", "empty")
	for i := range 600 {
		c.call("pfadd", "a", fmt.Sprint(i))
		c.call("pfadd", "b", fmt.Sprint(3*i))
		wantSameReply(t, c, "pfcount a nothing b", "pfcount a empty b")
	}
}

// The point lies just inside the circle, where a filter that is too narrow would lose it.
func TestRadiusSearchAgreesWithDistance(t *testing.T) {
	c, random := newRig(t).dial(), rand.New(rand.NewPCG(testenv.Seed(t), 1))
	for range 3000 {
		span := math.Pow(10, 0.8-4*random.Float64())
		lon, lat := 360*random.Float64()-180, 120*random.Float64()-60
		otherLon, otherLat := math.Remainder(lon+span*(2*random.Float64()-1), 360), lat+span*(2*random.Float64()-1)
		c.call("geoadd", "places", fmt.Sprint(lon), fmt.Sprint(lat), "center", fmt.Sprint(otherLon), fmt.Sprint(otherLat), "other")
		meters, _ := strconv.ParseFloat(strings.Fields(c.call("geodist", "places", "center", "other"))[1], 64)
		if got := c.call("georadiusbymember", "places", "center", fmt.Sprint(meters+0.001), "m"); !strings.Contains(got, "other") {
			t.Fatalf("%v %v is %v m from %v %v, but the search gives %q", otherLon, otherLat, meters, lon, lat, got)
		}
	}
}

func TestReusedTransactionsKeepTheirArguments(t *testing.T) {
	r, random := newRig(t), rand.New(rand.NewPCG(testenv.Seed(t), 1))
	clients := []*rigClient{r.dial(), r.dial(), r.dial(), r.dial()}
	replies := make([][]string, len(clients))
	for step := range 3000 {
		i := random.IntN(len(clients))
		c, text := clients[i], strings.Repeat(fmt.Sprint(step), random.IntN(1<<random.IntN(8)))
		if replies[i] == nil {
			c.call("multi")
		}
		c.call("echo", text)
		if replies[i] = append(replies[i], fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)); random.IntN(12) > 0 {
			continue
		}
		if got, want := c.call("exec"), fmt.Sprintf("*%d\r\n%s", len(replies[i]), strings.Join(replies[i], "")); got != want {
			t.Fatalf("got %q, want %q", got, want)
		}
		replies[i] = nil
	}
	c, in := r.dial(), resp.AppendRequest(resp.AppendRequest(resp.AppendRequest(nil, "multi"), "incr", "n"), "exec")
	c.call("config", "set", "slowlog-log-slower-than", "-1")
	alloctest.Zero(t, "a short transaction", func() {
		c.session.Feed(in, &c.out)
		c.out.Advance(c.out.Len())
	})
}

func TestInfoFormatsEveryValue(t *testing.T) {
	text := newRig(t).dial().call("info", "everything")
	if strings.Contains(text, " Value>") { // what package reflect gives for a type that infoWriter does not know
		t.Error(text)
	}
	for _, line := range []string{`used_cpu_user:\d+\.\d{6}`, `used_memory_rss:[1-9]\d{5,}`, `used_memory_human:1\.00M`} {
		if !regexp.MustCompile("\n" + line + "\r").MatchString(text) {
			t.Errorf("no line matches %s", line)
		}
	}
}

// Nothing is written until the pipeline ends, so every change meets a value that is still pinned.
func TestPinnedGetEqualsCopiedGet(t *testing.T) {
	const size = 100_000
	var in []byte
	for i, change := range []string{"setbit k 9 0", "setrange k 70000 x", "append k x", "bitop not k k", "bitfield k set u8 0 1", "del k", "rename k l", "flushall", "strlen k"} {
		in = resp.AppendRequest(in, "set", "k", strings.Repeat(fmt.Sprint("value ", i, "..."), size/10))
		for _, request := range []string{"get k", "get nothing", "incr n", "get k", change, "get k"} {
			in = resp.AppendRequest(in, strings.Fields(request)...)
		}
	}
	var replies [2][]byte
	for i := range replies {
		r := newRig(t)
		r.server.generalPathOnly = i == 1
		c := r.dial()
		c.in, c.out.Cap = in, 1<<30
		c.feed()
		if _, isCopied := c.out.Plain(); isCopied != r.server.generalPathOnly {
			t.Fatalf("rig %d took the wrong code path", i)
		}
		hits, misses := r.server.reads()
		replies[i] = fmt.Append(bytes.Join(c.out.AppendVectors(nil, math.MaxInt), nil), hits, misses)
		c.out.Drop()
	}
	if !bytes.Equal(replies[0], replies[1]) {
		t.Error("the replies differ")
	}
}

func TestPinnedValuesAreLimitedAndReleased(t *testing.T) {
	c, value := newRigOf(t, 64<<20).dial(), strings.Repeat("x", pinnedValueMax)
	c.out.Cap = 1 << 30
	get := resp.AppendRequest(nil, "get", "k")
	for range 70 { // more values than fit in memory
		if got := c.call("set", "k", value); got != "+OK\r\n" {
			t.Fatal(got)
		}
		for gets, in := range map[int][]byte{1: resp.AppendRequest(bytes.Clone(get), "setbit", "k", "0", "1"), 2: bytes.Repeat(get, 5)} {
			if n, next := c.session.Feed(in, &c.out); n != gets*len(get) || next != wire.Full {
				t.Fatalf("%q: Feed = %d, %v", in, n, next)
			}
			c.out.Advance(c.out.Len())
		}
	}
}

func TestStalledReadersDoNotFillTheStore(t *testing.T) {
	r, value := newRigOf(t, 16<<20), strings.Repeat("x", pinnedValueMax)
	writer, reply := r.dial(), fmt.Sprintf("$%d\r\n%s\r\n", len(value), value)
	for range 2 { // closing the connections makes pinning possible again
		stalled := make([]wire.Out, 20)
		for i := range stalled {
			if got := writer.call("set", "k", value); got != "+OK\r\n" {
				t.Fatalf("with %d stalled readers: %s", i, got)
			}
			stalled[i].Cap, stalled[i].NowMS = 1<<30, writer.out.NowMS
			r.dial().session.Feed(resp.AppendRequest(nil, "get", "k"), &stalled[i])
		}
		for i := range stalled {
			out := &stalled[i]
			if _, isCopied := out.Plain(); isCopied != (i > 0) {
				t.Errorf("reply %d: copied = %v", i, isCopied)
			}
			if string(bytes.Join(out.AppendVectors(nil, math.MaxInt), nil)) != reply {
				t.Errorf("reply %d is wrong", i)
			}
			out.Drop()
		}
	}
}
