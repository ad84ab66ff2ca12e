package redis

import (
	"fmt"
	"strings"
	"testing"
)

const hourMS = 3600_000

// eachStep runs a test with a step of the system clock in either direction. The test calls `step` when it is ready.
func eachStep(t *testing.T, test func(r *rig, byMS int64, step func())) {
	for _, byMS := range []int64{5 * hourMS, -5 * hourMS} {
		t.Run(fmt.Sprint(byMS), func(t *testing.T) {
			r := newRig(t).as72()
			test(r, byMS, func() { r.server.env.StepClock(byMS) })
		})
	}
}

// wantText checks that the reply to a request contains a text.
func (c *rigClient) wantText(request, want string) {
	c.rig.t.Helper()
	if got := c.call(strings.Fields(request)...); !strings.Contains(got, want) {
		c.rig.t.Errorf("%s: got %q, want %q", request, got, want)
	}
}

func TestExpiryFollowsClockSteps(t *testing.T) {
	eachStep(t, func(r *rig, byMS int64, step func()) {
		c, nowMS := r.dial(), rigStartMS+byMS
		c.wantText("set before v ex 36000", "+OK")
		c.wantText("xadd s * f v", fmt.Sprint(rigStartMS, "-0"))
		c.wantText("xgroup create s g 0", "+OK")
		c.wantText("xreadgroup group g one streams s >", "-0")
		step()
		c.wantText("pttl before", fmt.Sprintf(":%d\r", 10*hourMS-byMS))
		c.wantText("set after v ex 600", "+OK")
		c.wantText("pexpiretime after", fmt.Sprintf(":%d\r", nowMS+600_000))
		c.wantText(fmt.Sprint("set lock v nx pxat ", nowMS+10_000), "+OK")
		c.wantText("pttl lock", ":10000\r")
		c.wantText("info server", fmt.Sprintf("server_time_usec:%d000\r", nowMS))
		c.wantText("xautoclaim s g two 0 0 justid", fmt.Sprint(rigStartMS, "-0"))
		if byMS > 0 {
			c.wantText("xadd s * f v", fmt.Sprint(nowMS, "-0"))
		} else {
			c.wantText("xadd s * f v", fmt.Sprint(rigStartMS, "-1"))
		}
	})
}

func TestAgesIgnoreClockSteps(t *testing.T) {
	eachStep(t, func(r *rig, _ int64, step func()) {
		c := r.dial()
		c.wantText("set k v", "+OK")
		r.nowMS += 7000
		step()
		c.wantText("object idletime k", ":7\r")
		c.wantText("client info", " age=7 idle=0 ")
		c.wantText("info server", "uptime_in_seconds:7\r")
	})
}

// TestTimeoutsIgnoreClockSteps starts each wait of a second before the step, and again after it.
func TestTimeoutsIgnoreClockSteps(t *testing.T) {
	for _, requests := range [][]string{{"blpop q 1"}, {"xread block 1000 streams s $"}, {"wait 1 1000"}, {"client pause 1000 write", "set k v"}} {
		eachStep(t, func(r *rig, _ int64, step func()) {
			c := r.dial()
			for _, meanwhile := range []func(){step, func() {}} {
				for _, request := range requests {
					c.reply()
					c.send(strings.Fields(request)...)
				}
				if want := r.nowMS + 1000; c.out.ResumeAtMS != want {
					r.t.Errorf("%q: the loop resumes the client at %d, want %d", requests, c.out.ResumeAtMS, want)
				}
				meanwhile()
				for _, passedMS := range []int64{999, 1} {
					r.nowMS += passedMS
					r.resume()
					if reply := c.reply(); (reply != nil) != (passedMS == 1) {
						r.t.Errorf("%q: reply %q after %d ms more", requests, reply, passedMS)
					}
				}
			}
		})
	}
}

// TestKeysComeBackIntoTheCount checks that DBSIZE agrees with GET about an expired key that has not been removed.
func TestKeysComeBackIntoTheCount(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.wantText("set k v ex 1", "+OK")
	r.nowMS += 2000
	c.wantText("dbsize", ":0")
	r.server.env.StepClock(-hourMS)
	c.wantText("dbsize", ":1")
	c.wantText("get k", "v")
}
