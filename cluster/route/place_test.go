package route_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

// hosts returns n equal members, each with its own host and rack.
func hosts(n int) (list []route.Member) {
	for i := range n {
		list = append(list, route.Member{ID: route.NodeID(i + 1), Capacity: 1, Host: fmt.Sprint("h", i), Rack: fmt.Sprint("r", i)})
	}
	return list
}

// places counts the distinct hosts, racks and data centers of a slot's replicas.
func places(t *route.Table, slot uint16, members []route.Member) (h, r, d int) {
	host, rack, center := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, id := range t.Replicas(slot) {
		m := members[slices.IndexFunc(members, func(m route.Member) bool { return m.ID == id })]
		host[m.Host], rack[m.DataCenter+"/"+m.Rack], center[m.DataCenter] = true, true, true
	}
	return len(host), len(rack), len(center)
}

func TestPlaceEqualHosts(t *testing.T) {
	for _, n := range []int{1, 2, 3, 5, 12, 60} {
		for copies := 1; copies <= 3; copies++ {
			members := hosts(n)
			table := route.Place(nil, members, copies)
			want := min(copies, n)
			for _, m := range members {
				owned, replicas := table.Count(m.ID)
				if fair := route.Slots * want / n; replicas < fair-1 || replicas > fair+1 {
					t.Errorf("%d nodes, %d copies: node %d has %d replicas, want %d", n, copies, m.ID, replicas, fair)
				}
				if fair := route.Slots / n; owned < fair*95/100-1 || owned > fair*105/100+1 {
					t.Errorf("%d nodes, %d copies: node %d owns %d slots, want %d", n, copies, m.ID, owned, fair)
				}
			}
			for s := range uint16(route.Slots) {
				if h, _, _ := places(table, s, members); h != want {
					t.Fatalf("%d nodes, %d copies: slot %d is on %d hosts", n, copies, s, h)
				}
			}
		}
	}
}

// TestGrowthMovesTheLeast adds and removes members at random, and checks that no more replicas move than necessary.
func TestGrowthMovesTheLeast(t *testing.T) {
	testenv.LongOnly(t)
	for seed := range uint64(6) {
		rng := rand.New(rand.NewPCG(seed, 1))
		members := hosts(3 + rng.IntN(4))
		next := len(members)
		table := route.Place(nil, members, 2)
		for step := range 12 {
			least, before := 0, table
			if len(members) > 3 && rng.IntN(2) == 0 {
				gone := rng.IntN(len(members))
				_, least = table.Count(members[gone].ID)
				members = slices.Delete(members, gone, gone+1)
			} else {
				next++
				members = append(members, route.Member{ID: route.NodeID(next), Capacity: 1, Host: fmt.Sprint("h", next), Rack: fmt.Sprint("r", next)})
				least = 2 * route.Slots / len(members)
			}
			table = route.Place(before, members, 2)
			if moved := table.Moved(before); moved > least*11/10 {
				t.Errorf("seed %d, step %d: %d replicas moved, but %d would be enough", seed, step, moved, least)
			}
			if again := route.Place(table, members, 2); again.Moved(table) != 0 {
				t.Errorf("seed %d, step %d: a balanced table was changed", seed, step)
			}
		}
	}
}

// TestDeadMemberSlotsSpreadEvenly checks that a dead member's slots are spread over all other members, even if the cluster has grown one
// node at a time.
func TestDeadMemberSlotsSpreadEvenly(t *testing.T) {
	members := hosts(5)
	var table *route.Table
	for n := 1; n <= len(members); n++ {
		table = route.Place(table, members[:n], 2)
	}
	heirs := map[route.NodeID]int{}
	for slot := range uint16(route.Slots) {
		if row := table.Replicas(slot); row[0] == 3 {
			heirs[row[1]]++
		}
	}
	lost, _ := table.Count(3)
	for _, id := range []route.NodeID{1, 2, 4, 5} {
		if got := heirs[id]; got < lost/4*7/10 || got > lost/4*13/10 {
			t.Errorf("node %d, one of four, gets %d of %d slots", id, got, lost)
		}
	}
}

func TestPlaceRacksAndCapacity(t *testing.T) {
	var members []route.Member
	for i := range 12 {
		members = append(members, route.Member{
			ID: route.NodeID(i + 1), Capacity: int64(1 + i/3%2), Host: fmt.Sprint("h", i), Rack: fmt.Sprint("r", i%3), DataCenter: "a",
		})
	}
	table := route.Place(nil, members, 3)
	for s := range uint16(route.Slots) {
		if _, r, _ := places(table, s, members); r != 3 {
			t.Fatalf("slot %d is in %d racks of 3", s, r)
		}
	}
	for _, m := range members {
		want := route.Slots * int(m.Capacity) / 6 // a rack has capacity 6, and holds one copy of every slot
		if _, got := table.Count(m.ID); got < want*97/100 || got > want*103/100 {
			t.Errorf("node %d has %d replicas, want %d", m.ID, got, want)
		}
	}
}

func TestPlaceDataCentersAndSharedHosts(t *testing.T) {
	var members []route.Member
	for i := range 8 { // four hosts with two processes each, two hosts in each data center
		members = append(members, route.Member{
			ID: route.NodeID(i + 1), Capacity: 1, Host: fmt.Sprint("h", i/2), Rack: "r", DataCenter: fmt.Sprint("d", i/4),
		})
	}
	table := route.Place(nil, members, 3)
	for s := range uint16(route.Slots) {
		if h, _, d := places(table, s, members); h != 3 || d != 2 {
			t.Fatalf("slot %d is on %d hosts and in %d data centers", s, h, d)
		}
	}
	if copies := len(route.Place(nil, members[:2], 3).Replicas(0)); copies != 1 {
		t.Errorf("one host has %d copies", copies)
	}
}

func TestTableBinary(t *testing.T) {
	table := route.Place(nil, hosts(5), 3)
	table.Epoch = 9
	b, err := table.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	var got route.Table
	if err := got.UnmarshalBinary(b); err != nil || got != *table {
		t.Errorf("the decoded table differs from the encoded one: %v", err)
	}
	for _, bad := range [][]byte{nil, b[:8], b[:len(b)-1], append(slices.Clone(b[:8]), 9)} {
		if got.UnmarshalBinary(bad) == nil {
			t.Errorf("%d bytes were accepted as a table", len(bad))
		}
	}
	var r route.Router
	if !r.Store(table) || r.Store(table) || r.Load() != table {
		t.Error("Store must accept a table exactly once")
	}
}
