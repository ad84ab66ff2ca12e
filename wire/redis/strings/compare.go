package strings

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"

	"github.com/zeebo/xxh3"

	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// digestLen is the length of a string's digest: its 64-bit XXH3 in hexadecimal.
const digestLen = 16

func digestOf(v object.String) (text [digestLen]byte) {
	var sum uint64
	if b := v.Piece(0); len(b) == v.Len() {
		sum = xxh3.Hash(b)
	} else {
		h := xxh3.New()
		for at := 0; at < v.Len(); at += len(b) {
			b = v.Piece(at)
			_, _ = h.Write(b) // writing to a hash cannot fail
		}
		sum = h.Sum64()
	}
	var raw [digestLen / 2]byte
	binary.BigEndian.PutUint64(raw[:], sum)
	hex.Encode(text[:], raw[:])
	return text
}

// equals compares a string with b without copying the string.
func equals(v object.String, b []byte) bool {
	if v.Len() != len(b) {
		return false
	}
	for at := 0; at < len(b); {
		piece := v.Piece(at)
		if !bytes.HasPrefix(b[at:], piece) {
			return false
		}
		at += len(piece)
	}
	return true
}

// The function `compare` reports whether a key satisfies IFEQ, IFNE, IFDEQ or IFDNE. ok is false if an error has been
// written.
func compare(c *command.Call, key []byte, how option, with []byte) (holds, ok bool) {
	v, exists, err := c.Space.String(key)
	same := false
	switch {
	case err != nil:
		c.Fail(err)
		return false, false
	case !exists:
	case how&(optionIfEqual|optionIfOther) != 0:
		same = equals(v, with)
	case len(with) != digestLen:
		c.Error("ERR must be exactly 16 hexadecimal characters")
		return false, false
	default:
		text := digestOf(v)
		same = bytes.EqualFold(text[:], with)
	}
	return same == (how&(optionIfEqual|optionIfDigest) != 0), true
}

func digest(c *command.Call) {
	switch v, ok, err := c.Space.String(c.Args[1]); {
	case err != nil:
		c.Fail(err)
	case !ok:
		c.Null()
	default:
		text := digestOf(v)
		c.Bulk(text[:])
	}
}

// deleteIf is DELEX.
func deleteIf(c *command.Call) {
	kind, exists := c.Space.Type(c.Args[1])
	switch {
	case len(c.Args) == 2:
		deleteKey(c, true)
	case len(c.Args) != 4:
		c.WrongNumber()
	case !exists:
		c.Int(0)
	case kind != object.TypeString:
		c.Error("ERR Key should be of string type if conditions are specified")
	case optionOf(c.Args[2])&optionComparisons == 0:
		c.Error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE")
	default:
		if holds, ok := compare(c, c.Args[1], optionOf(c.Args[2]), c.Args[3]); ok {
			deleteKey(c, holds)
		}
	}
}

// deleteIfEqual is Valkey's DELIFEQ.
func deleteIfEqual(c *command.Call) {
	if holds, ok := compare(c, c.Args[1], optionIfEqual, c.Args[2]); ok {
		deleteKey(c, holds)
	}
}

func deleteKey(c *command.Call, wanted bool) {
	if !wanted || !c.Space.Remove(c.Args[1]) {
		c.Int(0)
		return
	}
	c.Notify(command.ClassGeneric, "del", c.Args[1])
	c.Int(1)
}
