package resp

import (
	"slices"
	"strings"
	"testing"
)

// FuzzRequest checks that an input gives the same requests when it is parsed whole, in parts, and in batches.
func FuzzRequest(f *testing.F) {
	f.Add([]byte("*2\r\n$3\r\nGET\r\n$1\r\na\r\nPING\r\n*1\r\n$4\r\nPING\r\n"), byte(3))
	f.Add([]byte("*0\r\n\r\n*-1\r\n*3\r\n$3\r\nSET\r\n$0\r\n\r\n$2\r\n\r\n\r\n*1\r\n$-1\r\n"), byte(1))
	f.Add([]byte("set \"a b\" 'c'\n*1\r\n:3\r\n"), byte(7))
	f.Add(append([]byte("*2\r\n$4\r\nECHO\r\n$20000\r\n"), strings.Repeat("x", 20002)...), byte(200))
	f.Fuzz(func(t *testing.T, in []byte, part byte) {
		whole := requests(in, len(in), nil)
		if parts := requests(in, int(part)+1, nil); !slices.Equal(parts, whole) {
			t.Errorf("in parts of %d bytes: %q; whole: %q", int(part)+1, parts, whole)
		}
		if together := requests(in, len(in), new(Batch)); !slices.Equal(together, whole) {
			t.Errorf("in batches: %q; whole: %q", together, whole)
		}
	})
}

// requests parses an input that arrives in parts. It returns each request as text, followed by the final error.
func requests(in []byte, part int, b *Batch) (all []string) {
	var r Request
	var have []byte
	for {
		for len(have) > 0 {
			n, whole, err, args := 0, false, error(nil), [][]byte(nil)
			if b != nil && !r.Partial() && b.Fill(have) > 0 {
				args, n = b.Request(b.Next()), b.Skip()
				whole = true
			} else {
				n, whole, err = r.Parse(have)
				args = r.Args
			}
			have = have[n:]
			if err != nil {
				return append(all, err.Error())
			}
			if !whole {
				break
			}
			text := ""
			for _, a := range args {
				text += string(a) + "\x00"
			}
			all = append(all, text)
		}
		if len(in) == 0 {
			return all
		}
		part = min(part, len(in))
		if room := r.Room(); len(have) == 0 && len(room) > 0 {
			n := copy(room, in[:part])
			r.Filled(n)
			in = in[n:]
			continue
		}
		have, in = append(slices.Clone(have), in[:part]...), in[part:]
	}
}

// FuzzValue checks that ParseValue returns a valid length, and reports every proper prefix of a reply as incomplete.
func FuzzValue(f *testing.F) {
	f.Add([]byte("*2\r\n$1\r\na\r\n:12\r\n"))
	f.Add([]byte("%1\r\n+a\r\n~2\r\n,1.5\r\n_\r\n"))
	f.Add([]byte("$-1\r\n*-1\r\n=5\r\ntxt:a\r\n"))
	f.Add([]byte("$9223372036854775807\r\n"))
	f.Add([]byte("%4611686018427387904\r\n"))
	f.Add([]byte("=1\r\na\r\n"))
	f.Fuzz(func(t *testing.T, in []byte) {
		v, n, err := ParseValue(in)
		if n < 0 || n > len(in) || n > 0 && err != nil {
			t.Fatalf("%d of %d bytes, error %v", n, len(in), err)
		}
		if n == 0 {
			return
		}
		new(Writer).Value(v)
		for short := range n {
			if _, m, err := ParseValue(in[:short]); m != 0 || err != nil {
				t.Fatalf("the first %d of its %d bytes were parsed as %d bytes, error %v", short, n, m, err)
			}
		}
	})
}
