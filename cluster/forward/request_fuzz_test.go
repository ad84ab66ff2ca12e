package forward

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/pandabeardb/panda/wire/memcache/ascii"
)

// FuzzRequests finds the ends of requests in both memcache protocols. A request must advance the input, must not
// depend on the bytes after it, and may be forwarded only with a valid key.
func FuzzRequests(f *testing.F) {
	f.Add([]byte("get a b\r\ngat 1 c\r\nset k 0 0 2 noreply\r\nab\r\nms a2V5 1 b\r\nx\r\nmg k v\r\n delete k\r\nflush_all\n"), true)
	f.Add([]byte("\x80\x01\x00\x01\x08\x00\x00\x00\x00\x00\x00\x0a"+string(make([]byte, 20))+"kv\x80\x0a"+string(make([]byte, 22))), false)
	f.Fuzz(func(t *testing.T, data []byte, oldDialect bool) {
		s := &session{loop: &loop{cluster: &Cluster{env: Env{OldDialect: oldDialect}}}}
		for _, parse := range []requestParser{parseText, parseBinary} {
			for in := data; len(in) > 0; {
				r, ok := parse(s, in)
				if !ok {
					break
				}
				if r.n <= 0 || r.head > min(r.n, len(in)) || r.action == runAtOwner && (len(r.key) == 0 || len(r.key) > ascii.MaxKey) {
					t.Fatalf("%q is read as %+v", in, r)
				}
				size := min(r.n, len(in))
				if alone, _ := parse(s, bytes.Clone(in[:size])); !reflect.DeepEqual(alone, r) {
					t.Fatalf("%q is read as %+v, but alone as %+v", in[:size], r, alone)
				}
				in = in[size:]
			}
		}
	})
}
