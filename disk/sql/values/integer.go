package values

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/disk"
)

// DecodeInteger decodes a stored integer into 64 bits, extending the sign unless the integer is unsigned.
func DecodeInteger(form disk.Form, value []byte, unsigned bool) uint64 {
	switch {
	case form == disk.FormRow && len(value) == 4:
		n := binary.LittleEndian.Uint32(value)
		if unsigned {
			return uint64(n)
		}
		return uint64(int64(int32(n)))
	case form == disk.FormRow && len(value) == 8:
		return binary.LittleEndian.Uint64(value)
	case form == disk.FormIndex && len(value) == 4:
		n := binary.BigEndian.Uint32(value)
		if unsigned {
			return uint64(n)
		}
		return uint64(int64(int32(n ^ 1<<31)))
	case form == disk.FormIndex && len(value) == 8:
		n := binary.BigEndian.Uint64(value)
		if unsigned {
			return n
		}
		return n ^ 1<<63
	case unsigned:
		return form.Uint(value)
	}
	return uint64(form.Int(value))
}
