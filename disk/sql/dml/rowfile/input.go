package rowfile

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// rowSizeMax bounds the memory used to read a file that has no terminators.
const rowSizeMax = 256 << 20

// ErrRowTooLong is the error for a row of more than rowSizeMax bytes.
var ErrRowTooLong = fmt.Errorf("a row of the file is longer than %d MB; check its terminators and quotes", rowSizeMax>>20)

// input is a file that is read with lookahead. After an error it behaves as if at EOF.
type input struct {
	file      *bufio.Reader
	ahead     []byte             // buffered bytes that have not been consumed
	multibyte *collation.Charset // nil unless a character's later bytes can look like ASCII
	text      []byte             // of the current row
	err       error
	ended     bool // the buffer holds the rest of the file
}

const bufferSize = 64 << 10

func newInput(r io.Reader, charset uint16) input {
	return input{file: bufio.NewReaderSize(r, bufferSize), text: []byte{}, multibyte: multibyteCharset(charset)}
}

// multibyteCharset returns a collation's character set if the later bytes of its characters can look like ASCII.
// Otherwise it returns nil.
func multibyteCharset(id uint16) *collation.Charset {
	if info, _ := collation.Lookup(id); info.CharMax > 1 && !strings.HasPrefix(info.Charset, "utf8") {
		return collation.CharsetOf(id)
	}
	return nil
}

// Err is the error that ended the input early.
func (in *input) Err() error { return in.err }

// peek returns the next n bytes, or fewer at the end.
func (in *input) peek(n int) []byte {
	if len(in.ahead) < n && !in.ended {
		in.file.Discard(in.file.Buffered() - len(in.ahead))
		if _, err := in.file.Peek(min(n, bufferSize)); err != nil {
			if in.ended = true; err != io.EOF {
				in.err = err
			}
		}
		in.ahead, _ = in.file.Peek(in.file.Buffered())
	}
	return in.ahead[:min(n, len(in.ahead))]
}

func (in *input) atEnd() bool { return len(in.peek(1)) == 0 }

func (in *input) discard(n int) { in.ahead = in.ahead[len(in.peek(n)):] }

// accept consumes text if the input continues with it. An empty text never matches.
func (in *input) accept(text []byte) bool {
	if len(text) == 0 || len(in.ahead) > 0 && in.ahead[0] != text[0] || !bytes.Equal(in.peek(len(text)), text) {
		return false
	}
	in.discard(len(text))
	return true
}

// take moves n bytes into the row's text.
func (in *input) take(n int) {
	if len(in.text) >= rowSizeMax {
		in.ahead, in.ended, in.err = nil, true, ErrRowTooLong
		return
	}
	in.text = append(in.text, in.peek(n)...)
	in.discard(n)
}

// charLength returns the length of the next character in bytes.
func (in *input) charLength() int {
	const charMax = 3
	if in.multibyte == nil || in.atEnd() || in.ahead[0] < 0x80 {
		return 1
	}
	return in.multibyte.FirstLength(in.peek(charMax))
}
