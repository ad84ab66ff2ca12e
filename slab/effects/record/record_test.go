package record

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/internal/alloctest"
)

// sample returns record i of a group. The samples cycle through every kind, type and field.
func sample(group, i int) Record {
	r := Record{Kind: Kind(1 + i%int(kindEnd-1)), Stamp: uint64(group)<<14 | uint64(i), Key: fmt.Appendf(nil, "key:%d:%d", group, i)}
	if i%2 == 1 {
		r.ExpiryMS, r.Flags = 1_800_000_000_000+int64(i), uint32(i)
	}
	if i%3 == 1 {
		r.CAS, r.Bits, r.DB = 1<<63|uint64(i), 7, 15
	}
	switch r.Kind {
	case KindSet, KindState, KindChange, KindPart:
		r.Value = bytes.Repeat([]byte{byte('a' + group%26)}, (group*977+i*131)%3000)
		if r.Kind > KindState {
			r.Type = TypePacked
		}
	case KindFlushAll, KindDiscard:
		for slot := range 1 + i%9 {
			r.Value = AppendMark(r.Value, uint64(group)<<14|uint64(slot*7))
		}
	}
	return r
}

// typical returns a KindSet record with a 16-byte key and a 64-byte value.
func typical() Record {
	return Record{Kind: KindSet, Stamp: 77<<14 | 5, ExpiryMS: 1_800_000_000_000, Flags: 1,
		Key: []byte("key:000000000001"), Value: make([]byte, 64)}
}

func TestRecord(t *testing.T) {
	for i := range 60 {
		want := sample(7, i)
		b := Append([]byte("before"), &want)[6:]
		got, n, err := Parse(append(b, "behind"...))
		if err != nil || n != len(b) || !same(got, want) {
			t.Fatalf("%+v, %d, %v; wanted %+v, %d", got, n, err, want, len(b))
		}
		if kind, stamp, n := Peek(b); kind != want.Kind || stamp != want.Stamp || n != len(b) {
			t.Fatalf("peeked %d, %d, %d; wanted %+v, %d", kind, stamp, n, want, len(b))
		}
		pieces := AppendHead(nil, &want, len(want.Value))
		Seal(pieces, want.Value[:len(want.Value)/2], want.Value[len(want.Value)/2:])
		if !bytes.Equal(append(pieces, want.Value...), b) {
			t.Fatal("the record differs when it is sealed in pieces")
		}
		for cut := range b {
			if _, _, err := Parse(b[:cut]); !errors.Is(err, ErrDamaged) {
				t.Fatalf("cut to %d: %v", cut, err)
			}
		}
	}
}

// A record with an unknown kind, type or field is reported as a later version, not as damage.
func TestRecordOfLaterVersion(t *testing.T) {
	for _, change := range []func(b []byte){
		func(b []byte) { b[8] = byte(kindEnd) },
		func(b []byte) { b[9] = byte(typeEnd) },
		func(b []byte) { b[10] = fieldEnd },
	} {
		r := sample(1, 0)
		b := Append(nil, &r)
		change(b)
		Seal(b)
		if _, _, err := Parse(b); !errors.Is(err, ErrVersion) {
			t.Errorf("%v", err)
		}
	}
}

// The marks of a flush must be complete and in slot order, with at most one per slot.
func TestMarks(t *testing.T) {
	value := AppendMark(AppendMark(AppendMark(nil, 9<<14), 7<<14|5), 8<<14|slotMask)
	r := Record{Kind: KindFlushAll, Stamp: 9 << 14, Value: value}
	got, _, err := Parse(Append(nil, &r))
	if marks := slices.Collect(Marks(got.Value)); err != nil || !slices.Equal(marks, []uint64{9 << 14, 7<<14 | 5, 8<<14 | slotMask}) {
		t.Errorf("%x, %v", marks, err)
	}
	for name, value := range map[string][]byte{
		"cut off":  value[:len(value)-1],
		"twice":    AppendMark(slices.Clone(value), 10<<14|slotMask),
		"disorder": AppendMark(slices.Clone(value), 10<<14|6),
	} {
		r.Value = value
		if _, _, err := Parse(Append(nil, &r)); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v", name, err)
		}
		r.Kind = KindSet // as the value of a set, the same bytes are valid
		if _, _, err := Parse(Append(nil, &r)); err != nil {
			t.Errorf("%s, as a value: %v", name, err)
		}
		r.Kind = KindFlushAll
	}
}

