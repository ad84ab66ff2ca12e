package command

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
)

// Deliveries keeps popped elements from being lost between the owner of a cluster's keys and a client; see cluster/replica.
type Deliveries interface {
	// Deliver records an element. client identifies the connection in the cluster, and source is a Source. The element
	// lies within the first endBytes of the session's output. afterPause: the connection had been quiet before the
	// request. It returns 0 if the element cannot be tracked.
	Deliver(client, endBytes uint64, db uint16, source uint8, blocking, afterPause bool, key, element []byte) (id uint64)
	// Replied says that the replies with the elements will be written when the barrier has been passed, and that the
	// session's output has no more than endBytes up to them.
	Replied(ids []uint64, barrier, endBytes uint64)
	// Settle says that the client has taken charge of the elements, if their replies have reached it or still do. It
	// returns how many of the first ids need no further call.
	Settle(ids []uint64) (n int)
	// IsOpen reports whether the element is neither settled nor on its way back.
	IsOpen(id uint64) bool
	// Return has elements put back whose replies will never be written.
	Return(ids []uint64)
}

// A Source is the place from which an element was popped. The nodes of a cluster exchange these values.
type Source uint8

const (
	FromHead      Source = iota + 1 // of a list
	FromTail                        // of a list
	FromSet                         //
	FromSortedSet                   // the element is the score's 8 bytes, and the member

	// packed is added to a Source whose element stands for several, each after its length as a uvarint.
	packed Source = 0x80
)

// packBytes of collected elements make one delivery.
const packBytes = 64 << 10

// Delivers reports whether pops must be passed to Deliver. Those of a script or transaction with other changes are
// not: to put one back would undo a part of it.
func (c *Call) Delivers() bool { return c.Tracked && (c.MayWait || c.OnlyPops) }

// Deliver reports an element that the command has removed and written to its reply, if Delivers says so.
func (c *Call) Deliver(from Source, key, element []byte) {
	type deliverer interface {
		Deliver(c *Call, from Source, key, element []byte)
	}
	if c.Delivers() {
		c.Session.(deliverer).Deliver(c, from, key, element)
	}
}

// Collect is Deliver for one of many elements of a key, if Delivers has said so. DeliverCollected must follow.
func (c *Call) Collect(from Source, key, element []byte) {
	if c.collected = append(binary.AppendUvarint(c.collected, uint64(len(element))), element...); len(c.collected) >= packBytes {
		c.DeliverCollected(from, key)
	}
}

// CollectScored is Collect for a member of a sorted set.
func (c *Call) CollectScored(key, member []byte, score float64) {
	c.Collect(FromSortedSet, key, append(binary.LittleEndian.AppendUint64(make([]byte, 0, 64), math.Float64bits(score)), member...))
}

// DeliverCollected delivers what Collect has left.
func (c *Call) DeliverCollected(from Source, key []byte) {
	if c.collected != nil {
		c.Deliver(from|packed, key, c.collected)
		c.collected = nil
	}
}

// Unpack returns the elements of a delivery that stands for several, and their source. Otherwise it returns none.
func (s Source) Unpack(element []byte) (Source, [][]byte) {
	if s&packed == 0 {
		return s, nil
	}
	return s &^ packed, unpack(element)
}

func unpack(pack []byte) (elements [][]byte) {
	for {
		size, n := binary.Uvarint(pack)
		if n <= 0 || size > uint64(len(pack)-n) {
			return elements
		}
		elements, pack = append(elements, pack[n:][:size]), pack[n+int(size):]
	}
}

// PutBack returns the request that puts back deliveries, which are given the last one first. A member that has been added
// again keeps its new score.
func (s Source) PutBack(key []byte, elements [][]byte) (args [][]byte) {
	if s&packed != 0 {
		var all [][]byte
		for _, pack := range elements {
			list := unpack(pack)
			slices.Reverse(list)
			all = append(all, list...)
		}
		s, elements = s&^packed, all
	}
	switch s {
	case FromHead:
		return append([][]byte{[]byte("LPUSH"), key}, elements...)
	case FromTail:
		return append([][]byte{[]byte("RPUSH"), key}, elements...)
	case FromSet:
		return append([][]byte{[]byte("SADD"), key}, elements...)
	}
	args = [][]byte{[]byte("ZADD"), key, []byte("NX")}
	for _, e := range elements {
		if len(e) >= 8 {
			score := math.Float64frombits(binary.LittleEndian.Uint64(e))
			args = append(args, strconv.AppendFloat(nil, score, 'g', -1, 64), e[8:])
		}
	}
	return args
}
