package lexer

import (
	"slices"
	"strings"
	"sync"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Dialect holds the session settings that affect tokenization.
type Dialect struct {
	AnsiQuotes, PipesAsConcat, NoBackslashEscapes, IgnoreSpace, HighNotPrecedence bool
	Charset                                                                       uint16 // a collation's number
	Version                                                                       int    // for version comments
	SixDigitVersions                                                              bool
	NoPlaceholders                                                                bool // the statement is not being prepared, so ? is an error
}

// Scanner is the parser's view of the token stream. It holds the current token and at most one token of lookahead.
type Scanner struct {
	lexer
	Tok          Token
	PrevEnd      int // end offset of the token before Tok
	lookahead    Token
	hasLookahead bool   // lookahead holds a token
	source       string // the text as a string; names point into it
	complexity
}

// Init prepares to scan a statement. The first call of Next reads its first token.
func (r *Scanner) Init(text []byte, d Dialect) {
	r.lexer = lexer{text: text, line: 1, charset: findCharsetInfo(d.Charset), dialect: d}
}

// parseAbort is the panic value that unwinds the parser on an error.
type parseAbort struct{ err error }

// RecoverError returns the error of a panic raised by Fail or FailWithCode. It re-raises any other panic.
func RecoverError(recovered any) error {
	f, ok := recovered.(parseAbort)
	if !ok {
		panic(recovered)
	}
	return f.err
}

// Fail aborts the parse with a syntax error at the current token.
func (r *Scanner) Fail() { r.FailWith(errno.Text(errno.SyntaxError)) }

// FailWith aborts the parse with a syntax error at the current token, using the given description.
func (r *Scanner) FailWith(what string) {
	near := r.text[min(r.Tok.near, len(r.text)):]
	for i, c := range near {
		if c == 0 {
			near = near[:i]
			break
		}
	}
	panic(parseAbort{errno.New(errno.ParseError, what, r.charset.toUTF8(near), r.Tok.line)})
}

// FailWithCode aborts the parse with the given MySQL error.
func (r *Scanner) FailWithCode(c errno.Code, values ...any) {
	panic(parseAbort{errno.New(c, values...)})
}

// Next advances to the next token. WITH ROLLUP and WITH CUBE are single tokens, so that one token of lookahead is
// enough.
func (r *Scanner) Next() {
	r.countToken()
	r.PrevEnd = r.Tok.To
	if r.hasLookahead {
		r.Tok, r.hasLookahead = r.lookahead, false
	} else {
		r.lexer.next(&r.Tok)
	}
	if r.Tok.Kind == With {
		r.mergeWithKeyword()
	}
}

func (r *Scanner) mergeWithKeyword() {
	r.Peek()
	r.Tok.near, r.Tok.line = r.lookahead.near, r.lookahead.line
	switch r.lookahead.Kind {
	case Rollup:
		r.Tok.Kind = WithRollup
	case Cube:
		r.Tok.Kind = WithCube
	case With: // WITH WITH is never valid, and MySQL reports the error here
		r.lookahead.Kind = Illegal
		return
	default:
		return
	}
	r.Tok.To, r.hasLookahead = r.lookahead.To, false
}

// Peek returns the kind of the token after the current one.
func (r *Scanner) Peek() Kind {
	if !r.hasLookahead {
		r.lexer.next(&r.lookahead)
		r.hasLookahead = true
	}
	return r.lookahead.Kind
}

// Is reports whether the current token has the given kind.
func (r *Scanner) Is(k Kind) bool { return r.Tok.Kind == k }

// IsOneOf reports whether the current token has one of the given kinds.
func (r *Scanner) IsOneOf(kinds ...Kind) bool {
	for _, k := range kinds {
		if r.Tok.Kind == k {
			return true
		}
	}
	return false
}

// Accept consumes the current token if it has the given kind.
func (r *Scanner) Accept(k Kind) bool {
	if r.Tok.Kind != k {
		return false
	}
	r.Next()
	return true
}

// AcceptOne consumes the current token if it has one of the given kinds, and returns that kind or 0.
func (r *Scanner) AcceptOne(kinds ...Kind) Kind {
	k := r.Tok.Kind
	if !r.IsOneOf(kinds...) {
		return 0
	}
	r.Next()
	return k
}

// Expect consumes the given sequence of tokens, or fails.
func (r *Scanner) Expect(kinds ...Kind) {
	for _, k := range kinds {
		if r.Tok.Kind != k {
			r.Fail()
		}
		if k != EOF {
			r.Next()
		}
	}
}

// AcceptPhrase consumes and returns the longest match among lower-case keyword phrases separated by |. It returns ""
// if no first keyword matches. Synonyms such as DATABASE and SCHEMA match each other.
func (r *Scanner) AcceptPhrase(phrases string) string {
	var read []Kind // the words so far
	for all := phrasesOf(phrases); ; r.Next() {
		whole, next := "", []Kind(nil)
		for _, p := range all {
			n := len(read)
			if len(p.words) < n || !slices.Equal(p.words[:n], read) {
				continue
			}
			if len(p.words) == n {
				whole = p.text
			} else if k := p.words[n]; r.Is(k) || k == Not && r.Is(HighPrecedenceNot) {
				next = p.words[:n+1]
			}
		}
		if next == nil {
			if len(read) > 0 && whole == "" {
				r.Fail()
			}
			return whole
		}
		read = next
	}
}

// A phrase is one of the alternatives that AcceptPhrase looks for.
type phrase struct {
	text  string
	words []Kind
}

var phrases sync.Map // cache of []phrase, keyed by the argument of AcceptPhrase

func phrasesOf(text string) []phrase {
	if known, ok := phrases.Load(text); ok {
		return known.([]phrase)
	}
	var all []phrase
	for one := range strings.SplitSeq(text, "|") {
		p := phrase{text: one}
		for word := range strings.FieldsSeq(one) {
			p.words = append(p.words, lookupKeyword([]byte(word), true))
		}
		all = append(all, p)
	}
	phrases.Store(text, all)
	return all
}

// ExpectPhrase is like AcceptPhrase, but fails if no phrase matches.
func (r *Scanner) ExpectPhrase(phrases string) string {
	phrase := r.AcceptPhrase(phrases)
	if phrase == "" {
		r.Fail()
	}
	return phrase
}

// ParseList calls the callback for each element of a comma-separated list.
func (r *Scanner) ParseList(item func()) {
	item()
	for n := 1; r.Accept(','); n++ {
		if n == listMax {
			panic(parseAbort{errno.TooComplex("a list has more than %d items", listMax)})
		}
		item()
	}
}

// EndsListItem reports whether a comma or a closing parenthesis follows the current token directly.
func (r *Scanner) EndsListItem() bool {
	return r.Tok.To < len(r.text) && (r.text[r.Tok.To] == ',' || r.text[r.Tok.To] == ')')
}

// LongList is ParseList without a limit, for the rows of VALUES and the values of IN.
func (r *Scanner) LongList(item func()) {
	item()
	for r.Accept(',') {
		item()
	}
}

// ParseParenList parses a non-empty list in parentheses.
func (r *Scanner) ParseParenList(item func()) {
	r.Expect('(')
	r.ParseList(item)
	r.Expect(')')
}

// ParseParenListOrEmpty parses a possibly empty list in parentheses.
func (r *Scanner) ParseParenListOrEmpty(item func()) {
	r.Expect('(')
	if !r.Is(')') {
		r.ParseList(item)
	}
	r.Expect(')')
}

// SkippedComments returns the offsets of the version comments that the scanner has skipped because they are for later
// versions.
func (r *Scanner) SkippedComments() (skipped [][2]int) {
	for _, c := range r.commentRanges {
		if c[1]-c[0] > len("/*!50000") { // shorter ranges are only the markers of a version comment
			skipped = append(skipped, c)
		}
	}
	return skipped
}
