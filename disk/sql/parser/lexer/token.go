package lexer

// Kind is the type of a token. A single character is its own Kind.
type Kind uint16

const (
	EOF Kind = 0

	Identifier      Kind = 256 + iota // also `quoted`
	StringLiteral                     // '…'
	NationalLiteral                   // N'…'
	HexLiteral                        // x'…', 0x…
	BitLiteral                        // b'…', 0b…
	IntegerLiteral                    // fits in 32 bits
	LongLiteral                       // 64 bits
	UnsignedLiteral                   // 64 bits without a sign
	DecimalLiteral                    // has a decimal point, or exceeds 64 bits
	FloatLiteral                      // with an exponent
	Introducer                        // _utf8
	Placeholder                       // ?
	HostName                          // the part after user@
	Assign                            // :=
	NotEqual
	LessOrEqual
	GreaterOrEqual
	NullSafeEqual // <=>
	ShiftLeft
	ShiftRight
	AndSign                // &&
	OrSign                 // ||
	ConcatSign             // || with PIPES_AS_CONCAT
	HighPrecedenceNot      // NOT with HIGH_NOT_PRECEDENCE
	WithRollup             // WITH ROLLUP
	WithCube               // WITH CUBE
	Illegal                // an invalid token, such as an unterminated comment or number
	firstWord         Kind = 512
)

// Token is a keyword, an identifier, a literal or an operator.
type Token struct {
	Kind     Kind
	From, To int    // the whole token in the text
	at, end  int    // the range of its content, if text is nil
	text     []byte // the content, if it differs from the source
	near     int    // where the "near" excerpt of a syntax error begins
	line     int    // the line number of that position
}

// word pairs the upper-case spelling of a keyword with its token kind.
type word struct {
	text string
	kind Kind
}

// keywordClass determines where a keyword may be used as an identifier.
type keywordClass uint8

const (
	keywordReserved     keywordClass = iota
	keywordNotLabel                  // an identifier, but not a label
	keywordUnreserved                // any identifier
	keywordFunctionName              // a keyword only if a parenthesis follows
)

// keywordTable is a case-insensitive hash table of all keywords.
var keywordTable = newKeywordTable()

const (
	keywordSlots  = 2048 // more than three times the number of keywords
	keywordLenMax = 29   // MASTER_SSL_VERIFY_SERVER_CERT
)

type keywordSlot struct {
	word
	class keywordClass
}

func newKeywordTable() *[keywordSlots]keywordSlot {
	table := new([keywordSlots]keywordSlot)
	for class, words := range [][]word{reservedWords, startingWords, freeWords, functionWords} {
		for _, w := range words {
			at := hashKeyword([]byte(w.text))
			for table[at].text != "" {
				at = (at + 1) % keywordSlots
			}
			table[at] = keywordSlot{w, keywordClass(class)}
		}
	}
	return table
}

// keywordClasses holds the class of each keyword, indexed by kind.
var keywordClasses = func() (classes [lastWord - firstWord]keywordClass) {
	for _, w := range functionWords {
		classes[w.kind-firstWord] = keywordFunctionName
	}
	for class, words := range [][]word{reservedWords, startingWords, freeWords} {
		for _, w := range words { // some keywords are also function names: USER and SESSION_USER()
			classes[w.kind-firstWord] = keywordClass(class)
		}
	}
	classes[Adddate-firstWord], classes[Subdate-firstWord] = keywordUnreserved, keywordUnreserved
	return classes
}()

func hashKeyword(letters []byte) uint32 {
	h := uint32(2166136261)
	for _, c := range letters {
		h = (h ^ uint32(c&^0x20)) * 16777619
	}
	return (h ^ h>>15) % keywordSlots
}

// lookupKeyword returns the kind of a keyword in any letter case, or 0. Function names match only if the parameter
// `call` is set.
func lookupKeyword(letters []byte, call bool) Kind {
	if len(letters) > keywordLenMax {
		return 0
	}
	for at := hashKeyword(letters); keywordTable[at].text != ""; at = (at + 1) % keywordSlots {
		slot := &keywordTable[at]
		if !equalFold(letters, slot.text) {
			continue
		}
		if slot.class == keywordFunctionName && !call {
			return 0
		}
		return slot.kind
	}
	return 0
}

// equalFold compares letters with an upper-case string. Only ASCII letters are folded.
func equalFold(letters []byte, capitals string) bool {
	if len(letters) != len(capitals) {
		return false
	}
	for i, c := range letters {
		if 'a' <= c && c <= 'z' {
			c -= 'a' - 'A'
		}
		if c != capitals[i] {
			return false
		}
	}
	return true
}
