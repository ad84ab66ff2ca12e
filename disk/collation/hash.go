package collation

import (
	"bytes"
	"encoding/binary"
	"strings"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A Hash is the state of the hash function with which MySQL distributes rows over partitions.
type Hash struct{ value, step uint64 }

// NewHash returns the initial state for a row.
func NewHash() Hash { return Hash{1, 4} }

// Value returns the hash value.
func (h *Hash) Value() uint32 { return uint32(h.value) }

// Null adds a NULL to the hash.
func (h *Hash) Null() { h.value ^= h.value<<1 | 1 }

func (h *Hash) byte(b byte) {
	h.value ^= (h.value&63+h.step)*uint64(b) + h.value<<8
	h.step += 3
}

// Text adds a string to the hash. ok is false if MySQL's hash function for the collation is not implemented.
func (h *Hash) Text(id uint16, text []byte) (ok bool) {
	info, known := Lookup(id)
	if !known {
		return false
	}
	if IsNoPad(id) && !info.BinaryOrder() {
		h.value = uca900Of(id).hash(h.value^fnvOffset, text)
		return true
	}
	if id != Binary {
		text = bytes.TrimRight(text, " ")
	}
	decode := decoders[info.Charset]
	switch {
	case id == Binary, info.BinaryOrder() && (decode == nil || strings.HasPrefix(info.Charset, "utf8")):
		for _, b := range text {
			h.byte(b)
		}
	case info.CharMax == 1 && id != latin1German2 && colldata.Lookup(collations.ID(id)) != nil:
		weights := byteWeights(colldata.Lookup(collations.ID(id)), false)
		for _, b := range text {
			h.byte(weights[b])
		}
	case strings.HasPrefix(info.Charset, "utf8") && strings.HasSuffix(info.Name, "_general_ci"):
		h.general(decode, text)
	case strings.HasPrefix(info.Charset, "utf8") && strings.HasSuffix(info.Name, "_unicode_ci"):
		h.unicode(decode, text)
	default:
		return false
	}
	return true
}

// general hashes the weight of each character, the lower byte first.
func (h *Hash) general(decode decoder, text []byte) {
	weights := generalWeights()
	for len(text) > 0 {
		x, n := decode(text)
		if n == 0 {
			return
		}
		w := uint16(replacement)
		if x < 0x10000 {
			w = weights[x]
		}
		h.byte(byte(w))
		h.byte(byte(w >> 8))
		text = text[n:]
	}
}

// unicode hashes the UCA weights of each character, the higher byte first.
func (h *Hash) unicode(decode decoder, text []byte) {
	known := colldata.Lookup(utf8Unicode)
	var weights []byte
	for len(text) > 0 {
		x, n := decode(text)
		switch {
		case n == 0:
			return
		case x == noncharacter:
			weights = weights[:0]
			for _, w := range noncharacterWeights {
				weights = binary.BigEndian.AppendUint16(weights, w)
			}
		case x > noncharacter:
			weights = binary.BigEndian.AppendUint16(weights[:0], replacement)
		default:
			weights = known.WeightString(weights[:0], text[:n], 0)
		}
		for _, b := range weights {
			h.byte(b)
		}
		text = text[n:]
	}
}
