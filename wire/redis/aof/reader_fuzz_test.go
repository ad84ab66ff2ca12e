package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// FuzzFiles reads its input as an append-only file and as a manifest. The commands must not depend on how the file
// arrives, and a manifest must name only files in its own folder.
func FuzzFiles(f *testing.F) {
	f.Add([]byte("#TS:1\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*0\r\n*3\r\n$3\r\nSET\r\n$1\r\n#\r\n$0\r\n\r\n"))
	f.Add([]byte("file a.1.base.rdb seq 1 type b\n# comment\nfile \"a b\" seq 2 type i\nfile c seq 0 type h\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if whole, slow := commandsOf(t, bytes.NewReader(data)), commandsOf(t, iotest.OneByteReader(bytes.NewReader(data))); !slices.Equal(whole, slow) {
			t.Fatalf("read at once: %v; byte by byte: %v", whole, slow)
		}
		if names, _ := Files(data); slices.ContainsFunc(names, func(name string) bool { return name == "" || strings.Contains(name, "/") }) {
			t.Fatalf("the manifest names %q", names)
		}
	})
}

func commandsOf(t *testing.T, in io.Reader) (commands []string) {
	for r := NewReader(in); ; {
		args, err := r.Next()
		switch {
		case err == nil:
			commands = append(commands, fmt.Sprintf("%q", args))
		case err == io.EOF:
			return commands
		case errors.Is(err, ErrEnd) || errors.Is(err, ErrDamaged):
			return append(commands, "error")
		default:
			t.Fatal(err)
		}
	}
}
