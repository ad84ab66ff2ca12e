package conf

import (
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/resp"
)

// FuzzFile checks that after CONFIG REWRITE any valid redis.conf is still valid, and gives the same values.
func FuzzFile(f *testing.F) {
	f.Add([]byte("\ufeff# comment\r\nsave 60 1\nsave \"300 10\"\nmaxmemory 1gb\nbind 127.0.0.1 -::1\nrequirepass \"a \\x01\\\"b\"\nappendonly yes\n"))
	f.Add([]byte("client-output-buffer-limit pubsub 1mb 2k 3\nnotify-keyspace-events KEA\nreplicaof host 1\ndbfilename 'a.rdb'\nloglevel WARNING\n"))
	f.Add([]byte("\xff\xfeh\x00z\x00 \x005\x00"))
	f.Add([]byte("oom-score-adj-values 0 1 2\nlatency-tracking-info-percentiles 50 99.9\nmaxmemory-clients 10%\nunixsocketperm 700\nshutdown-on-sigint save now\n"))
	f.Add([]byte(`bind '"b'`))
	f.Add([]byte(`bind ""`))
	f.Add([]byte(`dbfilename "a b\nport 1"`))
	read := func(text []byte) (*Set, error) {
		s := New()
		s.Beside = true // do not change the working directory
		return s, s.Read("redis.conf", text)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for line := range strings.Lines(plain(data)) {
			if words, _ := resp.AppendWords(nil, []byte(strings.Trim(line, " \t\r\n"))); len(words) > 0 && strings.ToLower(string(words[0])) == "include" {
				return // it would read this machine's files
			}
		}
		s, err := read(data)
		if err != nil {
			return
		}
		text := s.Rewritten("", nil)
		again, err := read([]byte(text))
		if err != nil || !slices.Equal(again.values, s.values) {
			t.Fatalf("rewritten as\n%s\nit reads back as\n%s%v", text, again.Rewritten("", nil), err)
		}
	})
}
