package expressions

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Regexp is x REGEXP pattern. As in MySQL 5.5, strings are matched byte by byte.
type Regexp struct {
	X, Pattern eval.Expression
	fold       bool
	info       *collation.Info
	compiled   *compiledRegexp // of a constant pattern
	typ        *values.Type
}

func newRegexp(s *eval.Session, x, pattern eval.Expression) (eval.Expression, error) {
	r := &Regexp{X: x, Pattern: pattern, typ: eval.ConditionType(x, pattern)}
	won, err := eval.AggregateCollations(s, "regexp", true, &r.X, &r.Pattern)
	if err != nil {
		return nil, err
	}
	r.fold, r.info = !won.Info.BinaryOrder() && !strings.HasSuffix(won.Info.Name, "_cs"), won.Info
	if collation.IsWide(r.info.ID) { // the operands are converted from the wide character set
		r.info = eval.CollationInfo(collation.UTF8MB4Binary)
	}
	if _, known := eval.ConstantNonNull(s, r.Pattern); known {
		text, _ := (&eval.Context{Session: s}).EvalString(r.Pattern)
		if r.compiled, err = compileRegexp(values.Narrow(text, r.Pattern.Type()), r.fold, r.info); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (r *Regexp) Operands() []eval.Expression { return []eval.Expression{r.X, r.Pattern} }
func (r *Regexp) Type() *values.Type          { return r.typ }

// cachedRegexp is the most recently compiled pattern.
type cachedRegexp struct {
	pattern  string
	compiled *compiledRegexp
}

func (r *Regexp) Eval(ctx *eval.Context) values.Value {
	text, ok := ctx.EvalString(r.X)
	if !ok {
		return values.Value{}
	}
	compiled := r.compiled
	if compiled == nil {
		pattern, ok := ctx.EvalString(r.Pattern)
		if !ok {
			return values.Value{}
		}
		kept, _ := ctx.State(r).(*cachedRegexp)
		if kept == nil || kept.pattern != string(pattern) {
			fresh, err := compileRegexp(values.Narrow(pattern, r.Pattern.Type()), r.fold, r.info)
			if err != nil {
				if eval.IsConstant(r.Pattern) {
					ctx.Fail(err)
				}
				return values.Value{}
			}
			kept = &cachedRegexp{string(pattern), fresh}
			ctx.SetState(r, kept)
		}
		compiled = kept.compiled
	}
	text, _, _ = bytes.Cut(values.Narrow(text, r.X.Type()), []byte{0}) // like a C string, it ends at the first NUL
	return values.OfBool(compiled.match(ctx, text))
}

// bytesAsRunes encodes each byte as one character, because Go's matcher reads characters.
func bytesAsRunes(ctx *eval.Context, text []byte) []byte {
	plain := true
	for _, c := range text {
		plain = plain && c < utf8.RuneSelf
	}
	if plain {
		return text
	}
	runes := ctx.Buffer(2 * len(text))
	for _, c := range text {
		runes = utf8.AppendRune(runes, rune(c))
	}
	return runes
}

// Pattern errors, with the messages of MySQL's regex library.
var (
	errRegexpBrackets   = errors.New("brackets ([ ]) not balanced")
	errRegexpParens     = errors.New("parentheses not balanced")
	errRegexpBraces     = errors.New("braces not balanced")
	errRegexpCount      = errors.New("invalid repetition count(s)")
	errRegexpRange      = errors.New("invalid character range")
	errRegexpClass      = errors.New("invalid character class")
	errRegexpCollating  = errors.New("invalid collating element")
	errRegexpRepetition = errors.New("repetition-operator operand invalid")
	errRegexpEmpty      = errors.New("empty (sub)expression")
	errRegexpSpace      = errors.New("out of memory")
	errRegexpEscape     = errors.New("trailing backslash (\\)")
)

func regexpError(err error) error { return errno.New(errno.RegexpError, err.Error()) }

func compileRegexp(pattern []byte, fold bool, info *collation.Info) (*compiledRegexp, error) {
	if len(pattern) > regexpSizeMax {
		return nil, regexpError(errRegexpSpace)
	}
	t := regexpTranslator{in: string(pattern), info: info, words: wordBytesFor(string(pattern), info)}
	if len(pattern) == 0 {
		return nil, regexpError(errRegexpEmpty)
	}
	if t.out.WriteString("(?s)"); fold {
		t.upper, t.lower = collation.CaseOf(info.ID, true), collation.CaseOf(info.ID, false)
	}
	if err := t.parseAlternatives(0); err != nil {
		return nil, regexpError(err)
	}
	compiled, err := regexp.Compile(t.out.String())
	if err != nil {
		return nil, regexpError(errRegexpCount)
	}
	return &compiledRegexp{compiled, t.size, t.words}, nil
}

// regexpTranslator translates a POSIX extended regular expression into Go's syntax. The two are equivalent because
// only the existence of a match matters.
type regexpTranslator struct {
	in     string
	size   int // of the pattern so far, with its repetitions written out
	copies int // the largest product of nested repetition counts in the current atom
	at     int
	out    strings.Builder
	info   *collation.Info
	words  *wordBytes // nil: the text has no markers

	upper, lower *collation.Case // nil: case matters
}

// nonASCIIClasses says which characters above ASCII belong to a class. In a multibyte character set, each such byte
// counts as a letter.
var nonASCIIClasses = map[string]func(rune) bool{
	"alpha": unicode.IsLetter, "alnum": unicode.IsLetter, "upper": unicode.IsUpper, "lower": unicode.IsLower,
	"space": unicode.IsSpace, "blank": unicode.IsSpace,
	"print": func(r rune) bool { return !unicode.IsControl(r) },
	"graph": func(r rune) bool { return !unicode.IsControl(r) && !unicode.IsSpace(r) },
	"punct": func(r rune) bool { return !unicode.IsControl(r) && !unicode.IsSpace(r) && !unicode.IsLetter(r) },
}

// writeClass adds a named class to a set.
func (t *regexpTranslator) writeClass(class string) {
	if t.upper != nil && (class == "upper" || class == "lower") {
		class = "alpha"
	}
	t.out.WriteString("[:" + class + ":]")
	is := nonASCIIClasses[class]
	if is == nil || t.info.ID == collation.Binary {
		return
	}
	charset := collation.CharsetOf(t.info.ID)
	for c := rune(utf8.RuneSelf); c <= math.MaxUint8; c++ {
		r, _ := utf8.DecodeRune(charset.AppendUTF8(nil, []byte{byte(c)}))
		if t.info.CharMax > 1 && (is('a') || is('A')) || t.info.CharMax == 1 && is(r) {
			t.out.WriteRune(c)
		}
	}
}

// otherCase returns the byte that a case-insensitive pattern also matches, or c itself.
func (t *regexpTranslator) otherCase(c byte) byte {
	switch {
	case t.upper == nil:
	case t.upper.Bytes != nil && t.upper.Bytes[c] != c:
		return t.upper.Bytes[c]
	case t.lower.Bytes != nil:
		return t.lower.Bytes[c]
	case c|' ' >= 'a' && c|' ' <= 'z':
		return c ^ ' '
	}
	return c
}

func (t *regexpTranslator) more() bool { return t.at < len(t.in) }

func (t *regexpTranslator) writeLiteral(c byte) {
	if other := t.otherCase(c); other != c {
		fmt.Fprintf(&t.out, `[\x{%x}\x{%x}]`, c, other)
	} else {
		t.out.WriteString(regexp.QuoteMeta(string(rune(c))))
	}
}

// parseAlternatives parses alternatives up to the end of the pattern or the closing parenthesis.
func (t *regexpTranslator) parseAlternatives(depth int) error {
	for {
		from := t.at
		for t.more() && t.in[t.at] != '|' && (t.in[t.at] != ')' || depth == 0) {
			if err := t.parsePiece(depth); err != nil {
				return err
			}
		}
		if t.at == from {
			return errRegexpEmpty
		}
		if !t.more() || t.in[t.at] == ')' {
			return nil
		}
		t.out.WriteByte('|')
		t.at++
	}
}

const repetitionMax = 255

// parsePiece translates an atom and its repetition operator.
func (t *regexpTranslator) parsePiece(depth int) error {
	if depth > regexpDepthMax || t.size > regexpSizeMax {
		return errRegexpSpace
	}
	c, before, start := t.in[t.at], t.size, t.out.Len()
	defer func(earlier int) { t.copies = max(t.copies, earlier) }(t.copies)
	t.copies = 1
	t.at++
	t.size++
	skips := t.words != nil && c != '^'
	if skips {
		t.out.WriteString("(?:" + skipMarker)
	}
	switch c {
	case '(':
		if err := t.parseGroup(depth + 1); err != nil {
			return err
		}
	case '^': // it cannot be repeated
		t.out.WriteString(`\A`)
		return nil
	case '$':
		t.out.WriteString(`\z`)
	case '*', '+', '?':
		return errRegexpRepetition
	case '.':
		if t.words == nil {
			t.out.WriteByte('.')
		} else {
			t.out.WriteString("[^" + markers + "]")
		}
	case '[':
		if err := t.parseBracket(); err != nil {
			return err
		}
	case '\\':
		if !t.more() {
			return errRegexpEscape
		}
		t.writeLiteral(t.in[t.at])
		t.at++
	case '{':
		if t.more() && t.in[t.at] >= '0' && t.in[t.at] <= '9' {
			return errRegexpRepetition
		}
		t.writeLiteral(c)
	default:
		t.writeLiteral(c)
	}
	if skips {
		t.out.WriteByte(')')
	}
	return t.parseRepetition(t.out.String()[start:], t.size-before)
}

// parseGroup translates what follows an opening parenthesis. A group may be empty.
func (t *regexpTranslator) parseGroup(depth int) error {
	t.out.WriteString("(?:")
	if t.more() && t.in[t.at] != ')' {
		if err := t.parseAlternatives(depth); err != nil {
			return err
		}
	}
	if !t.more() {
		return errRegexpParens
	}
	t.at++
	t.out.WriteByte(')')
	return nil
}

// parseRepetition translates the repetition operator after an atom of the given size.
func (t *regexpTranslator) parseRepetition(atom string, size int) error {
	if !t.more() {
		return nil
	}
	switch c := t.in[t.at]; {
	case c == '*' || c == '+' || c == '?':
		t.out.WriteByte(c)
		t.at++
	case c == '{' && t.at+1 < len(t.in) && t.in[t.at+1] >= '0' && t.in[t.at+1] <= '9':
		t.at++
		low := t.parseCount()
		high, open := low, false
		if t.more() && t.in[t.at] == ',' {
			t.at++
			if open = !t.more() || t.in[t.at] < '0' || t.in[t.at] > '9'; !open {
				high = t.parseCount()
			}
		}
		if low > repetitionMax || high > repetitionMax || low > high {
			return errRegexpCount
		}
		if !t.more() {
			return errRegexpBraces
		}
		if t.in[t.at] != '}' {
			return errRegexpCount
		}
		t.at++
		if t.size += size * max(high-1, 0); t.size > regexpSizeMax {
			return errRegexpSpace
		}
		if err := t.writeRepetition(atom, low, high, open); err != nil {
			return err
		}
	default:
		return nil
	}
	if t.more() && (strings.IndexByte("*+?", t.in[t.at]) >= 0 || t.in[t.at] == '{' && t.at+1 < len(t.in) && t.in[t.at+1] >= '0' && t.in[t.at+1] <= '9') {
		return errRegexpRepetition
	}
	return nil
}

// writeRepetition repeats the atom that has just been written. If `open` is set, there is no upper bound. Where Go would
// reject the count, the copies are written out.
func (t *regexpTranslator) writeRepetition(atom string, low, high int, open bool) error {
	if t.copies*high <= regexpCopiesMax {
		if t.copies *= max(high, 1); open {
			fmt.Fprintf(&t.out, "{%d,}", low)
		} else {
			fmt.Fprintf(&t.out, "{%d,%d}", low, high)
		}
		return nil
	}
	if t.out.Len()+high*len(atom) > regexpExpandedMax {
		return errRegexpSpace
	}
	all := strings.Repeat(atom, low) + strings.Repeat(atom+"?", high-low)
	if t.out.WriteString(all[len(atom):]); open {
		t.out.WriteByte('+')
	}
	return nil
}

func (t *regexpTranslator) parseCount() (n int) {
	for t.more() && t.in[t.at] >= '0' && t.in[t.at] <= '9' {
		n = min(n*10+int(t.in[t.at]-'0'), repetitionMax+1)
		t.at++
	}
	return n
}

var regexpClasses = "alnum alpha blank cntrl digit graph lower print punct space upper xdigit"

// parseBracket reads a set of characters.
func (t *regexpTranslator) parseBracket() error {
	rest := t.in[t.at:]
	for edge, marker := range wordEdges {
		if strings.HasPrefix(rest, edge) {
			t.at += len(edge)
			t.out.WriteRune(marker)
			return nil
		}
	}
	t.out.WriteByte('[')
	if t.more() && t.in[t.at] == '^' {
		t.out.WriteString("^" + markers + "-" + string(wordEnd)) // a range, so that a hyphen may follow
		t.at++
	}
	for first := true; ; first = false {
		if !t.more() {
			return errRegexpBrackets
		}
		if t.in[t.at] == ']' && !first {
			t.at++
			t.out.WriteByte(']')
			return nil
		}
		if err := t.parseBracketItem(); err != nil {
			return err
		}
	}
}

func (t *regexpTranslator) parseBracketItem() error {
	if strings.HasPrefix(t.in[t.at:], "[:") {
		end := strings.Index(t.in[t.at:], ":]")
		if end < 2 {
			return errRegexpBrackets
		}
		name := t.in[t.at+2 : t.at+end]
		if name == "" || !strings.Contains(regexpClasses, name) {
			return errRegexpClass
		}
		t.writeClass(name)
		t.at += end + 2
		return nil
	}
	low, err := t.parseBracketCharacter()
	if err != nil {
		return err
	}
	high := low
	if t.at+1 < len(t.in) && t.in[t.at] == '-' && t.in[t.at+1] != ']' {
		t.at++
		if high, err = t.parseBracketCharacter(); err != nil {
			return err
		}
	}
	if high < low {
		return errRegexpRange
	}
	fmt.Fprintf(&t.out, `\x{%x}-\x{%x}`, low, high)
	for c := int(low); c <= int(high); c++ {
		if other := t.otherCase(byte(c)); int(other) < int(low) || int(other) > int(high) {
			fmt.Fprintf(&t.out, `\x{%x}`, other)
		}
	}
	return nil
}

// regexpNames are the POSIX names of characters, for [. .].
var regexpNames = map[string]byte{
	"NUL": 0, "SOH": 1, "STX": 2, "ETX": 3, "EOT": 4, "ENQ": 5, "ACK": 6, "BEL": 7, "BS": 8, "HT": 9, "LF": 10, "VT": 11,
	"FF": 12, "CR": 13, "SO": 14, "SI": 15, "DLE": 16, "DC1": 17, "DC2": 18, "DC3": 19, "DC4": 20, "NAK": 21, "SYN": 22,
	"ETB": 23, "CAN": 24, "EM": 25, "SUB": 26, "ESC": 27, "FS": 28, "GS": 29, "RS": 30, "US": 31, "alert": 7,
	"backspace": 8, "tab": 9, "newline": 10, "vertical-tab": 11, "form-feed": 12, "carriage-return": 13, "IS4": 28,
	"IS3": 29, "IS2": 30, "IS1": 31, "space": 32, "exclamation-mark": '!', "quotation-mark": '"',
	"number-sign": '#', "dollar-sign": '$', "percent-sign": '%', "ampersand": '&', "apostrophe": '\'',
	"left-parenthesis": '(', "right-parenthesis": ')', "asterisk": '*', "plus-sign": '+', "comma": ',',
	"hyphen": '-', "hyphen-minus": '-', "period": '.', "full-stop": '.', "slash": '/', "solidus": '/', "zero": '0',
	"one": '1', "two": '2', "three": '3', "four": '4', "five": '5', "six": '6', "seven": '7', "eight": '8',
	"nine": '9', "colon": ':', "semicolon": ';', "less-than-sign": '<', "equals-sign": '=',
	"greater-than-sign": '>', "question-mark": '?', "commercial-at": '@', "left-square-bracket": '[',
	"backslash": '\\', "reverse-solidus": '\\', "right-square-bracket": ']', "circumflex": '^',
	"circumflex-accent": '^', "underscore": '_', "low-line": '_', "grave-accent": '`', "left-brace": '{',
	"left-curly-bracket": '{', "vertical-line": '|', "right-brace": '}', "right-curly-bracket": '}', "tilde": '~',
	"DEL": 127,
}

func (t *regexpTranslator) parseBracketCharacter() (byte, error) {
	for _, mark := range []string{"[.", "[="} {
		if !strings.HasPrefix(t.in[t.at:], mark) {
			continue
		}
		end := strings.Index(t.in[t.at+2:], mark[1:]+"]")
		if end < 0 {
			return 0, errRegexpBrackets
		}
		name := t.in[t.at+2 : t.at+2+end]
		t.at += end + 4
		if len(name) == 1 {
			return name[0], nil
		}
		if c, ok := regexpNames[name]; ok {
			return c, nil
		}
		return 0, errRegexpCollating
	}
	c := t.in[t.at]
	t.at++
	return c, nil
}

func (r *Regexp) Print(b *strings.Builder) { eval.PrintOperator(b, "regexp", r.X, r.Pattern) }

var _ eval.Parent = (*Regexp)(nil)
