package route

import (
	"cmp"
	"slices"
)

// A Member holds the node properties that are used for placement.
type Member struct {
	ID         NodeID
	Capacity   int64 // the member's weight, in any unit; a member with capacity 0 gets no slots
	Host       string
	Rack       string
	DataCenter string
}

// Place computes the table for these members, with the given number of replicas per slot. It changes the old table as
// little as possible; that table may be nil. The result has the old table's epoch, and the publisher sets a new one.
func Place(old *Table, members []Member, copies int) *Table {
	p := newPlan(old, members, copies)
	p.drop()
	if len(p.members) == 0 {
		return &p.table
	}
	p.fill()
	p.balance()
	p.balanceOwners()
	return &p.table
}

// A plan is a table under construction. Members are numbered by their position in the list.
type plan struct {
	table   Table
	members []Member
	index   map[NodeID]int
	sites   []site
	copies  int
	targets []int // the number of replicas that each member should have
	loads   []int // the number of replicas that each member has now
}

// A site is a member's host, rack and data center, as numbers.
type site struct{ host, rack, center int }

func newPlan(old *Table, members []Member, copies int) *plan {
	p := &plan{index: map[NodeID]int{}}
	if old != nil {
		p.table = *old
	}
	for _, m := range members {
		if m.Capacity > 0 {
			p.members = append(p.members, m)
		}
	}
	slices.SortFunc(p.members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	hosts, racks, centers := map[string]int{}, map[[2]string]int{}, map[string]int{}
	for i, m := range p.members {
		p.index[m.ID] = i
		p.sites = append(p.sites, site{
			intern(hosts, m.Host), intern(racks, [2]string{m.DataCenter, m.Rack}), intern(centers, m.DataCenter),
		})
	}
	p.copies = min(copies, len(hosts), CopiesMax)
	p.loads = make([]int, len(p.members))
	return p
}

func intern[K comparable](of map[K]int, k K) int {
	n, ok := of[k]
	if !ok {
		n = len(of)
		of[k] = n
	}
	return n
}

// drop removes surplus replicas and those of former members.
func (p *plan) drop() {
	for s := range p.table.slots {
		row := p.table.slots[s]
		kept := row[:0]
		for _, id := range row {
			if i, ok := p.index[id]; ok && !p.sharesHost(kept, i) {
				kept = append(kept, id)
				p.loads[i]++
			}
		}
		clear(row[len(kept):])
		p.table.slots[s] = row
	}
	p.computeTargets()
	for s := range p.table.slots {
		for row := p.table.Replicas(uint16(s)); len(row) > p.copies; row = p.table.Replicas(uint16(s)) {
			p.trim(p.table.slots[s][:len(row)])
		}
	}
}

// trim removes a row's most dispensable replica: the one in the most crowded location, or else the one on the most
// loaded member.
func (p *plan) trim(row []NodeID) {
	out := 0
	for c := range row {
		i, worst := p.index[row[c]], p.index[row[out]]
		crowd, most := p.crowding(row, c, i), p.crowding(row, out, worst)
		if crowd > most || crowd == most && p.loads[i]*p.targets[worst] > p.loads[worst]*p.targets[i] {
			out = c
		}
	}
	p.loads[p.index[row[out]]]--
	copy(row[out:], row[out+1:])
	row[len(row)-1] = 0
}

func (p *plan) sharesHost(row []NodeID, member int) bool {
	return slices.ContainsFunc(row, func(id NodeID) bool { return p.sites[p.index[id]].host == p.sites[member].host })
}

// computeTargets decides how many replicas each member should have. The number is proportional to the member's
// capacity, but a host gets at most one replica of each slot. The remainder after rounding goes to the members that
// already have the most replicas.
func (p *plan) computeTargets() {
	p.targets = make([]int, len(p.members))
	capacity := map[int]float64{}
	total := 0.0
	for i, m := range p.members {
		capacity[p.sites[i].host] += float64(m.Capacity)
		total += float64(m.Capacity)
	}
	left, full := float64(Slots*p.copies), map[int]bool{}
	for again := true; again; { // cap each host at one replica of every slot
		again = false
		for h := range len(capacity) {
			if !full[h] && left*capacity[h] > float64(Slots)*total*(1+1e-9) {
				full[h], again = true, true
				left -= Slots
				total -= capacity[h]
			}
		}
	}
	rests := make([]float64, len(p.members))
	order := p.order()
	missing := Slots * p.copies
	for i, m := range p.members {
		share := 0.0
		switch h := p.sites[i].host; {
		case full[h]:
			share = Slots * float64(m.Capacity) / capacity[h]
		case total > 0:
			share = left * float64(m.Capacity) / total
		}
		p.targets[i] = int(share)
		rests[i] = share - float64(int(share))
		missing -= p.targets[i]
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(min(p.loads[b]-p.targets[b], 1), min(p.loads[a]-p.targets[a], 1)), cmp.Compare(rests[b], rests[a]))
	})
	for _, i := range order {
		if missing <= 0 {
			break
		}
		p.targets[i]++
		missing--
	}
}

