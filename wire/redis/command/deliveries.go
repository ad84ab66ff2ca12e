package command

import (
	"encoding/binary"
	"math"
	"strconv"
)

// Deliveries keeps popped elements from being lost between the owner of a cluster's keys and a client; see cluster/replica.
type Deliveries interface {
	// Deliver records an element. tunnel identifies the connection of a client of another node, or is 0. source is a
	// Source. It returns 0 if the element cannot be tracked.
	Deliver(tunnel uint64, db uint16, source uint8, blocking bool, key, element []byte) (id uint64)
	// Replied says that the replies with the elements will be written to the connection fd when the barrier has been
	// passed. They end within the first endBytes of the session's output.
	Replied(ids []uint64, fd int, barrier, endBytes uint64)
	// Settle says that the client has taken charge of the elements, if their replies have reached it on the connection fd.
	// It returns how many of the first ids need no further call.
	Settle(ids []uint64, fd int) (n int)
	// IsOpen reports whether the element is neither settled nor on its way back.
	IsOpen(id uint64) bool
	// Closed says that the connection of the elements is being closed. reset: the peer has reset it, and not ended its input before.
	Closed(ids []uint64, reset bool)
}

// A Source is the place from which an element was popped. The nodes of a cluster exchange these values.
type Source uint8

const (
	FromHead      Source = iota + 1 // of a list
	FromTail                        // of a list
	FromSet                         //
	FromSortedSet                   // the element is the score's 8 bytes, and the member
)

// Delivers reports whether pops must be passed to Deliver. Those of a transaction or script are not: to put one back
// would undo a part of it.
func (c *Call) Delivers() bool { return c.Tracked && c.MayWait }

// Deliver reports an element that the command is removing for the client, if Delivers says so.
func (c *Call) Deliver(from Source, key, element []byte) {
	if c.Delivers() {
		c.deliver(from, key, element)
	}
}

func (c *Call) deliver(from Source, key, element []byte) {
	type deliverer interface {
		Deliver(from Source, blocking bool, key, element []byte)
	}
	c.Session.(deliverer).Deliver(from, c.Row.Flags&Blocking != 0, key, element)
}

// DeliverScored is Deliver for a member of a sorted set.
func (c *Call) DeliverScored(key, member []byte, score float64) {
	if c.Delivers() {
		c.deliver(FromSortedSet, key, append(binary.LittleEndian.AppendUint64(nil, math.Float64bits(score)), member...))
	}
}

// PutBack returns the request that puts elements back, in the given order. A member that has been added again keeps its new score.
func (s Source) PutBack(key []byte, elements [][]byte) (args [][]byte) {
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
