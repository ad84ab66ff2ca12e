package rdb

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/slab/object"
)

// ziplistOf packs strings as Redis did before version 7.
func ziplistOf(parts ...string) string {
	b, before, last := make([]byte, ziplistHead), 0, ziplistHead
	le, be := binary.LittleEndian, binary.BigEndian
	for _, part := range parts {
		last = len(b)
		if before < 254 {
			b = append(b, byte(before))
		} else {
			b = le.AppendUint32(append(b, 254), uint32(before))
		}
		v, isInt := object.ParseInt([]byte(part))
		switch n := len(part); {
		case isInt && v >= 0 && v <= 12:
			b = append(b, 0xf1+byte(v))
		case isInt && v == int64(int8(v)):
			b = append(b, 0xfe, byte(v))
		case isInt && v == int64(int16(v)):
			b = le.AppendUint16(append(b, 0xc0), uint16(v))
		case isInt && v >= -1<<23 && v < 1<<23:
			b = append(b, 0xf0, byte(v), byte(v>>8), byte(v>>16))
		case isInt && v == int64(int32(v)):
			b = le.AppendUint32(append(b, 0xd0), uint32(v))
		case isInt:
			b = le.AppendUint64(append(b, 0xe0), uint64(v))
		case n < 1<<6:
			b = append(append(b, byte(n)), part...)
		case n < 1<<14:
			b = append(append(b, 0x40|byte(n>>8), byte(n)), part...)
		default:
			b = append(be.AppendUint32(append(b, 0x80), uint32(n)), part...)
		}
		before = len(b) - last
	}
	b = append(b, packedEnd)
	le.PutUint32(b, uint32(len(b)))
	le.PutUint32(b[4:], uint32(last))
	le.PutUint16(b[8:], uint16(len(parts)))
	return string(b)
}

func zipmapOf(pairs ...string) string {
	b := []byte{byte(len(pairs) / 2)}
	for i, s := range pairs {
		if len(s) < 254 {
			b = append(b, byte(len(s)))
		} else {
			b = binary.LittleEndian.AppendUint32(append(b, 254), uint32(len(s)))
		}
		if i%2 == 1 { // some free bytes
			b = append(append(append(b, 3), s...), "old"...)
		} else {
			b = append(b, s...)
		}
	}
	return string(append(b, packedEnd))
}

func stringsOf(parts ...string) (b []byte) {
	for _, s := range parts {
		b = append(appendLength(b, uint64(len(s))), s...)
	}
	return b
}

// streamOf encodes a stream of three entries as the kind k, with a group in which one entry is pending.
func streamOf(k kind) []byte {
	s := newKeyspaceOf(func(s *object.Space, name []byte) {
		x, _ := s.EditStream(name)
		for i := range uint64(3) {
			x.Add(object.ID{MS: 5, Seq: i + 1}, object.AppendField(object.AppendField(nil, []byte("f")), fmt.Append(nil, i)))
		}
	})
	defer s.store.Close()
	s.Lock([]byte("k"), nowMS)
	defer s.Unlock()
	var e Encoder
	nodes := e.appendNodes(s.View([]byte("k")).Stream())
	b := append(appendLength(nil, uint64(nodes)), e.nodes...)
	last := object.ID{MS: 5, Seq: 3}
	b = appendID(appendLength(b, 3), last)
	if k > kindStream {
		b = appendLength(appendID(appendID(b, object.ID{MS: 5, Seq: 1}), object.ID{}), 3)
	}
	b = appendID(append(append(b, 1), stringsOf("group")...), last)
	if k > kindStream {
		b = appendLength(b, 3)
	}
	le := binary.LittleEndian
	b = append(le.AppendUint64(appendRawID(append(b, 1), object.ID{MS: 5, Seq: 2}), nowMS), 7)
	b = le.AppendUint64(append(append(b, 1), stringsOf("consumer")...), nowMS)
	if k == kindStream3 {
		b = le.AppendUint64(b, nowMS)
	}
	return appendRawID(append(b, 1), object.ID{MS: 5, Seq: 2})
}

func newKeyspaceOf(f func(s *object.Space, name []byte)) *keyspace {
	k := newKeyspace(nil)
	k.Lock([]byte("k"), nowMS)
	f(k.Space, []byte("k"))
	k.Unlock()
	return k
}

