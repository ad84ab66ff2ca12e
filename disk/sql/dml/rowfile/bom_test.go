package rowfile

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestSkipByteOrderMark(t *testing.T) {
	for _, c := range []struct {
		file, want string
		err        error
	}{
		{"\ufeff1\n", "1\n", nil},
		{"\ufeff\ufeff", "\ufeff", nil},
		{"\ufeff", "", nil},
		{"\xef\xbb", "\xef\xbb", nil},
		{"", "", nil},
		{"1,\ufeff\n", "1,\ufeff\n", nil},
		{"\xff\xfe", "", ErrUTF16},
		{"\xfe\xff\x001\x00\n", "", ErrUTF16},
	} {
		got, err := io.ReadAll(SkipByteOrderMark(iotest.OneByteReader(strings.NewReader(c.file))))
		if string(got) != c.want || err != c.err {
			t.Errorf("%q: got %q, %v; want %q, %v", c.file, got, err, c.want, c.err)
		}
	}
}

func TestSkipByteOrderMarkKeepsReadError(t *testing.T) {
	failsOnce := iotest.TimeoutReader(iotest.OneByteReader(strings.NewReader("1234")))
	if got, err := io.ReadAll(SkipByteOrderMark(failsOnce)); string(got) != "1" || err != iotest.ErrTimeout {
		t.Errorf("got %q, %v", got, err)
	}
}
