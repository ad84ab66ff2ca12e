package route

import (
	"cmp"
	"slices"
)

// A Candidate is a node that may hold replicas of consensus groups.
type Candidate struct {
	ID         NodeID
	Host       string
	Rack       string
	DataCenter string
	Reserve    bool // the node gets a replica only if the group would otherwise have too few
	LeaderRank int  // the group's leader is chosen among the replicas with the lowest rank
}

// PlaceGroups assigns the replicas of a few consensus groups to nodes, changing the old placement as little as
// possible. Each row starts with the group's leader. PlaceGroups is idempotent. The callback `exists` reports whether a
// replica in the old placement has been copied yet; an uncopied replica is cheaper to move.
//
// Place is unsuitable here, because it is designed for 16,384 slots and balances them only approximately. Here each
// replica is a whole data directory, and each group must survive the loss of a rack.
func PlaceGroups(old [][]NodeID, candidates []Candidate, replicas int, exists func(group int, id NodeID) bool) [][]NodeID {
	p := &groupPlan{exists: exists, nodes: slices.Clone(candidates), loads: make([]int, len(candidates)), rows: make([][]int, len(old))}
	slices.SortFunc(p.nodes, func(a, b Candidate) int { return cmp.Compare(a.ID, b.ID) })
	for g, row := range old {
		for _, id := range row {
			if n := slices.IndexFunc(p.nodes, func(c Candidate) bool { return c.ID == id }); n >= 0 && p.fits(g, -1, n) {
				p.rows[g] = append(p.rows[g], n)
				p.loads[n]++
			}
		}
	}
	for g := range p.rows {
		p.resize(g, replicas)
	}
	for p.moveReplica() {
	}
	p.chooseLeaders()
	placed := make([][]NodeID, len(old))
	for g, row := range p.rows {
		for _, n := range row {
			placed[g] = append(placed[g], p.nodes[n].ID)
		}
	}
	return placed
}

// A groupPlan is a placement under construction. Nodes are numbered by their position in the list.
type groupPlan struct {
	nodes  []Candidate
	loads  []int // replicas per node
	rows   [][]int
	exists func(group int, id NodeID) bool
}

// fits reports whether node n's host has no replica of group g. The replica at index `but` is ignored.
func (p *groupPlan) fits(g, but, n int) bool {
	for c, other := range p.rows[g] {
		if c != but && p.nodes[other].Host == p.nodes[n].Host {
			return false
		}
	}
	return true
}

// penalty scores node n as a replica of group g, ignoring the replica at index `but`. From highest to lowest, the
// penalties are for a reserve node, a shared data center and a shared rack.
func (p *groupPlan) penalty(g, but, n int) (score int) {
	const rack, center, reserve = 1, CopiesMax + 1, (CopiesMax + 2) * CopiesMax
	node := &p.nodes[n]
	if node.Reserve {
		score = reserve
	}
	for c, i := range p.rows[g] {
		if other := &p.nodes[i]; c != but && other.DataCenter == node.DataCenter {
			score += center
			if other.Rack == node.Rack {
				score += rack
			}
		}
	}
	return score
}

// best returns the best node for the replica at index `but` of group g, or -1. It prefers the lowest penalty, and then
// the lowest load. Ties go to a different node for each group, so that all nodes share the recovery when a node is
// lost.
func (p *groupPlan) best(g, but int) int {
	best, bestPenalty := -1, 0
	for n := range p.nodes {
		if !p.fits(g, but, n) {
			continue
		}
		penalty := p.penalty(g, but, n)
		if best < 0 || cmp.Or(penalty-bestPenalty, p.loads[n]-p.loads[best], cmp.Compare(mix(g, p.nodes[n].ID), mix(g, p.nodes[best].ID))) < 0 {
			best, bestPenalty = n, penalty
		}
	}
	return best
}

func mix(g int, id NodeID) uint64 {
	x := (uint64(g)<<16 | uint64(id)) * 0x9e3779b97f4a7c15
	x = (x ^ x>>32) * 0xd6e8feb86659fd93
	return x ^ x>>32
}

// resize adds or removes replicas until group g has the given number, or until no unused host is left.
func (p *groupPlan) resize(g, replicas int) {
	for row := p.rows[g]; len(row) > replicas; row = p.rows[g] {
		worst := len(row) - 1
		for c := range row {
			if cmp.Or(p.penalty(g, c, row[c])-p.penalty(g, worst, row[worst]), p.loads[row[c]]-p.loads[row[worst]]) > 0 {
				worst = c
			}
		}
		p.loads[row[worst]]--
		p.rows[g] = slices.Delete(row, worst, worst+1)
	}
	for len(p.rows[g]) < replicas {
		n := p.best(g, -1)
		if n < 0 {
			return
		}
		p.rows[g] = append(p.rows[g], n)
		p.loads[n]++
	}
}

// moveReplica makes the move that lowers a penalty most, or else the move that balances the loads best. It reports
// whether it moved a replica.
func (p *groupPlan) moveReplica() bool {
	group, column, target := -1, 0, 0
	bestSafety, bestBalance, bestIsFree := 0, 1, true // a move gains nothing if the two loads differ by only one
	for g, row := range p.rows {
		for c := len(row) - 1; c >= 0; c-- { // among equally good moves, prefer not to move the leader
			from, to := row[c], p.best(g, c)
			safety, balance := p.penalty(g, c, from)-p.penalty(g, c, to), p.loads[from]-p.loads[to]
			gain, isFree := cmp.Or(safety-bestSafety, balance-bestBalance), !p.exists(g, p.nodes[from].ID)
			if gain > 0 || gain == 0 && isFree && !bestIsFree {
				group, column, target, bestSafety, bestBalance, bestIsFree = g, c, to, safety, balance, isFree
			}
		}
	}
	if group < 0 {
		return false
	}
	p.loads[p.rows[group][column]]--
	p.loads[target]++
	p.rows[group][column] = target
	return true
}

// chooseLeaders moves a replica of the lowest rank to the front of each row, and evens out how many groups each node
// leads.
func (p *groupPlan) chooseLeaders() {
	led := make([]int, len(p.nodes))
	for _, row := range p.rows {
		for c := range row {
			if p.nodes[row[c]].LeaderRank < p.nodes[row[0]].LeaderRank {
				row[0], row[c] = row[c], row[0]
			}
		}
		if len(row) > 0 {
			led[row[0]]++
		}
	}
	for again := true; again; {
		again = false
		for n := range p.nodes {
			again = p.shedLeadership(n, led) || again
		}
	}
}

// shedLeadership moves one leadership from the given node to a node that leads at least two fewer groups, through the
// shortest chain of transfers. It reports whether such a chain exists.
func (p *groupPlan) shedLeadership(from int, led []int) bool {
	type transfer struct{ group, column int }
	via := map[int]transfer{from: {}}
	for queue := []int{from}; len(queue) > 0; queue = queue[1:] {
		for g, row := range p.rows {
			for c := 1; c < len(row) && row[0] == queue[0]; c++ {
				to := row[c]
				if _, seen := via[to]; seen || p.nodes[to].LeaderRank != p.nodes[from].LeaderRank {
					continue
				}
				via[to], queue = transfer{g, c}, append(queue, to)
				if led[to]+1 >= led[from] {
					continue
				}
				led[from]--
				led[to]++
				for to != from {
					t := via[to]
					r := p.rows[t.group]
					to, r[0], r[t.column] = r[0], r[t.column], r[0]
				}
				return true
			}
		}
	}
	return false
}