// oldForms returns values in the encodings of earlier and later Redis versions.
func oldForms() map[kind][]byte {
	list := texts()
	list = list[:len(list)&^1]
	var members, scores []string
	for i, s := range list[:24] {
		members, scores = append(members, s), append(scores, s, fmt.Sprint(float64(i)/4))
	}
	quick := appendLength(nil, 2)
	quick = append(quick, stringsOf(ziplistOf(list[:10]...), ziplistOf(list[10:]...))...)
	text := []byte{4}
	for i, score := range []string{"1.5", "-3e10", "", ""} {
		text = append(text, stringsOf(fmt.Sprint("m", i))...)
		if score == "" {
			text = append(text, byte(252+i)) // inf and -inf
		} else {
			text = append(append(text, byte(len(score))), score...)
		}
	}
	var pack listpack
	pack.begin()
	for _, m := range members {
		pack.text([]byte(m))
	}
	pack.b = append(pack.b, packedEnd)
	ints := "\x08\x00\x00\x00\x02\x00\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00\x00\x00\x01\x00\x00\x00"
	return map[kind][]byte{
		kindListZiplist: stringsOf(ziplistOf(list...)), kindHashZiplist: stringsOf(ziplistOf(list...)), kindHashZipmap: stringsOf(zipmapOf(list...)),
		kindSortedZiplist: stringsOf(ziplistOf(scores...)), kindListZiplists: quick, kindSortedSetText: text, kindSetIntset: stringsOf(ints),
		kindStream: streamOf(kindStream), kindStream2: streamOf(kindStream2), kindStream3: streamOf(kindStream3), kindSetPacked: stringsOf(string(pack.b)),
	}
}

// Panda decodes each encoding to the same value as Redis 7.0 does.
func TestOldForms(t *testing.T) {
	c := startRedis(t, t.TempDir())
	var dump Dump
	var e Encoder
	k := newKeyspace(t)
	for form, value := range oldForms() {
		payload := appendFooter(append([]byte{byte(form)}, value...), 0)
		if err := dump.Open(payload); err != nil {
			t.Errorf("%d: %v", form, err)
			continue
		}
		k.Lock([]byte("k"), nowMS)
		must(t, dump.Restore(k.Space, []byte("k"), 0))
		must(t, k.End())
		ours := string(e.AppendDump(nil, k.View([]byte("k"))))
		k.Unlock()
		if reply := c.Call("restore", "ours", "0", ours, "replace"); reply[0] != '+' {
			t.Errorf("%d: ours: %s", form, reply)
		}
		if form == kindStream3 || form == kindSetPacked { // introduced by Redis 7.2
			continue
		}
		if reply := c.Call("restore", "theirs", "0", string(payload), "replace"); reply[0] != '+' {
			t.Errorf("%d: theirs: %s", form, reply)
		}
		if v := c.Value("debug", "digest-value", "ours", "theirs").Values; string(v[0].Text) != string(v[1].Text) {
			t.Errorf("%d: digests differ", form)
		}
		if c.Value("type", "ours").Text[0] == 's' && form <= kindStream3 && form >= kindStream && form != kindHashPacked {
			a, b := c.Call("xinfo", "stream", "ours", "full"), c.Call("xinfo", "stream", "theirs", "full")
			if string(a) != string(b) {
				t.Errorf("%d: %q\nwant\n%q", form, a, b)
			}
		}
	}
}

// FuzzDump checks that any RESTORE payload is either rejected or gives a valid value.
func FuzzDump(f *testing.F) {
	for form, value := range oldForms() {
		f.Add(append([]byte{byte(form)}, value...))
	}
	f.Add([]byte("\x00\x03abc"))
	f.Add([]byte("\x07\x81\x00\x00\x00\x00\x00\x00\x00\x00\x05\x03abc\x00"))
	k := newKeyspace(f)
	name := []byte("k")
	f.Fuzz(func(t *testing.T, value []byte) {
		var dump Dump
		if dump.Open(appendFooter(append([]byte(nil), value...), 0)) != nil {
			return
		}
		k.Lock(name, nowMS)
		defer k.Unlock()
		if err := dump.Restore(k.Space, name, 0); err != nil {
			return
		}
		must(t, k.End())
		if v := k.View(name); v != nil {
			again := new(Encoder).AppendDump(nil, v)
			must(t, dump.Open(again))
		}
		k.Remove(name)
	})
}

// FuzzReader checks that reading any file ends with an error or at the end of the dump.
func FuzzReader(f *testing.F) {
	head := "REDIS0010\xfa\x09redis-ver\x067.0.15\xfe\x00\xfb\x01\x00\xfc\x00\x00\x00\x00\x00\x01\x00\x00"
	for form, value := range oldForms() {
		f.Add(append([]byte(head+string([]byte{byte(form), 1, 'k'})), append(value, "\xff\x00\x00\x00\x00\x00\x00\x00\x00"...)...))
	}
	k := newKeyspace(f)
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := NewReader(newSlow(b), nil)
		if err != nil {
			return
		}
		for r.Next() {
			k.Lock(r.Name, nowMS)
			r.Restore(k.Space)
			k.Remove(r.Name)
			k.Unlock()
		}
		r.Err()
	})
}
