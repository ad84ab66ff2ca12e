package logfiles

import (
	"bytes"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
)

// FuzzIndex reads any list of log files. Only a zero byte makes it unreadable, and each path must be a whole line.
func FuzzIndex(f *testing.F) {
	for _, text := range []string{"./log.000001\n./log.000002\n", "\ufeff.\\log.000001\r\n\r\n /a/log.2", "\xff\xfe.\x00/\x00"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		folder := diotest.New()
		s := newSet(t, folder, "head")
		file, err := folder.Open("list", dio.Create)
		must(t, err)
		_, err = file.WriteAt(text, 0)
		must(t, err, file.Close())
		paths, err := s.readList("list")
		if (err != nil) != bytes.Contains(text, []byte{0}) {
			t.Fatalf("%q: %v", text, err)
		}
		rest := strings.ReplaceAll(string(text), `\`, "/")
		for _, path := range paths {
			var found bool
			if _, rest, found = strings.Cut(rest, strings.ReplaceAll(path, `\`, "/")); !found || path == "" || path != strings.TrimSpace(path) || strings.Contains(path, "\n") {
				t.Fatalf("%q is read as %q", text, paths)
			}
		}
	})
}
