package accounts

import (
	"strings"
	"testing"
)

func TestWildcardsInNamesAndPatterns(t *testing.T) {
	check := func(text, pattern string, matches, covers bool) {
		t.Helper()
		if m, c := matchWildcard(text, pattern), coversPattern(text, pattern); m != matches || c != covers {
			t.Errorf("%q, %q: matches %t, covers %t", text, pattern, m, c)
		}
	}
	check("", "%%", true, true)
	check("", "_", false, false)
	check("a", "", false, false)
	check("abcbd", "a%b_", true, true)
	check("abcb", "a%b_", false, false)
	check("a%c", "a_c", true, false)
	check("a_c", "a%c", true, true)
	check("a_c", `a\_c`, true, false)
	check(`a\_c`, `a\_c`, false, true)
	check("a", `a\%`, false, false)
	check(`a\`, `%\`, true, true)
	check(strings.Repeat("a", 64), strings.Repeat("%a", 31)+"b", false, false) // backtracking at each % would never end
}