func same(a, b Record) bool {
	keys := bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
	a.Key, a.Value, b.Key, b.Value = nil, nil, nil, nil
	return keys && fmt.Sprint(a) == fmt.Sprint(b)
}

// FuzzRecord checks that a parsed record survives a round trip through Append.
func FuzzRecord(f *testing.F) {
	for i := range 12 {
		r := sample(i, i)
		f.Add(Append(nil, &r))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) >= Head { // fix the checksum, which is not under test
			size := binary.LittleEndian.Uint32(b[4:])
			if size >= Head && int(size) <= len(b) {
				Seal(b[:size])
			}
		}
		r, n, err := Parse(b)
		if err != nil {
			if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrVersion) || n != 0 {
				t.Errorf("%d, %v", n, err)
			}
			return
		}
		again, m, err := Parse(Append(nil, &r))
		if err != nil || m > n || !same(r, again) {
			t.Errorf("%+v became %+v, %v", r, again, err)
		}
	})
}

// Encoding a record for a command and parsing one in recovery do not allocate.
func TestAllocations(t *testing.T) {
	r := typical()
	b := make([]byte, 0, 1<<10)
	alloctest.Zero(t, "Append", func() { b = Append(b[:0], &r) })
	alloctest.Zero(t, "AppendHead and Seal", func() {
		b = append(AppendHead(b[:0], &r, len(r.Value)), r.Value...)
		Seal(b)
	})
	alloctest.Zero(t, "Parse", func() { Parse(b) })
	alloctest.Zero(t, "ParseChecked", func() { ParseChecked(b) })
}

// BenchmarkAppendRecord measures the work that a loop does under a lock for each set.
func BenchmarkAppendRecord(b *testing.B) {
	r := typical()
	buffer := make([]byte, 0, 1<<20)
	b.ReportAllocs()
	for b.Loop() {
		if len(buffer)+256 > cap(buffer) {
			buffer = buffer[:0]
		}
		buffer = Append(buffer, &r)
	}
}

// BenchmarkAppendUnsealed measures the same without the checksum.
func BenchmarkAppendUnsealed(b *testing.B) {
	r := typical()
	buffer := make([]byte, 0, 1<<20)
	b.ReportAllocs()
	for b.Loop() {
		if len(buffer)+256 > cap(buffer) {
			buffer = buffer[:0]
		}
		buffer = append(AppendHead(buffer, &r, len(r.Value)), r.Value...)
	}
}

// BenchmarkSealLater measures computing the checksums outside the loop, which takes another pass over the records.
func BenchmarkSealLater(b *testing.B) {
	r := typical()
	var buffer []byte
	for len(buffer) < 1<<20 {
		buffer = append(AppendHead(buffer, &r, len(r.Value)), r.Value...)
	}
	rest := buffer
	for b.Loop() {
		if len(rest) == 0 {
			rest = buffer
		}
		_, _, n := Peek(rest)
		Seal(rest[:n])
		rest = rest[n:]
	}
}

func BenchmarkParseRecord(b *testing.B) {
	r := typical()
	one := Append(nil, &r)
	for b.Loop() {
		Parse(one)
	}
}

func BenchmarkParseChecked(b *testing.B) {
	r := typical()
	one := Append(nil, &r)
	for b.Loop() {
		ParseChecked(one)
	}
}

// TestChunk checks that records are the same no matter how their values are split into pieces.
func TestChunk(t *testing.T) {
	var want []Record
	var chunk Chunk
	var piece []byte
	for i := range 60 {
		r := sample(3, i)
		want = append(want, r)
		if i%7 != 0 || len(r.Value) == 0 {
			piece = Append(piece, &r)
			continue
		}
		from := len(piece)
		piece = AppendHead(piece, &r, len(r.Value))
		half := len(r.Value) / 2
		Seal(piece[from:], r.Value[:half], r.Value[half:])
		chunk.Pieces = append(chunk.Pieces, piece, r.Value[:half], r.Value[half:])
		piece = nil
	}
	chunk.Pieces = append(chunk.Pieces, piece)
	n, split := 0, 0
	for e := range chunk.All() {
		b := e.Bytes(nil)
		if r, size, err := Parse(b); err != nil || size != len(b) || !same(r, want[n]) || e.Kind != r.Kind || e.Stamp != r.Stamp {
			t.Fatalf("record %d: %+v, %v; wanted %+v", n, r, err, want[n])
		}
		if len(e.Pieces) > 1 {
			split++
		}
		n++
	}
	if n != len(want) || split == 0 {
		t.Errorf("%d records of %d, %d in pieces", n, len(want), split)
	}
}
