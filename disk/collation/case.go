package collation

import (
	"strings"
	"sync"
	"unicode"

	"vitess.io/vitess/go/mysql/collations"
	"vitess.io/vitess/go/mysql/collations/colldata"
)

// A Case maps characters to upper or to lower case, as one collation does.
type Case struct {
	Bytes *[256]byte      // for single-byte character sets; otherwise nil
	Rune  func(rune) rune // for multibyte character sets
}

type caseKey struct {
	id    uint16
	upper bool
}

var cases sync.Map // by caseKey

// CaseOf returns a collation's mapping to upper or to lower case.
func CaseOf(id uint16, upper bool) *Case {
	c, ok := cases.Load(caseKey{id, upper})
	if !ok {
		c, _ = cases.LoadOrStore(caseKey{id, upper}, newCase(id, upper))
	}
	return c.(*Case)
}

func newCase(id uint16, upper bool) *Case {
	if id == latin1German2 {
		id = DefaultOf("latin1")
	}
	info, _ := Lookup(id)
	if known, ok := colldata.Lookup(collations.ID(id)).(colldata.CaseAwareCollation); ok && info.CharMax == 1 {
		convert, table := known.ToLower, new([256]byte)
		if upper {
			convert = known.ToUpper
		}
		for i := range table {
			table[i] = convert(nil, []byte{byte(i)})[0]
		}
		return &Case{Bytes: table}
	}
	to, turkish := unicode.ToLower, unicode.TurkishCase.ToLower
	if upper {
		to, turkish = unicode.ToUpper, unicode.TurkishCase.ToUpper
	}
	if strings.HasSuffix(info.Name, "_turkish_ci") {
		to = turkish
	}
	return &Case{Rune: func(r rune) rune {
		if other := to(r); other == r || isCasePair(id, r, other) {
			return other
		}
		if upper && r == 'ϲ' { // this letter's upper-case form was added to Unicode after MySQL's table was made
			return 'Σ'
		}
		return r
	}}
}

// isCasePair reports whether a and b are a case pair in the collation's version of Unicode. If they are not, the
// collation treats them as different, so a converted string would no longer match the original.
func isCasePair(id uint16, a, b rune) bool {
	if min(a, b) < 0x80 {
		return true
	}
	if IsNoPad(id) {
		id = Unicode900
	}
	if id == Unicode520 || id == Unicode900 {
		return Comparer(id)([]byte(string(a)), []byte(string(b))) == 0
	}
	return isGeneralCasePair(a, b)
}

func isGeneralCasePair(a, b rune) bool {
	weights := generalWeights()
	return max(a, b) < 0x10000 && weights[a] == weights[b] || a == ohmSign || a == angstromSign
}

// These signs have lower-case forms, but do not sort with those forms.
const ohmSign, angstromSign = 0x2126, 0x212b
