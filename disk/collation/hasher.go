package collation

import (
	"strings"
	"sync"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A Hasher hashes the strings of one collation. Strings that the collation's Compare finds equal have the same hash.
type Hasher func(text []byte) uint64

// The parameters of FNV-1a.
const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211

var (
	hashers    sync.Map // by collation number
	ucaHashers sync.Map // registered by newUCA
)

// HasherOf returns the Hasher of a collation, or nil if it has none.
func HasherOf(id uint16) Hasher {
	h, ok := hashers.Load(id)
	if !ok {
		h, _ = hashers.LoadOrStore(id, newHasher(id))
	}
	return h.(Hasher)
}

// newHasher builds a Hasher, and distinguishes the same collation families as newComparer. The hashers skip every
// space, so that padding cannot matter.
func newHasher(id uint16) Hasher {
	info, ok := Lookup(id)
	if !ok {
		return nil
	}
	known, decode := colldata.Lookup(collations.ID(id)), decoders[info.Charset]
	switch {
	case info.BinaryOrder() && decode != nil && !strings.HasPrefix(info.Charset, "utf8"):
		return nil
	case info.BinaryOrder():
		var same [256]byte
		for i := range same {
			same[i] = byte(i)
		}
		return byteHasher(same)
	case IsNoPad(id):
		u := uca900Of(id)
		return func(text []byte) uint64 { return u.hash(fnvOffset, text) }
	case id == ToLower:
		return generalHasher(decode, lowerWeights())
	case id == latin1German2, info.Charset == "big5", info.Charset == "gbk", known == nil:
		return nil
	case info.CharMax == 1 || byteWise[info.Charset]:
		return byteHasher(byteWeights(known, info.CharMax > 1))
	case strings.Contains(info.Name, "_general_ci") && decode != nil:
		return generalHasher(decode, generalWeights())
	}
	Comparer(id)
	h, _ := ucaHashers.Load(id)
	hasher, _ := h.(Hasher)
	return hasher
}

func byteHasher(weights [256]byte) Hasher {
	return func(text []byte) uint64 {
		h := uint64(fnvOffset)
		for _, c := range text {
			if w := weights[c]; w != weights[' '] {
				h = (h ^ uint64(w)) * fnvPrime
			}
		}
		return h
	}
}

func generalHasher(decode decoder, weights *[0x10000]uint16) Hasher {
	return func(text []byte) uint64 {
		h := uint64(fnvOffset)
		for len(text) > 0 {
			r, n := decode(text)
			if n == 0 {
				break
			}
			w := uint16(replacement)
			if r < 0x10000 {
				w = weights[r]
			}
			if w != weights[' '] {
				h = (h ^ uint64(w)) * fnvPrime
			}
			text = text[n:]
		}
		return h
	}
}

func (u *uca) hash(text []byte) uint64 {
	h, reader := uint64(fnvOffset), weighing{text: text}
	for w := reader.next(u); w != 0; w = reader.next(u) {
		if w != u.space {
			h = (h ^ uint64(w)) * fnvPrime
		}
	}
	return h
}
