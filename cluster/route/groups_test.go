package route

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// inRacks returns one candidate for each letter, in the rack that the letter names.
func inRacks(racks string) (list []Candidate) {
	for i, rack := range racks {
		list = append(list, Candidate{ID: NodeID(i + 1), Host: fmt.Sprint("host", i), Rack: string(rack)})
	}
	return list
}

// placeOneByOne adds groups one at a time, as happens when shards are created.
func placeOneByOne(groups int, nodes []Candidate) (rows [][]NodeID) {
	for range groups {
		rows = placeFrom(append(rows, nil), nodes, 3)
	}
	return rows
}

func countGroups(rows [][]NodeID, nodes int) (replicas, leaders []int) {
	replicas, leaders = make([]int, nodes), make([]int, nodes)
	for _, row := range rows {
		leaders[row[0]-1]++
		for _, id := range row {
			replicas[id-1]++
		}
	}
	return replicas, leaders
}

func countMoved(before, after [][]NodeID) (n int) {
	for g, row := range after {
		for _, id := range row {
			if !slices.Contains(before[g], id) {
				n++
			}
		}
	}
	return n
}

func TestGroupsAreEvenAsFarAsRacksAllow(t *testing.T) {
	for racks, want := range map[string][]int{
		"aaaaa": {19, 20, 20, 20, 20}, "aabbc": {16, 16, 17, 17, 33}, "aabbcc": {16, 16, 16, 17, 17, 17}, "abcd": {24, 25, 25, 25},
	} {
		replicas, leaders := countGroups(placeOneByOne(33, inRacks(racks)), len(racks))
		if slices.Sort(replicas); !slices.Equal(replicas, want) || slices.Max(leaders)-slices.Min(leaders) > 1 {
			t.Errorf("racks %s: replicas %v, want %v; leaders %v", racks, replicas, want, leaders)
		}
	}
}

func TestGroupsMoveOnlyWhatTheyMust(t *testing.T) {
	for _, racks := range []string{"aaaa", "aaaaaa", "aabbcc", "aabbca", "abcdef", "aaaaaaaaaaa"} {
		nodes := inRacks(racks)
		last := len(nodes) - 1
		before := placeOneByOne(33, nodes[:last])
		joined := placeFrom(before, nodes, 3)
		replicas, _ := countGroups(joined, len(nodes))
		if moved := countMoved(before, joined); moved != replicas[last] {
			t.Errorf("racks %s: a join moves %d replicas for a share of %d", racks, moved, replicas[last])
		}
		if moved := countMoved(joined, placeFrom(joined, nodes[1:], 3)); moved > replicas[0]+1 {
			t.Errorf("racks %s: a leave moves %d replicas for a share of %d", racks, moved, replicas[0])
		}
	}
}

func TestReserveNodeIsUsedOnlyIfNeeded(t *testing.T) {
	nodes := inRacks("aaaa")
	rows := placeOneByOne(8, nodes[:3])
	nodes[0].Reserve, nodes[0].LeaderRank = true, 1
	if replicas, leaders := countGroups(placeFrom(rows, nodes[:3], 3), 3); replicas[0] != 8 || leaders[0] != 0 {
		t.Errorf("without a spare node, the reserve node has %d replicas and leads %d groups", replicas[0], leaders[0])
	}
	if replicas, _ := countGroups(placeFrom(rows, nodes, 3), 4); replicas[0] != 0 {
		t.Errorf("with a spare node, the reserve node keeps %d replicas", replicas[0])
	}
}

// After any change of members, groups are spread as widely as possible, and the placement is a fixed point.
func TestGroupsAfterRandomChanges(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	rows := make([][]NodeID, 12)
	var all []Candidate
	for id := range NodeID(9) {
		all = append(all, Candidate{ID: id + 1, Host: fmt.Sprint(id % 8), Rack: fmt.Sprint(id % 4), DataCenter: fmt.Sprint(id % 2)})
	}
	for step := range 300 {
		nodes := slices.DeleteFunc(slices.Clone(all), func(Candidate) bool { return rng.IntN(3) == 0 })
		replicas := 1 + 2*rng.IntN(3)
		rows = placeFrom(rows, nodes, replicas)
		if again := placeFrom(rows, nodes, replicas); !reflect.DeepEqual(again, rows) {
			t.Fatalf("step %d: %v changes to %v", step, rows, again)
		}
		for name, label := range map[string]func(Candidate) string{
			"hosts": func(c Candidate) string { return c.Host }, "data centers": func(c Candidate) string { return c.DataCenter },
		} {
			for _, row := range rows {
				there, used := map[string]bool{}, map[string]bool{}
				for _, c := range nodes {
					if there[label(c)] = true; slices.Contains(row, c.ID) {
						used[label(c)] = true
					}
				}
				if len(used) != min(len(there), replicas) {
					t.Fatalf("step %d: %v is in %d of %d %s", step, row, len(used), len(there), name)
				}
			}
		}
	}
}

// placeFrom places groups whose replicas all exist.
func placeFrom(old [][]NodeID, nodes []Candidate, replicas int) [][]NodeID {
	return PlaceGroups(old, nodes, replicas, func(g int, id NodeID) bool { return slices.Contains(old[g], id) })
}

// A dead node is removed a moment before its replacement arrives.
func TestReplacementTakesTheDeadNodesGroups(t *testing.T) {
	for _, racks := range []string{"aaaaaa", "abcbca", "aaaaaaaaa"} {
		nodes := inRacks(racks)
		last := len(nodes) - 1
		before := placeOneByOne(33, nodes[:last])
		after := PlaceGroups(placeFrom(before, nodes[1:last], 3), nodes[1:], 3, func(g int, id NodeID) bool { return slices.Contains(before[g], id) })
		if replicas, _ := countGroups(before, last); countMoved(before, after) > replicas[0]+1 {
			t.Errorf("racks %s: %d replicas moved to replace %d lost replicas", racks, countMoved(before, after), replicas[0])
		}
	}
}
