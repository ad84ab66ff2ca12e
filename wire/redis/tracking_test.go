package redis

import (
	"fmt"
	"testing"
)

func TestInvalidationIsNotLost(t *testing.T) {
	for _, options := range []string{
		"optout; client caching no; blpop q 1; exists k",
		"optout; client caching no; get; exists k",
		"bcast prefix a; client tracking on bcast",
		"; xread block 1000 streams k 0",
	} {
		t.Run(options, func(t *testing.T) {
			r := newRig(t).as72()
			reader, writer := r.dial(), r.dial()
			reader.pipeline("hello 3; client tracking on " + options)
			r.tick(2000)
			reader.pipeline("ping")
			writer.pipeline("xadd k * f v")
			reader.expectNext("invalidate")
		})
	}
}

func TestBroadcastNamesEachKeyOnce(t *testing.T) {
	r := newRig(t)
	reader, writer := r.dial(), r.dial()
	reader.pipeline("hello 3; client tracking on bcast")
	writer.pipeline("mset b 1 a 1 b 2")
	reader.expectNext("*2\r\n$1\r\na\r\n$1\r\nb\r\n")
}

func TestServedReadIsTrackedAgain(t *testing.T) {
	for options, isTracked := range map[string]bool{"": true, "optin; client caching yes": true, "optout; client caching no": false} {
		r := newRig(t).as72()
		reader, writer := r.dial(), r.dial()
		reader.pipeline("hello 3; client tracking on " + options + "; xread block 0 streams s 5-0")
		writer.pipeline("xadd s 2-1 f v; xadd s 6-1 f v")
		reader.pipeline("ping")
		writer.pipeline("xadd s 7-1 f v")
		if reader.send("ping"); (reader.reply()[0] == '>') != isTracked {
			t.Errorf("with %q, the invalidation should arrive: %v", options, isTracked)
		}
	}
}

// The sweep alone needs about ten ticks for these keys. The TTLs are set before any client asks for messages.
func TestExpiryArrivesAtTheNextTick(t *testing.T) {
	for _, request := range []string{"client tracking on bcast", "config set notify-keyspace-events Ex; subscribe __keyevent@0__:expired"} {
		r := newRig(t)
		for i := range 30_000 {
			r.putDirectly(fmt.Append(nil, i))
		}
		c := r.dial()
		for i := range 10 {
			c.pipeline(fmt.Sprintf("set timer%d v px %d", i, 100*(i+1)))
		}
		c.pipeline("hello 3; " + request)
		for i := range 10 {
			r.tick(100)
			c.expectNext(fmt.Sprint("timer", i))
		}
	}
}

func TestSwapInvalidatesAllKeys(t *testing.T) {
	for _, swap := range []string{"swapdb 0 1", "multi; swapdb 1 0; exec"} {
		r := newRig(t)
		reader, writer := r.dial(), r.dial()
		reader.pipeline("set k v; hello 3; client tracking on; get k")
		writer.pipeline(swap)
		reader.expectNext("invalidate\r\n_\r\n")
	}
}
