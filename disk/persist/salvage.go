package persist

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk/snapshot"
	"github.com/pandabeardb/panda/slab"
)

// salvage reports damage. The lost records may have used sequence numbers.
func (k *Keyspace) salvage(damage error) {
	k.ahead = sequencesSalvaged
	k.config.Salvage(damage)
}

// hasSalvaged reports whether Open has skipped damage, and has yet to take the snapshot that follows.
func (k *Keyspace) hasSalvaged() bool { return k.ahead == sequencesSalvaged }

// requireNextSnapshot names the snapshot that will end the salvage in the KEYSPACE file. It must precede every other change
// to the folder, because those remove the signs of a missing or truncated file. If the salvage is interrupted, the next
// start misses that snapshot instead.
func (k *Keyspace) requireNextSnapshot() error {
	serial, err := snapshot.NextSerial(k.disk, ".")
	if err != nil {
		return err
	}
	return k.changeFolder(func(m *manifest) { m.newest = serial })
}

// A keySet collects the descriptions of keys from several goroutines.
type keySet struct {
	mu    sync.Mutex
	names map[string]bool
}

func (s *keySet) add(key slab.Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[string]bool{}
	}
	s.names[fmt.Sprintf("%.250q", key.Bytes)] = true
}

// endSalvage removes the containers that lost changes have left empty. It reports those, and the keys with changes that
// did not fit.
func (k *Keyspace) endSalvage(misfits *keySet) {
	if !k.hasSalvaged() && len(misfits.names) == 0 {
		return
	}
	for _, key := range k.store.Handle(0).RemoveEmptyObjects() {
		misfits.add(key)
	}
	for _, name := range slices.Sorted(maps.Keys(misfits.names)) {
		k.salvage(fmt.Errorf("the key %s has lost changes, and its later changes did not fit", name))
	}
}
