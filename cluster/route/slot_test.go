package route_test

import (
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/alloctest"
)

func TestSlot(t *testing.T) {
	for key, want := range map[string]uint16{ // the results of Redis's CLUSTER KEYSLOT
		"123456789": 0x31c3, "foo": 12182, "{foo}bar": 12182, "a{foo}{bar}": 12182, "": 0, "{}": 15257, "a{}b": 13694,
	} {
		if got := route.Slot([]byte(key)); got != want {
			t.Errorf("slot of %q is %d, want %d", key, got, want)
		}
	}
}

func TestLookupAllocatesNothing(t *testing.T) {
	var r route.Router
	r.Store(route.Place(nil, hosts(3), 2))
	key := []byte("user:1234567890{tag")
	alloctest.Zero(t, "lookup", func() {
		if r.Load().Owner(route.Slot(key)) == 0 {
			t.Fatal("no owner")
		}
		if len(r.Load().Replicas(route.Slot(key))) != 2 {
			t.Fatal("no replicas")
		}
	})
}

func BenchmarkLookup(b *testing.B) {
	var r route.Router
	r.Store(route.Place(nil, hosts(3), 2))
	key := []byte("user:1234567890:name")
	for b.Loop() {
		_ = r.Load().Owner(route.Slot(key))
	}
}
