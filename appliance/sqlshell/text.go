package sqlshell

import (
	"encoding/hex"
	"unicode/utf8"
)

// AppendHex appends bytes as 0x….
func AppendHex(dst, value []byte) []byte { return hex.AppendEncode(append(dst, "0x"...), value) }

// AppendCSV appends a field, quoted if necessary. An empty string is quoted, to distinguish it from NULL.
func AppendCSV(dst, text []byte) []byte {
	quote := len(text) == 0 || text[0] == ' ' || text[len(text)-1] == ' '
	for _, b := range text {
		quote = quote || b == ',' || b == '"' || b == '\n' || b == '\r'
	}
	if !quote {
		return append(dst, text...)
	}
	dst = append(dst, '"')
	for _, b := range text {
		if b == '"' {
			dst = append(dst, '"')
		}
		dst = append(dst, b)
	}
	return append(dst, '"')
}

// AppendJSON appends text as a JSON string.
func AppendJSON(dst, text []byte) []byte {
	dst = append(dst, '"')
	for i := 0; i < len(text); {
		b := text[i]
		switch {
		case b == '"' || b == '\\':
			dst = append(dst, '\\', b)
		case b == '\n':
			dst = append(dst, '\\', 'n')
		case b == '\r':
			dst = append(dst, '\\', 'r')
		case b == '\t':
			dst = append(dst, '\\', 't')
		case b < ' ':
			dst = append(append(dst, `\u00`...), hexDigits[b>>4], hexDigits[b&15])
		case b < utf8.RuneSelf:
			dst = append(dst, b)
		default:
			r, n := utf8.DecodeRune(text[i:])
			dst = utf8.AppendRune(dst, r)
			i += n
			continue
		}
		i++
	}
	return append(dst, '"')
}

const hexDigits = "0123456789abcdef"
