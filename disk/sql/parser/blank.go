package parser

import "bytes"

// IsBlank reports whether the input holds only whitespace, semicolons and comments.
func IsBlank(text []byte) bool {
	for {
		text = bytes.TrimLeft(text, " \t\r\n;")
		end := []byte("\n")
		switch {
		case len(text) == 0:
			return true
		case bytes.HasPrefix(text, []byte("/*")) && !bytes.HasPrefix(text, []byte("/*!")):
			end = []byte("*/")
		case !bytes.HasPrefix(text, []byte("#")) && !startsDashComment(text):
			return false
		}
		at := bytes.Index(text, end)
		if at < 0 {
			return end[0] == '\n'
		}
		text = text[at+len(end):]
	}
}

// startsDashComment reports whether text starts with two dashes followed by a space, a control character or the end of
// the text.
func startsDashComment(text []byte) bool {
	return bytes.HasPrefix(text, []byte("--")) && (len(text) == 2 || text[2] <= ' ')
}
