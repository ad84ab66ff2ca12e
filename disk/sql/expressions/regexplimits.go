package expressions

import (
	"io"
	"regexp"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

const (
	regexpDepthMax    = 1000    // parentheses, as in Go's parser
	regexpCopiesMax   = 1000    // the product of nested repetition counts that Go's parser accepts
	regexpExpandedMax = 1 << 20 // bytes of a translation in which larger repetitions are written out
	regexpSizeMax     = 256_000 // characters of a pattern, with its repetitions written out

	// A match takes at most (pattern size × text size) steps. If that exceeds regexpStepsFree, the match can be
	// killed, and its time is limited to regexpTimeMax plus an allowance per byte.
	regexpStepsFree   = 50_000_000
	regexpTimeMax     = 2 * time.Second
	regexpTimePerByte = 100 * time.Nanosecond
)

// A compiledRegexp is a pattern and its size.
type compiledRegexp struct {
	*regexp.Regexp
	size  int
	words *wordBytes // nil unless the pattern needs word boundary markers
}

func (r *compiledRegexp) match(ctx *eval.Context, text []byte) bool {
	if r.words == nil && r.size*len(text) <= regexpStepsFree {
		return r.Match(bytesAsRunes(ctx, text))
	}
	return r.MatchReader(&interruptibleReader{ctx: ctx, text: text, words: r.words, deadline: time.Now().Add(regexpTimeMax + time.Duration(len(text))*regexpTimePerByte)})
}

// An interruptibleReader gives the matcher each byte as a character, until the statement is killed or the deadline
// passes.
type interruptibleReader struct {
	ctx      *eval.Context
	text     []byte
	at       int
	words    *wordBytes
	marked   bool // the marker before this byte has been read
	deadline time.Time
}

func (w *interruptibleReader) ReadRune() (rune, int, error) {
	const checkInterval = 64
	switch {
	case w.at%checkInterval != 0:
	case w.ctx.IsKilled():
		w.ctx.Fail(disk.ErrKilled)
	case time.Now().After(w.deadline):
		w.ctx.Fail(errno.TooComplex("REGEXP takes too long"))
	}
	if w.words != nil && !w.marked {
		if marker := w.words.markerAt(w.text, w.at); marker != 0 {
			w.marked = true
			return marker, 1, nil
		}
	}
	if w.at == len(w.text) || w.ctx.Err != nil {
		return 0, 0, io.EOF
	}
	w.at, w.marked = w.at+1, false
	return rune(w.text[w.at-1]), 1, nil
}
