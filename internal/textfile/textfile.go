package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"unicode/utf16"
	"unicode/utf8"
)

var (
	markUTF8     = []byte{0xef, 0xbb, 0xbf}
	markLittle   = []byte{0xff, 0xfe}
	markBig      = []byte{0xfe, 0xff}
	markUTF32    = []byte{0xff, 0xfe, 0, 0}
	markUTF32Big = []byte{0, 0, 0xfe, 0xff}
)

// Errors of Decode.
var (
	ErrUTF32 = errors.New("the file is in UTF-32; save it as UTF-8")
	ErrUTF16 = errors.New("the file is not valid UTF-16; save it as UTF-8")
)

// Decode returns a file's text in UTF-8 with \n line endings. It does not change `data`, but the result may point into
// that slice.
func Decode(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, markUTF8):
		data = data[len(markUTF8):]
	case bytes.HasPrefix(data, markUTF32), bytes.HasPrefix(data, markUTF32Big):
		return nil, ErrUTF32
	default:
		order, text := wide(data)
		if order == nil {
			break
		}
		var err error
		if data, err = narrow(text, order); err != nil {
			return nil, err
		}
	}
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n"))
	if bytes.IndexByte(data, '\n') < 0 {
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	return data, nil
}

// The function `wide` detects UTF-16, and returns its byte order (nil for other encodings) and the text after the mark.
// Without a mark, the first two characters must be ASCII. Their high bytes are then zero, which never occurs in UTF-8
// text.
func wide(data []byte) (order binary.ByteOrder, text []byte) {
	switch {
	case bytes.HasPrefix(data, markLittle):
		return binary.LittleEndian, data[len(markLittle):]
	case bytes.HasPrefix(data, markBig):
		return binary.BigEndian, data[len(markBig):]
	case len(data) < 4:
		return nil, data
	case data[0] != 0 && data[1] == 0 && data[2] != 0 && data[3] == 0:
		return binary.LittleEndian, data
	case data[0] == 0 && data[1] != 0 && data[2] == 0 && data[3] != 0:
		return binary.BigEndian, data
	}
	return nil, data
}

// The function `narrow` turns UTF-16 into UTF-8.
func narrow(text []byte, order binary.ByteOrder) ([]byte, error) {
	if len(text)%2 != 0 {
		return nil, ErrUTF16
	}
	units := make([]uint16, len(text)/2)
	for i := range units {
		units[i] = order.Uint16(text[2*i:])
	}
	out := make([]byte, 0, len(units))
	for _, r := range utf16.Decode(units) {
		if r == utf8.RuneError {
			return nil, ErrUTF16
		}
		out = utf8.AppendRune(out, r)
	}
	return out, nil
}
