package window

import "encoding/binary"

// appendField appends a field, prefixed with its length.
func appendField(dst, field []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(field))), field...)
}

func cutField(record []byte) (field, rest []byte) {
	size, n := uint64(record[0]), 1
	if size >= 0x80 {
		size, n = binary.Uvarint(record)
	}
	return record[n : n+int(size)], record[n+int(size):]
}
