package fingerprint

import "hash/maphash"

// beginsSpecial marks the bytes that can begin a literal, a comment or a quoted name.
var beginsSpecial = func() (special [256]bool) {
	for _, c := range []byte("0123456789'\"`#/-") {
		special[c] = true
	}
	return special
}()

// skeleton hashes the text between a statement's literals and comments. Statements with the same skeleton have the same
// fingerprint. Computing the skeleton is three times as fast as computing the ID.
func (s *Statement) skeleton() uint64 {
	const prime = 0x9e3779b97f4a7c15
	text, from := s.Text, 0
	h := maphash.String(seed, s.Schema)
	for i := 0; i < len(text); {
		c := text[i]
		if !beginsSpecial[c] || classes[c] == digit && i > 0 && classes[text[i-1]] >= digit { // the digit is part of a word
			i++
			continue
		}
		k, end := s.token(i)
		if k == literal || k == blank {
			h = (h*prime ^ maphash.Bytes(seed, text[from:i])) + uint64(k)<<2 + uint64(classes[c])
			from = end
		}
		i = end
	}
	return h*prime ^ maphash.Bytes(seed, text[from:])
}
