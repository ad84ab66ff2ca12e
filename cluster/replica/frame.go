package replica

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/cluster/route"
)

// Protocol is the index of the replication protocol in link.Server.Open. Any change to the meaning of frames needs a
// new number, so that nodes of different versions refuse each other. Protocol 3 had shorter headers, and protocol 6 had
// no rounds.
const Protocol = 7

// Frame kinds. A frame consists of its length (u32, excluding this field), its kind (u8), the epoch of the sender's
// table (u64) and a payload. A receiver with an older table waits for that epoch before it processes the frame.
const (
	frameRecords    = 'r' // the change stream: records
	frameItems      = 'i' // part of a full sync: the round, an increasing frame number, and records
	frameMissed     = 'm' // changes that the node has missed: the round, and records
	frameReset      = 'x' // carries a round; the node deletes its data for the round's slots
	frameRelease    = 'o' // an epoch, the slots whose changes have all been sent, and their sequences
	framePositions  = 'p' // a set of slots, and the sequence that the node has reached in each
	frameHintsBegin = 'k' // the slots whose changes an absent node will miss from now on; see hintbackup.go
	frameHints      = 'h' // hints for those slots
	frameChecksum   = 'S' // a time in ms, and the slots whose checksums are requested
	frameMemorySum  = 's' // the frameChecksum of 1.0.0-rc1 and earlier, whose checksums omit the items on flash
	framePurge      = 'l' // sent by a node to itself: stale slots to remove
	frameCount      = 'c' // asks how many keys the node owns in database 0; the reply is a RESP integer
	frameDeliveries = 'd' // popped elements: see deliveries.go
	frameKeptQuery  = 'e' // asks for the deliveries that the node keeps
	frameReceipts   = 'R' // asks how much output has reached the clients of tunnels; see receipts.go
	frameWatermark  = 'w' // a time in ms, its sender (u16), and the slots whose earlier changes the node has; see expiry.go
	frameQuery      = 'a' // an epoch and a round; a node that knows the epoch returns its sequence for each slot
)

const (
	frameHead = 13
	frameMax  = 1<<31 - 1 // one record may be as large as 1 GiB
)

// newFrame returns a frame with no payload and epoch 0.
func newFrame(kind byte) []byte { return []byte{4: kind, frameHead - 1: 0} }

// finishFrame fills in a frame's length and epoch.
func finishFrame(frame []byte, epoch uint64) {
	binary.LittleEndian.PutUint32(frame, uint32(len(frame)-4))
	binary.LittleEndian.PutUint64(frame[5:], epoch)
}

func frameEpoch(frame []byte) uint64 { return binary.LittleEndian.Uint64(frame[5:]) }

const setBytes = route.Slots / 8

func appendSet(b []byte, slots *slotSet) []byte {
	for _, w := range slots {
		b = binary.LittleEndian.AppendUint64(b, w)
	}
	return b
}

func parseSet(b []byte) (slots slotSet) {
	for i := range slots {
		slots[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	return slots
}
