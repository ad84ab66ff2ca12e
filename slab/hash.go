package slab

import (
	"math/bits"

	"github.com/pandabeardb/panda/slab/slots"
)

// Slots is the number of hash slots of the keyspace.
const (
	Slots    = slots.Count
	slotBits = slots.Bits
)

// Key is a key with its hash and slot.
type Key struct {
	DB    uint16
	Slot  uint16 // CRC16 of the key, or of its {tag}, modulo Slots
	Bytes []byte
	Hash  uint64 // seeded hash of DB and Bytes
}

// The function `wide` maps a hash to 0..n-1 by its high bits.
func wide(hash, n uint64) uint64 {
	hi, _ := bits.Mul64(hash, n)
	return hi
}

func hash(seed uint64, db uint16, key []byte) uint64 { return slots.Hash(seed, db, key) }
