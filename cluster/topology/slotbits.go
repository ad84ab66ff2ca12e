package topology

import (
	"encoding/base64"

	"github.com/pandabeardb/panda/cluster/route"
)

// slotBits is a set of slots. A Member stores it in base64.
type slotBits [route.Slots / 8]byte

// parseSlotBits is the inverse of String. It returns the empty set for "".
func parseSlotBits(text string) (set slotBits) {
	b, _ := base64.StdEncoding.DecodeString(text)
	copy(set[:], b)
	return set
}

func (s *slotBits) String() string       { return base64.StdEncoding.EncodeToString(s[:]) }
func (s *slotBits) add(slot uint16)      { s[slot/8] |= 1 << (slot % 8) }
func (s *slotBits) has(slot uint16) bool { return s[slot/8]>>(slot%8)&1 != 0 }
