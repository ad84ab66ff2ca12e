package command

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
)

// Deliveries keeps popped elements from being lost on their way from the cluster node that owns the key to the client; see
// cluster/replica.
type Deliveries interface {
	// Deliver records a popped element. `client` identifies the connection in the cluster, and `source` is a Source
	// value. The element is within the first endBytes bytes of the session's output. afterPause means that the
	// connection was idle before the request. Deliver returns 0 if the element cannot be tracked.
	Deliver(client, endBytes uint64, db uint16, source uint8, blocking, afterPause bool, key, element []byte) (id uint64)
	// Replied records that the replies containing the elements will be written once the barrier has been passed. The
	// replies end within the first endBytes bytes of the session's output.
	Replied(ids []uint64, barrier, endBytes uint64)
	// Settle records that the client is now responsible for the elements, provided that their replies have reached the client
	// or will reach it. Settle returns a count n: the IDs in ids[:n] need not be passed to Settle again.
	Settle(ids []uint64) (n int)
	// IsOpen reports whether the element is neither settled nor being put back.
	IsOpen(id uint64) bool
	// Return puts back elements whose replies will never be written.
	Return(ids []uint64)
}

// A Source is the place from which an element was popped. The nodes of a cluster exchange these values.
type Source uint8

const (
	FromHead      Source = iota + 1 // the head of a list
	FromTail                        // the tail of a list
	FromSet                         // a set
	FromSortedSet                   // a sorted set; the element is the score's 8 bytes followed by the member

	// packed is a flag in a Source. It marks a delivery that packs several elements, each preceded by its length as a
	// uvarint.
	packed Source = 0x80
)

// packBytes is the size at which collected elements are sent as one delivery.
const packBytes = 64 << 10

// Delivers reports whether pops must be passed to Deliver. It is false in a script or transaction that has made other
// changes, because putting an element back would undo only a part of that script or transaction.
func (c *Call) Delivers() bool { return c.Tracked && (c.MayWait || c.OnlyPops) }

// Deliver reports an element that the command has removed and written to its reply. It does nothing unless Delivers is
// true.
func (c *Call) Deliver(from Source, key, element []byte) {
	type deliverer interface {
		Deliver(c *Call, from Source, key, element []byte)
	}
	if c.Delivers() {
		c.Session.(deliverer).Deliver(c, from, key, element)
	}
}

// Collect is Deliver for one of many elements of a key. Call it only if Delivers is true, and call DeliverCollected
// afterwards.
func (c *Call) Collect(from Source, key, element []byte) {
	if c.collected = append(binary.AppendUvarint(c.collected, uint64(len(element))), element...); len(c.collected) >= packBytes {
		c.DeliverCollected(from, key)
	}
}

// CollectScored is Collect for a member of a sorted set.
func (c *Call) CollectScored(key, member []byte, score float64) {
	c.Collect(FromSortedSet, key, append(binary.LittleEndian.AppendUint64(make([]byte, 0, 64), math.Float64bits(score)), member...))
}

// DeliverCollected delivers the elements that Collect has buffered.
func (c *Call) DeliverCollected(from Source, key []byte) {
	if c.collected != nil {
		c.Deliver(from|packed, key, c.collected)
		c.collected = nil
	}
}

// Unpack returns the source and the elements of a packed delivery. For any other delivery, it returns no elements.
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

// PutBack returns a request that puts the elements back. The caller passes them in reverse order of delivery. A member
// that has been added again in the meantime keeps its new score.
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
