package rdb

import "encoding/binary"

// AppendFunctions appends a FUNCTION DUMP payload: the libraries, encoded as in a file, and the footer.
func (e *Encoder) AppendFunctions(dst []byte, texts [][]byte) []byte {
	start := len(dst)
	for _, text := range texts {
		dst = e.appendString(append(dst, codeFunction), text)
	}
	return appendFooter(dst, start)
}

// ReadFunctions returns the libraries in a FUNCTION DUMP payload.
func ReadFunctions(payload []byte) (texts [][]byte, err error) {
	end := len(payload) - footer
	if end < 0 || !known(int(binary.LittleEndian.Uint16(payload[end:]))) || binary.LittleEndian.Uint64(payload[end+2:]) != sum(0, payload[:end+2]) {
		return nil, ErrSum
	}
	in := input{buf: payload[:end]}
	for in.ok() && in.at < end {
		if in.byte() != codeFunction {
			return nil, ErrDamaged
		}
		texts = append(texts, in.string(nil))
	}
	return texts, in.err
}