// fill gives slots the replicas that they lack.
func (p *plan) fill() {
	for s := range p.table.slots {
		row := &p.table.slots[s]
		for n := len(p.table.Replicas(uint16(s))); n < p.copies; n++ {
			best := p.choose(uint16(s), row[:n], -1, func(int) bool { return true })
			if best < 0 {
				break
			}
			row[n] = p.members[best].ID
			p.loads[best]++
		}
	}
}

// crowding scores how many replicas of a row are already in a member's data center and rack.
func (p *plan) crowding(row []NodeID, but, member int) (n int) {
	for c, id := range row {
		if c == but {
			continue
		}
		other := p.sites[p.index[id]]
		if other.center == p.sites[member].center {
			n += CopiesMax + 1
		}
		if other.rack == p.sites[member].rack {
			n++
		}
	}
	return n
}

// choose returns the best member for a slot, or -1. The member must be on an unused host. Among those members, `choose`
// prefers the least crowded location and a member with room. The replica at index `but` is ignored.
func (p *plan) choose(slot uint16, row []NodeID, but int, may func(member int) bool) int {
	best, crowd := -1, 0
	for i := range p.members {
		if !may(i) || p.hostTaken(row, but, i) {
			continue
		}
		c := p.crowding(row, but, i)
		if best < 0 || c < crowd || c == crowd && p.prefers(slot, i, best) {
			best, crowd = i, c
		}
	}
	return best
}

func (p *plan) hostTaken(row []NodeID, but, member int) bool {
	for c, id := range row {
		if c != but && p.sites[p.index[id]].host == p.sites[member].host {
			return true
		}
	}
	return false
}

// prefers reports whether member `a` suits a slot better than member `b`. The member that has filled less of its share
// is better. tieBreaker breaks ties, so that any two members share some slots and all members share the recovery when a
// member is lost.
func (p *plan) prefers(slot uint16, a, b int) bool {
	hasA, hasB := p.loads[a]*p.targets[b], p.loads[b]*p.targets[a]
	return hasA < hasB || hasA == hasB && p.tieBreaker(slot, p.members[a].ID) > p.tieBreaker(slot, p.members[b].ID)
}

// blockMax is the maximum number of consecutive slots that share a tie-breaker. Blocks reduce the number of slot ranges
// that are sent to Redis clients. Larger clusters use smaller blocks, so that any two members share some slots.
const blockMax = 32

// tieBreaker returns a pseudo-random number. It is the same on every node, and for all slots of a block.
func (p *plan) tieBreaker(slot uint16, id NodeID) uint64 {
	block := max(1, min(blockMax, Slots*p.copies/(len(p.members)*len(p.members))))
	x := (uint64(int(slot)/block)<<16 | uint64(id)) * 0x9e3779b97f4a7c15
	x = (x ^ x>>32) * 0xd6e8feb86659fd93
	return x ^ x>>32
}

// balance moves replicas from overloaded to underloaded members, unless a move increases crowding. If that rule makes
// the targets unreachable, `balance` continues for as long as moves even out the loads.
func (p *plan) balance() {
	surplus := func(from int) bool { return p.loads[from] > p.targets[from] }
	for p.movePass(surplus, func(_, to int) bool { return p.loads[to] < p.targets[to] }) {
	}
	if !slices.ContainsFunc(p.order(), func(i int) bool { return p.loads[i] > p.targets[i]+1 }) {
		return
	}
	any := func(int) bool { return true }
	for range balancePasses {
		if !p.movePass(any, func(from, to int) bool { return p.loads[from]*p.targets[to] > (p.loads[to]+1)*p.targets[from] }) {
			return
		}
	}
}

