package appliance

import (
	"sync"
	"time"

	"github.com/pandabeardb/panda/netio"
)

// stepMinMS is the smallest difference from the system clock that the keyspace follows. NTP's gradual corrections also
// apply to the monotonic clock, so the two differ only after a step, or after the machine was suspended.
const stepMinMS = 20

// clocks holds the sources of a node's time. Package worker explains their uses.
type clocks struct {
	loop      netio.Clock
	system    func() time.Time
	following sync.Mutex // held while followSystemClock runs
}

// followSystemClock moves the keyspace's clock to the system's, which logs, dumps, backups and other nodes use. Every
// loop calls it, since a script may occupy any one of them.
func (n *Node) followSystemClock() {
	c := &n.clocks
	if !c.following.TryLock() {
		return
	}
	defer c.following.Unlock()
	loopMS := c.loop.NowMS()
	stepMS := c.system().UnixMilli() - n.loops.UnixMS(loopMS)
	if max(stepMS, -stepMS) < stepMinMS || c.loop.NowMS()-loopMS > 1 { // a pause between the readings is not a step
		return
	}
	n.loops.StepClock(stepMS)
	n.log.Warn("the system clock has jumped; the expiry of keys follows it", "by", (time.Duration(stepMS) * time.Millisecond).String())
}
