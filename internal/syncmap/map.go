package syncmap

import (
	"sync"
	"sync/atomic"
)

// A Map works like a sync.Map. The zero value is empty.
type Map struct {
	inner atomic.Value // a *sync.Map, from the first use on
}

func inner(m *Map) *sync.Map {
	if made, ok := m.inner.Load().(*sync.Map); ok {
		return made
	}
	m.inner.CompareAndSwap(nil, new(sync.Map))
	return m.inner.Load().(*sync.Map)
}

// Load returns the value of a key.
func (m *Map) Load(key any) (value any, ok bool) { return inner(m).Load(key) }

// Store sets the value of a key.
func (m *Map) Store(key, value any) { inner(m).Store(key, value) }

// LoadOrStore returns the value of a key. If there is none, it stores and returns the given one.
func (m *Map) LoadOrStore(key, value any) (actual any, loaded bool) {
	return inner(m).LoadOrStore(key, value)
}

// Delete removes a key.
func (m *Map) Delete(key any) { inner(m).Delete(key) }

// Range calls yield for each entry, until it returns false.
func (m *Map) Range(yield func(key, value any) bool) { inner(m).Range(yield) }
