package syncmap

import (
	"maps"
	"sync"
	"testing"
)

func TestFirstUsersShareOneMap(t *testing.T) {
	for range 1000 {
		var m Map
		var users sync.WaitGroup
		for i := range 4 {
			users.Go(func() { m.Store(i, -i) })
		}
		users.Wait()
		m.Delete(0)
		if value, loaded := m.LoadOrStore(1, 5); !loaded || value != -1 {
			t.Fatalf("LoadOrStore returned %v, %v", value, loaded)
		}
		if value, ok := m.Load(2); !ok || value != -2 {
			t.Fatalf("Load returned %v, %v", value, ok)
		}
		if got := maps.Collect(m.Range); !maps.Equal(got, map[any]any{1: -1, 2: -2, 3: -3}) {
			t.Fatalf("the map has %v", got)
		}
	}
}