// order returns the numbers of all members.
func (p *plan) order() []int {
	list := make([]int, len(p.members))
	for i := range list {
		list[i] = i
	}
	return list
}

// balancePasses bounds the work where racks and data centers are uneven.
const balancePasses = 8

// shuffled returns all slots in a pseudo-random order. The order depends on the members; with a fixed order, each new
// member would get the same slots.
func (p *plan) shuffled() []uint16 {
	last := p.members[len(p.members)-1].ID
	list := make([]uint16, Slots)
	for s := range list {
		list[s] = uint16(s)
	}
	slices.SortFunc(list, func(a, b uint16) int {
		return cmp.Or(cmp.Compare(p.tieBreaker(a, last), p.tieBreaker(b, last)), cmp.Compare(a, b))
	})
	return list
}

// movePass tries once to move each replica away from the members for which `gives` returns true. It reports whether it
// moved any replica.
func (p *plan) movePass(gives func(from int) bool, takes func(from, to int) bool) (moved bool) {
	for _, s := range p.shuffled() {
		row := p.table.Replicas(s)
		first := int(p.tieBreaker(s, CopiesMax) % CopiesMax)
		for n := range row {
			c := (first + n) % len(row)
			id := row[c]
			from := p.index[id]
			if !gives(from) {
				continue
			}
			crowd := p.crowding(row, c, from)
			to := p.choose(s, row, c, func(i int) bool { return i != from && takes(from, i) && p.crowding(row, c, i) <= crowd })
			if to < 0 {
				continue
			}
			row[c] = p.members[to].ID
			p.loads[from]--
			p.loads[to]++
			moved = true
		}
	}
	return moved
}

// balanceOwners reorders the rows so that each member owns slots in proportion to its number of replicas. That moves no
// data.
func (p *plan) balanceOwners() {
	p.balanceSets()
	owned := make([]int, len(p.members))
	for s := range p.table.slots {
		if id := p.table.slots[s][0]; id != 0 {
			owned[p.index[id]]++
		}
	}
	order := p.shuffled()
	for again := true; again; {
		again = false
		for _, slot := range order {
			row := p.table.Replicas(slot)
			for c := 1; c < len(row); c++ {
				from, to := p.index[row[0]], p.index[row[c]]
				if owned[from]*p.loads[to] > (owned[to]+1)*p.loads[from] {
					row[0], row[c] = row[c], row[0]
					owned[from]--
					owned[to]++
					again = true
				}
			}
		}
	}
}

// A replicaSet counts the slots that are stored on one particular set of members.
type replicaSet struct {
	slots int
	owned [CopiesMax]int // slots owned by each member, ordered by member number
}

// balanceSets distributes the ownership of a replicaSet's slots equally among its members, so that a dead member's
// slots are spread evenly over the others.
func (p *plan) balanceSets() {
	sets := map[[CopiesMax]NodeID]*replicaSet{}
	of := func(row []NodeID) (key [CopiesMax]NodeID, s *replicaSet) {
		copy(key[:], row)
		slices.Sort(key[:len(row)])
		if s = sets[key]; s == nil {
			s = &replicaSet{}
			sets[key] = s
		}
		return key, s
	}
	for slot := range uint16(Slots) {
		if row := p.table.Replicas(slot); len(row) > 1 {
			key, s := of(row)
			s.slots++
			s.owned[slices.Index(key[:], row[0])]++
		}
	}
	for _, slot := range p.shuffled() {
		row := p.table.Replicas(slot)
		if len(row) < 2 {
			continue
		}
		key, s := of(row)
		from := slices.Index(key[:], row[0])
		for c := 1; c < len(row) && s.owned[from]*len(row) >= s.slots+len(row); c++ {
			if to := slices.Index(key[:], row[c]); s.owned[to]*len(row) < s.slots {
				row[0], row[c] = row[c], row[0]
				s.owned[from]--
				s.owned[to]++
				break
			}
		}
	}
}
