package rowfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// ErrUTF16 is the error for a file that starts with the byte order mark of UTF-16.
var ErrUTF16 = errors.New("the file is in UTF-16; save it as UTF-8")

// SkipByteOrderMark returns a file without the mark that editors and spreadsheets put before UTF-8. If the file starts
// with the mark of UTF-16, reading fails with ErrUTF16.
func SkipByteOrderMark(file io.Reader) io.Reader {
	const mark = "\ufeff"
	buffered := bufio.NewReader(file)
	head, err := buffered.Peek(len(mark))
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe")), bytes.HasPrefix(head, []byte("\xfe\xff")):
		return failingReader{ErrUTF16}
	case err != nil: // Peek has consumed the error
		return io.MultiReader(bytes.NewReader(head), failingReader{err})
	case string(head) == mark:
		buffered.Discard(len(mark))
	}
	return buffered
}

type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }
