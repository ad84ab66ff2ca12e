package persist

import (
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/slab"
)

type textJournal struct {
	mu                sync.Mutex
	restored, pending string
	changed, replaces bool
}

func (j *textJournal) RestoreJournal(entries []byte) { j.restored = string(entries) }

func (j *textJournal) HasJournalEntries() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.changed
}

func (j *textJournal) TakeJournalEntries(dst []byte) ([]byte, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.changed = false
	return append(dst, j.pending...), j.replaces
}

func TestJournalSurvivesCrashesAndSnapshots(t *testing.T) {
	disk, want := diotest.New(), ""
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	restart := func(entries string, replaces, snapshots bool) {
		store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, Loops: 1})
		must(err)
		defer store.Close()
		k, err := Open(Config{Disk: disk, Mode: ModeLog, Loops: 1, SegmentBytes: 1 << 20}, store)
		must(err)
		j := &textJournal{pending: entries, changed: true, replaces: replaces}
		if k.SetJournal(j); j.restored != want {
			t.Errorf("restored %d bytes, %.20q; want %d, %.20q", len(j.restored), j.restored, len(want), want)
		}
		if must(k.Sync()); snapshots {
			must(k.Snapshot())
		}
		if want += entries; replaces {
			want = entries
		}
		crashed := disk.Crash(diotest.Tears(0)[0])
		must(k.Close())
		k, err = Open(Config{Disk: disk, Mode: ModeLog, Loops: 1, SegmentBytes: 1 << 20, Held: k.Mark()}, store)
		must(err)
		if k.SetJournal(j); j.restored != want {
			t.Errorf("a saved store has the journal %.20q; want %.20q", j.restored, want)
		}
		must(k.Close())
		disk = crashed
	}
	restart("a", true, false)
	restart("b", false, true)
	restart("c", false, false)
	restart(strings.Repeat("long", journalRecordMax), true, false)
	restart("", true, false)
	restart("d", false, false)
}
