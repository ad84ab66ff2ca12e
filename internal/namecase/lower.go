package namecase

import (
	"strings"
	"unicode"
)

// Lower returns a name in lower case.
func Lower(name string) string { return strings.Map(lowerRune, name) }

func lowerRune(r rune) rune {
	if lower := unicode.ToLower(r); lower != r && !unicode.Is(afterUnicode15, r) {
		return lower
	}
	return r
}

// afterUnicode15 has the capital letters that later versions of Unicode have added.
var afterUnicode15 = &unicode.RangeTable{
	R16: []unicode.Range16{
		{Lo: 0x1c89, Hi: 0x1c89, Stride: 1},
		{Lo: 0xa7cb, Hi: 0xa7cc, Stride: 1},
		{Lo: 0xa7ce, Hi: 0xa7d2, Stride: 4},
		{Lo: 0xa7d4, Hi: 0xa7da, Stride: 6},
		{Lo: 0xa7dc, Hi: 0xa7dc, Stride: 1},
	},
	R32: []unicode.Range32{
		{Lo: 0x10d50, Hi: 0x10d65, Stride: 1},
		{Lo: 0x16ea0, Hi: 0x16eb8, Stride: 1},
	},
}
