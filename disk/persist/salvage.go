package persist

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/pandabeardb/panda/slab"
)

// salvage reports damage. The lost records may have used sequence numbers.
func (k *Keyspace) salvage(damage error) {
	k.ahead = sequencesSalvaged
	k.config.Salvage(damage)
}

// hasSalvaged reports whether Open has skipped damage, and has yet to take the snapshot that follows.
func (k *Keyspace) hasSalvaged() bool { return k.ahead == sequencesSalvaged }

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
