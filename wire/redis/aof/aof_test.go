package aof

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// TestReader checks that a file truncated at any byte yields all its complete commands.
func TestReader(t *testing.T) {
	long := strings.Repeat("x", 40<<10)
	text := string(resp.AppendRequest(nil, "SET", "a", "1")) + "#TS:1628217473\r\n" + string(resp.AppendRequest(nil, "SET", "b", "#"+long))
	first := len(resp.AppendRequest(nil, "SET", "a", "1"))
	for cut := range len(text) + 1 {
		if cut > first+40 && cut < len(text)-40 && cut%997 != 0 {
			continue
		}
		r, n := NewReader(strings.NewReader(text[:cut])), 0
		var err error
		for err == nil {
			if _, err = r.Next(); err == nil {
				n++
			}
		}
		want, whole := 0, cut == 0 || cut >= first && cut <= first+16 || cut == len(text)
		if cut >= first {
			want++
		}
		if cut == len(text) {
			want++
		}
		if n != want || whole != (err == io.EOF) || !whole && !errors.Is(err, ErrEnd) {
			t.Fatalf("cut at %d: %d commands, %v", cut, n, err)
		}
	}
	if _, err := NewReader(strings.NewReader("*1\r\n!1\r\n")).Next(); !errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}

// Redis writes such an argument if proto-max-bulk-len is raised. The file ends early, to keep the test small.
func TestArgumentAbove512MB(t *testing.T) {
	if _, err := NewReader(strings.NewReader("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$600000000\r\nx")).Next(); !errors.Is(err, ErrEnd) {
		t.Error(err)
	}
}

func TestFileThatEndsInATransaction(t *testing.T) {
	for commands, want := range map[string]error{"multi PING": ErrEnd, "MULTI PING exec PING": io.EOF} {
		var text []byte
		for name := range strings.FieldsSeq(commands) {
			text = resp.AppendRequest(text, name)
		}
		var err error
		for r := NewReader(strings.NewReader(string(text))); err == nil; {
			_, err = r.Next()
		}
		if err != want {
			t.Errorf("%s: %v", commands, err)
		}
	}
}

func TestFiles(t *testing.T) {
	if got, _ := Files([]byte("file incr seq 1 type i\nfile base seq 1 type b\n")); !slices.Equal(got, []string{"base", "incr"}) {
		t.Errorf("the base must be loaded first: %q", got)
	}
	got, err := Files([]byte("file a.1.base.rdb seq 1 type b\nfile a.0.incr.aof seq 0 type h\n\nfile \"a b\" seq 2 type i\n"))
	if err != nil || !slices.Equal(got, []string{"a.1.base.rdb", "a b"}) {
		t.Error(got, err)
	}
	for _, text := range []string{"", "file", "file ../x seq 1 type b", "seq 1 type b file", "seq 1 type b x y", "file \"a seq 1 type i"} {
		if got, err := Files([]byte(text)); err == nil {
			t.Errorf("%q: %q", text, got)
		}
	}
}
