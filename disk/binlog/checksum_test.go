package binlog

import (
	"bytes"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/personality"
)

// A stream gets the same checksums however it is split.
func TestChecksummer(t *testing.T) {
	events := AppendXID(AppendStop(AppendRotate(nil, Header{}, "log.000002", 4), Header{}), Header{}, 7)
	want, err := AppendPlaced(nil, events, 100, true)
	if first, _, _ := CutEvent(want); err != nil || len(want) != len(events)+3*checksumSize || !(Format{Checksum: true}).IsIntact(first) {
		t.Fatalf("%x, %v", want, err)
	}
	for size := 1; size <= len(events); size++ {
		var got bytes.Buffer
		c := checksummer{to: &got, offset: 100}
		for piece := range slices.Chunk(events, size) {
			c.Write(piece)
		}
		if !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("pieces of %d bytes: %x, want %x", size, &got, want)
		}
	}
}

func TestPreviousGTIDs(t *testing.T) {
	a, b := gtid.UUID{1}, gtid.UUID{2}
	set := gtid.Set{}.With(gtid.ID{Source: a, Number: 1}).With(gtid.ID{Source: a, Number: gtid.NumberMax}).With(gtid.ID{Source: b, Number: 5})
	event := AppendPreviousGTIDs(nil, Header{}, set)
	for n := range len(event) + 1 {
		if got, err := ParsePreviousGTIDs(event[:n]); (err == nil) != (n == len(event)) || err == nil && got.String() != set.String() {
			t.Errorf("%d of %d bytes: %s, %v", n, len(event), got, err)
		}
	}
}

func TestNumberingDoesNotAllocate(t *testing.T) {
	l := newLog(LogOptions{Personality: personality.MySQL84}, nil)
	g, settings := &Group{Head: AppendXID(nil, Header{}, 1)}, &LogSettings{AssignsGTIDs: true, Source: gtid.UUID{1}}
	allocations := testing.AllocsPerRun(999, func() {
		l.Number(g, settings)
		l.EndNumbering(true)
	})
	if got := l.History().Executed().String(); allocations != 0 || got != settings.Source.String()+":1-1000" {
		t.Errorf("%v allocations; executed: %s", allocations, got)
	}
}
