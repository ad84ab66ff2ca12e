package replication

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/rdb"
	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/effects"
	"github.com/pandabeardb/panda/slab/effects/record"
	"github.com/pandabeardb/panda/slab/object"
)

// A sliceTier is a tier whose references are indexes. A nil value has been dropped.
type sliceTier struct {
	values [][]byte
	err    error // the result of every read
}

func (s *sliceTier) Append(_ slab.TierKind, _, _ []byte, pieces [][]byte) (slab.TierRef, bool) {
	s.values = append(s.values, slices.Concat(pieces...))
	return slab.TierRef{Page: uint32(len(s.values) - 1)}, true
}

func (s *sliceTier) Delete(ref slab.TierRef, _, _, _ int) { s.values[ref.Page] = nil }
func (s *sliceTier) IsNearlyFull() bool                   { return false }
func (s *sliceTier) Live(ref slab.TierRef) bool           { return s.values[ref.Page] != nil }

func (s *sliceTier) Read(ref slab.TierRef, _, _, _ int, use func([]byte)) error {
	if !s.Live(ref) {
		return errors.New("dropped")
	}
	if s.err == nil {
		use(s.values[ref.Page])
	}
	return s.err
}

// TestReplicaGetsValuesOnFlash checks both parts of a full sync: the dump, and the keys that are sent whole after it.
func TestReplicaGetsValuesOnFlash(t *testing.T) {
	const nowMS, count = 1_800_000_000_000, 40
	store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: 1, StartMS: nowMS, Evict: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	tier, shared, h := new(sliceTier), object.NewShared(), store.Handle(0)
	store.UseTier(tier, slab.TierRules{})
	f := NewFeed(effects.New(store, effects.Config{Loops: 1}), shared.Databases, 1<<20, func() {})
	defer f.Close()
	f.Dumped()
	value := strings.Repeat("v", 100)
	for i := range count {
		k := h.Key(0, fmt.Append(nil, i))
		past := slab.Past{Stamp: uint64(i+1)<<slotBits | uint64(k.Slot), Marks: slab.MarkEvictable, Value: []byte(value)}
		if err := h.Restore([]slab.Change{{Key: k, Kind: slab.KindSet, Past: past}}, nowMS); err != nil {
			t.Fatal(err)
		}
	}
	if h.Tick(nowMS); len(tier.values) != count {
		t.Fatalf("%d values are on flash", len(tier.values))
	}
	tier.values[0] = nil

	sync := func() (dump, stream string, turns int, dumpErr, streamErr error) {
		var file bytes.Buffer
		zero := func() int64 { return 0 }
		k := rdb.Keyspace{Store: store, Objects: shared, Changes: zero, UsedBytes: zero, Plain: func() bool { return true }}
		dumpErr = k.Begin(&file, false).Finish(false, func(int64, rdb.Progress) bool { return true })
		for i := range count {
			f.send(key{0, fmt.Sprint(i)})
		}
		var out []byte
		f.encoder.Plain = true
		for space, more := object.NewSpace(store, h, shared), true; more; turns++ {
			out, more, streamErr = f.Append(out, space, nowMS)
		}
		return file.String(), string(out), turns, dumpErr, streamErr
	}
	dump, stream, turns, dumpErr, streamErr := sync()
	if got := strings.Count(dump, value); got != count-1 || dumpErr != nil {
		t.Errorf("the dump has %d values: %v", got, dumpErr)
	}
	payload := string(f.encoder.AppendStringDump(nil, []byte(value)))
	if got := strings.Count(stream, payload); got != count-1 || !strings.Contains(stream, "DEL") || turns < 3 || streamErr != nil {
		t.Errorf("the stream has %d values after %d turns: %v", got, turns, streamErr)
	}
	if err := new(rdb.Dump).Open([]byte(payload)); err != nil {
		t.Error(err)
	}
	tier.err = errors.New("an I/O error")
	if _, _, _, dumpErr, streamErr := sync(); !errors.Is(dumpErr, tier.err) || !errors.Is(streamErr, tier.err) {
		t.Errorf("with a failing disk: %v and %v", dumpErr, streamErr)
	}
}

// A container that exceeds one record continues in records with the same stamp. They are not repetitions.
func TestLaterPartsAreNotSkipped(t *testing.T) {
	tr, k := translator{held: map[key]*held{}}, key{0, "list"}
	r := record.Record{Kind: record.KindSet, Type: record.TypePacked, Stamp: 1 << slotBits, Key: []byte(k.name)}
	r.Value = []byte{byte(object.TypeList), 0, byte(object.SpliceList), 0, 0, 1, 1, 'a'}
	if !tr.change(0, k, &r) {
		t.Fatal("the first part was not translated")
	}
	r.Kind, r.Value = record.KindPart, []byte{byte(object.TypeList), 0, byte(object.SpliceList), 1, 0, 1, 1, 'b'}
	if tr.change(0, k, &r) {
		t.Error("the key is not sent whole")
	}
}

// memcached's decr pads a shorter number with spaces. A replica would refuse INCR on such a value.
func TestReplicaGetsNumbersWithoutPadding(t *testing.T) {
	const nowMS = 1_800_000_000_000
	for marks, want := range map[slab.Marks]string{slab.MarkPadded: "9", 0: "9  "} {
		store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: 1, StartMS: nowMS})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		shared, h := object.NewShared(), store.Handle(0)
		k := h.Key(0, []byte("n"))
		past := slab.Past{Stamp: 1<<slotBits | uint64(k.Slot), Marks: marks, Value: []byte("9  ")}
		if err := h.Restore([]slab.Change{{Key: k, Kind: slab.KindSet, Past: past}}, nowMS); err != nil {
			t.Fatal(err)
		}

		var file bytes.Buffer
		zero := func() int64 { return 0 }
		keys := rdb.Keyspace{Store: store, Objects: shared, Changes: zero, UsedBytes: zero, Plain: func() bool { return true }}
		if err := keys.Begin(&file, false).Finish(false, func(int64, rdb.Progress) bool { return true }); err != nil {
			t.Fatal(err)
		}
		r, err := rdb.NewReader(&file, nil)
		if err != nil || !r.Next() {
			t.Fatal("the dump has no key:", err)
		}
		if got, err := r.AppendDump(nil); !bytes.Equal(got, new(rdb.Encoder).AppendStringDump(nil, []byte(want))) {
			t.Errorf("the dump has %q, want the value %q: %v", got, want, err)
		}

		var tr translator
		tr.change(0, key{0, "n"}, &record.Record{Kind: record.KindSet, Bits: uint32(marks), Key: k.Bytes, Value: past.Value})
		if !strings.HasSuffix(string(tr.out.Buf), "\n"+want+"\r\n") {
			t.Errorf("the stream has %q, want the value %q", tr.out.Buf, want)
		}
	}
}
