package topology

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
)

// FuzzState reads its input as a state, as a delta and as a slot table. What is accepted must read back.
func FuzzState(f *testing.F) {
	base := &State{Epoch: 3, Cluster: "c", Copies: 2, Members: []Member{{ID: 1, Address: "a:1", Phase: Serving}}, Voters: []route.NodeID{1}}
	next := *base
	next.MySQL, next.Keys = &MySQL{}, [][]byte{{1}}
	next.Table = new(route.Table).With(4, []uint16{0, route.Slots - 1}, func(uint16) []route.NodeID { return []route.NodeID{1, 2} })
	state, _ := base.MarshalBinary()
	delta, _ := base.EncodeDelta(&next)
	table, _ := new(route.Table).MarshalBinary()
	for _, data := range [][]byte{state, delta, table} {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if s := new(State); s.UnmarshalBinary(data) == nil {
			checkEncoding(t, s)
		}
		if s, err := base.ApplyDelta(data); err == nil {
			checkEncoding(t, s)
		}
		if table := new(route.Table); table.UnmarshalBinary(data) == nil {
			checkEncoding(t, &State{Target: table})
		}
		if after, _ := base.MarshalBinary(); !bytes.Equal(after, state) {
			t.Fatal("the delta has changed its base")
		}
	})
}

func checkEncoding(t *testing.T, s *State) {
	var again State
	encoded, err := s.MarshalBinary()
	if err == nil {
		err = again.UnmarshalBinary(encoded)
	}
	if second, _ := again.MarshalBinary(); err != nil || !bytes.Equal(second, encoded) {
		t.Fatalf("%+v reads back as %+v, %v", s, again, err)
	}
}
