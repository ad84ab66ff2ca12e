package collation

import (
	"strings"
	"sync"
)

var lasts sync.Map // by number

// Last returns the character that sorts last in a collation, or nil if that character is unknown.
func Last(id uint16) []byte {
	if last, ok := lasts.Load(id); ok {
		return last.([]byte)
	}
	last := findLast(id)
	lasts.Store(id, last)
	return last
}

func findLast(id uint16) []byte {
	info, ok := Lookup(id)
	switch {
	case !ok || !Ordered(id):
		return nil
	case isUntailored900(id):
		return []byte("\ufffd")
	case info.CharMax > 1:
		// Other collations have contractions, such as the Czech "ch", which sort apart from their first letter.
		if !strings.HasPrefix(info.Charset, "utf8") || !strings.HasSuffix(info.Name, "_general_ci") && !strings.HasSuffix(info.Name, "_unicode_ci") && !info.BinaryOrder() {
			return nil
		}
		last, supplementary := []byte("\uffff"), []byte("\U0010ffff")
		if info.CharMax == len(supplementary) && Comparer(id)(supplementary, last) > 0 {
			return supplementary
		}
		return last
	}
	compare, last := Comparer(id), []byte{0}
	for b := range 256 {
		if one := []byte{byte(b)}; compare(one, last) > 0 {
			last = one
		}
	}
	return last
}

// First returns the character that sorts first in a collation.
func First(id uint16) []byte {
	info, _ := Lookup(id)
	first := make([]byte, info.CharMin)
	if _, order, _ := strings.Cut(info.Name, "_"); unicodes[info.Charset] && order != "bin" && id != ToLower && !strings.HasPrefix(order, "general") {
		first[len(first)-1] = '\t' // lower characters are ignorable
	}
	return first
}

var unicodes = map[string]bool{"utf8": true, "utf8mb4": true, "ucs2": true, "utf16": true, "utf32": true}
