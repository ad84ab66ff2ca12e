package redis

import (
	"runtime"
	"strconv"
	"testing"
)

func TestUnsubscribeDoesNotListOtherChannels(t *testing.T) {
	c := newRig(t).dial()
	for i := range 2000 {
		c.call("subscribe", strconv.Itoa(i))
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range 200 {
		c.call("unsubscribe", strconv.Itoa(i))
	}
	runtime.ReadMemStats(&after)
	if each := (after.TotalAlloc - before.TotalAlloc) / 200; each > 16<<10 {
		t.Errorf("%d bytes for each command", each)
	}
}

func TestEmptyPatternGetsPatternMessages(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.call("psubscribe", "")
	r.dial().call("publish", "", "x")
	c.expectNext("pmessage")
}

func TestResetAfterClientReply(t *testing.T) {
	for mode, want := range map[string][]string{"skip": {"+PONG"}, "off": {"+RESET", "+PONG"}} {
		c := newRig(t).dial()
		c.send("client", "reply", mode)
		c.send("reset")
		c.send("ping")
		for _, reply := range want {
			c.expectNext(reply)
		}
	}
}
