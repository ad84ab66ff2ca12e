package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/slab/effects/record"
)

// An archive may begin with the log of a node that was a replica.
func TestDiscardReachesTheFileOfItsSlot(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, slot := t.TempDir(), route.Slot([]byte("a")) // an odd slot
	must(os.Mkdir(filepath.Join(dir, keysDir), dirMode))
	w, err := newKeyWriter(dir, 1, &description{Bytes: keyFileBytes})
	must(err)
	var slots slotSet
	slots[slot] = true
	log := record.Append(nil, &record.Record{Kind: record.KindSet, Stamp: 5<<14 | uint64(slot), Key: []byte("a")})
	log = record.Append(log, &record.Record{Kind: record.KindDiscard, Value: record.AppendMark(nil, uint64(slot))})
	log = record.Append(log, &record.Record{Kind: record.KindSet, Stamp: 1<<14 | uint64(slot), Key: []byte("{a}new")})
	must(errors.Join(w.add(frameChanges, slots.filter(log)), w.finish()))
	r, err := newReplay(&w.node, 0)
	must(err)
	defer r.store.Close()
	must(r.load(t.Context(), filepath.Join(dir, w.node.Files[1].Name), new(Progress)))
	if n := r.store.Stats().Items; n != 1 {
		t.Errorf("%d keys are restored, want 1", n)
	}
}
