package forward

import (
	"fmt"
	"testing"
)

func TestScriptReachesTheNodeThatRunsIt(t *testing.T) {
	const sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	const evalsha = "EVALSHA " + sha + " 1 {a}"
	transaction, executed := lines("MULTI", evalsha, "EXEC"), lines("+OK", "+QUEUED", "*1", ":1")
	movesFirst := func(r *rig, _ *client) {
		refuses := func() bool { r.move("{a}", 2); return true }
		r.nodes[3].refuses.Store(&refuses)
	}
	for _, c := range []struct {
		name              string
		before            func(*rig, *client)
		requests, replies string
	}{
		{"retried", movesFirst, lines(evalsha), lines(":1")},
		{"retried transaction", movesFirst, transaction, executed},
		{"broken link", func(r *rig, _ *client) { r.breakNextLink(3) }, lines("EVALSHA_RO " + sha + " 1 {a}"), lines(":1")},
		{"watched", func(_ *rig, c *client) { c.expect(lines("WATCH {a}"), redisOK) }, transaction, executed},
		{"moved before EXEC", func(r *rig, c *client) {
			c.expect(lines("MULTI", evalsha), lines("+OK", "+QUEUED"))
			r.move("{a}", 2)
		}, lines("EXEC"), lines("*1", ":1")},
		{"queued before any key", func(*rig, *client) {}, lines("MULTI", "EVALSHA "+sha+" 0", "EXISTS {a}", "EXEC"), lines("+OK", "+QUEUED", "+QUEUED", "*2", ":1", ":0")},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t)
			client := r.connect(r.nodes[1].proxy)
			client.expect(lines(`EVAL "return 1" 0`), lines(":1"))
			c.before(r, client)
			client.expect(c.requests, c.replies)
		})
	}
}

// The flush on the owner has the same effect as a SCRIPT LOAD that is still in flight on the other link.
func TestScriptOnOneLinkDoesNotCountForAnother(t *testing.T) {
	const evalsha = "EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 {a}"
	r := newRig(t)
	c, owner := r.connect(r.nodes[1].proxy), r.connect(r.nodes[3].localRedis)
	c.expect(lines(`EVAL "return 1" 0`), lines(":1"))
	watched := func() {
		c.expect(lines("WATCH {a}", "MULTI", evalsha, "EXEC"), lines("+OK", "+OK", "+QUEUED", "*1", ":1"))
	}
	watched()
	owner.expect(lines("SCRIPT FLUSH"), redisOK)
	c.expect(lines(evalsha), lines(":1"))
	owner.expect(lines("SCRIPT FLUSH"), redisOK)
	watched()
}

func TestScriptLoadedInATransactionReachesOtherNodes(t *testing.T) {
	const sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	r := newRig(t)
	c := r.connect(r.nodes[1].proxy)
	c.expect(lines("MULTI", `SCRIPT LOAD "return 1"`, "EXISTS {c}", "EXEC"), lines("+OK", "+QUEUED", "+QUEUED", "*2", "$40", sha, ":0"))
	c.expect(lines("EVALSHA "+sha+" 1 {a}", "EVALSHA "+sha+" 1 {b}"), lines(":1", ":1"))
}

func TestSentScriptsAreBounded(t *testing.T) {
	var sent sentScripts
	for n := range 2 * sentScriptsMax {
		var script sentScript
		copy(script.sha[:], fmt.Sprint(n))
		if !sent.add(script, 1, 0) || len(sent.set) > sentScriptsMax {
			t.Fatalf("script %d counts as sent, or the set is too large: %d", n, len(sent.set))
		}
	}
}
