package redis

import (
	"testing"

	"github.com/pandabeardb/panda/slab/slots"
)

// movingCluster is a cluster whose clients speak Redis Cluster. The node owns all slots except the lost ones.
type movingCluster struct {
	Cluster
	lost map[uint16]bool
}

func (movingCluster) Member() bool  { return true }
func (movingCluster) Whole() bool   { return false }
func (movingCluster) Partial() bool { return false }

func (c movingCluster) OwnSlots() (func(uint16) bool, bool) {
	return func(slot uint16) bool { return !c.lost[slot] }, true
}

func TestShardChannelEndsWhenItsSlotMoves(t *testing.T) {
	const told = "3\r\n$12\r\nsunsubscribe\r\n$1\r\na\r\n"
	r, lost := newRig(t), map[uint16]bool{}
	r.server.env.Cluster = movingCluster{lost: lost}
	only, mixed, publisher := r.dial(), r.dial(), r.dial()
	only.pipeline("ssubscribe a")
	mixed.pipeline("hello 3; ssubscribe a; ssubscribe b; subscribe a")
	only.parked = false // its message stays queued
	publisher.call("spublish", "a", "last")
	lost[slots.Of([]byte("a"))] = true
	r.server.SlotsChanged()
	r.server.SlotsChanged()
	clear(lost) // messages were missed even if the slot returns at once
	only.parked = true
	r.resume()

	only.expectNext("last")
	only.expectNext("*" + told + ":0\r\n")
	only.send("ping")
	only.expectNext("+PONG")
	mixed.expectNext("last")
	mixed.expectNext(">" + told + ":1\r\n")
	mixed.send("pubsub", "shardchannels")
	mixed.expectNext("*1\r\n$1\r\nb\r\n")
	mixed.send("pubsub", "channels")
	mixed.expectNext("*1\r\n$1\r\na\r\n")

	lost[slots.Of([]byte("a"))] = true // after the next request was routed
	only.send("ssubscribe", "a")
	only.expectNext("$10\r\nssubscribe")
	only.expectNext(told)
}
