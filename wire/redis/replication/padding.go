package replication

import (
	"bytes"

	"github.com/pandabeardb/panda/slab/effects/record"
)

// Sentinel promotes the replica with the highest offset, and a replica computes its offset by counting bytes. The
// streams differ in length, for example by the keys that follow a dump. A feed that has sent all changes therefore
// fills its stream with PINGs up to the longest stream's offset, before it asks for an acknowledgement.

const (
	// pingBytes is the most that a PING adds to the length of its message.
	pingBytes = len("*2\r\n$4\r\nPING\r\n$262144\r\n\r\n")
	// paddingMax is the largest difference that is filled. A promotion can raise the server's offset by any amount.
	paddingMax = 256 << 20
)

// lead returns by how many bytes the longest stream is ahead of c's, and the last group that any stream contains.
func (x *Replicas) lead(c *Replica) (ahead int64, group record.Group) {
	ahead = x.Offset() - c.sent.Load()
	for _, other := range x.All() {
		group = max(group, record.Group(other.group.Load()))
	}
	return ahead, group
}

// pad writes a part of the padding, and reports whether more must follow. `written` is the output that the replica's
// offset does not include yet. The feed has sent all groups up to `given`.
func (f *Feed) pad(written int, given record.Group) (more bool) {
	if f.lead == nil {
		return false
	}
	ahead, group := f.lead()
	missing := ahead - int64(written+pingBytes)
	switch {
	case missing < 0 || missing > paddingMax:
		return false
	case max(given, f.group) < group: // the offset would pass changes that this replica lacks
		return true
	}
	f.write("PING", bytes.Repeat([]byte{' '}, int(min(missing, appendBytesMax))))
	return missing > appendBytesMax
}
