package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// An empty stream takes no memory until its container is closed, so only that step can fail.
func TestRestoreReportsAContainerThatCannotBeStored(t *testing.T) {
	const streams = slab.MinLimit / 200
	source := newKeyspace(t)
	for i := range streams {
		name := fmt.Appendf(nil, "%0200d", i)
		source.Lock(name, nowMS)
		s, err := source.EditStream(name)
		must(t, err)
		s.SetHead(object.ID{MS: 5}, object.ID{}, 1)
		source.Unlock()
	}
	var dump bytes.Buffer
	source.save(t, NewWriter(&dump))

	store, err := slab.New(slab.Config{LimitBytes: slab.MinLimit, StartMS: nowMS, Seed: 1, Shards: 4})
	must(t, err)
	defer store.Close()
	target := object.NewSpace(store, store.Handle(0), object.NewShared())
	r, err := NewReader(&dump, nil)
	must(t, err)
	restored := int64(0)
	for err == nil && r.Next() {
		target.Lock(r.Name, nowMS)
		if err = r.Restore(target); err == nil {
			restored++
		}
		target.Unlock()
	}
	if stored := store.Stats().Items; stored != restored || !errors.Is(err, object.ErrMemory) {
		t.Errorf("%d keys were reported as restored, %d are stored, and the error is %v", restored, stored, err)
	}
}
