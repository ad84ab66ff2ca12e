package sqlshell

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"github.com/pandabeardb/panda/internal/textfile"
)

const byteOrderMark = "\ufeff" // some editors begin a file with it

// decodeScript returns a script without its byte order mark, and in UTF-8 if it was saved as UTF-16.
func decodeScript(text io.Reader) (*bufio.Reader, error) {
	in := bufio.NewReaderSize(text, 1<<20)
	head, _ := in.Peek(len(byteOrderMark)) // a shorter text has no byte order mark
	switch {
	case string(head) == byteOrderMark:
		_, err := in.Discard(len(byteOrderMark))
		return in, err
	case len(head) < 2 || head[0] < 0xfe && head[0] != 0 && head[1] != 0:
		return in, nil
	}
	all, err := io.ReadAll(in)
	if err == nil {
		all, err = textfile.Decode(all)
	}
	if err != nil {
		return nil, fmt.Errorf("the script: %w", err)
	}
	return bufio.NewReader(bytes.NewReader(all)), nil
}

// setsCharset matches the statements with which a script declares its character set.
var setsCharset = regexp.MustCompile(`(?is)^(/\*!\d*\s*)?set\s.*\b(names|charset|character\s+set|character_set_client)\b`)

var errEncoding = errors.New("is not UTF-8: save the script as UTF-8, or, if it is in Windows-1252, begin it with SET NAMES latin1")

// checkEncoding refuses a statement that is not UTF-8, because the server would store the wrong characters. A script
// that declares its character set is trusted, since dumps contain the raw bytes of BLOBs.
func (s *Shell) checkEncoding(statement []byte) error {
	s.charsetNamed = s.charsetNamed || setsCharset.Match(statement)
	if s.charsetNamed || utf8.Valid(statement) || bytes.Contains(statement, []byte("_binary")) {
		return nil
	}
	return fmt.Errorf("the statement that ends at line %d %w", s.lineNumber, errEncoding)
}
