package command

import (
	"encoding/binary"
	"slices"
	"testing"
)

// FuzzPutBack unpacks any delivery from another node or from the log. The elements must read back, and the request that
// puts them back must name the key.
func FuzzPutBack(f *testing.F) {
	for _, from := range []Source{FromHead, FromTail | packed, FromSet | packed, FromSortedSet, FromSortedSet | packed} {
		f.Add(uint8(from), []byte("\x01a\x00\x09\x00\x00\x00\x00\x00\x00\xf0\x3fm\x7f"))
	}
	f.Fuzz(func(t *testing.T, from uint8, element []byte) {
		_, elements := Source(from).Unpack(element)
		var pack []byte
		for _, e := range elements {
			pack = append(binary.AppendUvarint(pack, uint64(len(e))), e...)
		}
		if len(pack) > len(element) || !slices.EqualFunc(unpack(pack), elements, slices.Equal) {
			t.Fatalf("%q is read as %q", element, elements)
		}
		if args := Source(from).PutBack([]byte("key"), [][]byte{element}); string(args[1]) != "key" || len(args) > 3+2*max(len(elements), 1) {
			t.Fatalf("%q is put back with %q", element, args)
		}
	})
}
