package replica

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/slab/object"
)

// This file has the clients of a simulation (sim_test.go), and checks what they see. All keys are lists of unique
// numbers. A list is replicated as edits, so later writes cannot hide that a replica has missed an edit.

// The lists in simLists only grow. Clients also pop from simQueue, so it often becomes empty and is deleted.
var simLists, simQueue = []string{"a", "b", "c", "d", "e", "f"}, "queue"

func slotOf(key string) uint16 { return route.Slot([]byte(key)) }

// A heldReply waits for its barrier.
type heldReply struct {
	from    *process
	barrier uint64
	cuts    int64
	arrive  func()
}

func (r *heldReply) poll() (released, lost bool) {
	released = r.from.env.Confirmed.Load() >= r.barrier
	lost = !r.from.isAlive() || r.from.cuts.Load() != r.cuts
	return released && !lost, lost
}

// execute runs a command in one turn of the loop. It returns nil if the process does not serve the key.
func (p *process) execute(key string, command func()) *heldReply {
	p.loop.Lock()
	defer p.loop.Unlock()
	reply, log := &heldReply{from: p, cuts: p.cuts.Load(), arrive: func() {}}, p.Log(0)
	if !p.isAlive() || p.host.paused.lasts() || !p.Owns(0, slotOf(key)) {
		return nil
	}
	log.BeginTurn()
	command()
	reply.barrier = log.EndTurn()
	p.FlushNow()
	return reply
}

// edit executes a command that changes a list.
func (p *process) edit(key string, command func(*object.List)) *heldReply {
	return p.execute(key, func() {
		p.space.Lock([]byte(key), nowMS)
		defer p.space.Unlock()
		list, err := p.space.EditList([]byte(key))
		p.sim.must(err)
		command(list)
	})
}

func numbersOf(list *object.List) (numbers []int) {
	for i := 0; list != nil && i < list.Len(); i++ {
		n, _ := strconv.Atoi(string(list.At(i)))
		numbers = append(numbers, n)
	}
	return numbers
}

// read returns the process's copy of a list.
func (p *process) read(key string) []int {
	p.loop.Lock()
	defer p.loop.Unlock()
	p.space.Lock([]byte(key), nowMS)
	defer p.space.Unlock()
	list, err := p.space.ReadList([]byte(key))
	p.sim.must(err)
	return numbersOf(list)
}

// request sends a random request to a process.
func (sim *simulation) request(p *process) {
	var reply *heldReply
	sim.serial++
	switch n := sim.intN(len(simLists) + 8); {
	case n < len(simLists):
		reply = sim.appendTo(p, simLists[n], sim.serial)
	case n < len(simLists)+2:
		reply = sim.pushJob(p, sim.serial)
	case n < len(simLists)+5:
		reply = sim.useCache(p)
	default:
		reply = sim.popJob(p, link.ClientID(uint16(p.host.id), uint64(sim.serial)))
	}
	if reply != nil {
		sim.replies = append(sim.replies, reply)
	}
}

func (sim *simulation) deliverReplies() {
	sim.replies = slices.DeleteFunc(sim.replies, func(r *heldReply) bool {
		released, lost := r.poll()
		if released {
			sim.answered++
			r.arrive()
		}
		return released || lost
	})
}

func (sim *simulation) appendTo(p *process, key string, n int) *heldReply {
	var list []int
	reply := p.edit(key, func(l *object.List) {
		sim.must(l.Insert(l.Len(), fmt.Append(nil, n)))
		list = numbersOf(l)
	})
	if reply == nil {
		return nil
	}
	sim.checkPrefix(p, "serves", key, list, sim.acknowledged[key])
	reply.arrive = func() {
		longer := sim.acknowledged[key]
		if len(list) > len(longer) {
			list, longer = longer, list
		}
		sim.checkPrefix(p, "acknowledges", key, longer, list)
		sim.acknowledged[key] = longer
		for _, replica := range sim.inSync(key) {
			sim.checkPrefix(replica, "counts as in sync for", key, replica.read(key), longer)
		}
	}
	return reply
}

func (sim *simulation) checkPrefix(p *process, does, key string, list, prefix []int) {
	for i, n := range prefix {
		if i >= len(list) || list[i] != n {
			sim.fail("node %d %s %q, but element %d of %d, the acknowledged %d, is lost; the list continues with %v", p.host.id, does, key, i, len(prefix), n, list[i:])
			return
		}
	}
}

func (sim *simulation) pushJob(p *process, job int) *heldReply {
	reply := p.edit(simQueue, func(l *object.List) { sim.must(l.Insert(l.Len(), fmt.Append(nil, job))) })
	if reply != nil {
		reply.arrive = func() { sim.jobs = append(sim.jobs, job) }
	}
	return reply
}

func (sim *simulation) popJob(p *process, client uint64) *heldReply {
	var job int
	var ids []uint64
	reply := p.edit(simQueue, func(l *object.List) {
		if l.Len() == 0 {
			return
		}
		job, _ = strconv.Atoi(string(l.At(0)))
		if sim.oneOwner {
			ids = append(ids, p.Deliver(client, 1, 0, 1, false, false, []byte(simQueue), l.At(0)))
		} else {
			sim.taken[job] = true // with many owners, a job is lost if the reply to its pop is lost
		}
		l.Delete(0, 1)
	})
	if job == 0 {
		return nil
	}
	p.Replied(ids, reply.barrier, 1)
	reply.arrive = func() {
		sim.taken[job] = true
		p.receipts.Store(client, true)
	}
	return reply
}

func (p *process) receipt(client uint64) link.Receipt {
	if _, ok := p.receipts.Load(client); ok {
		return link.Receipt{Bytes: 1, State: link.ClientOpen}
	}
	return link.Receipt{State: link.ClientOpen}
}

func (p *process) redeliver(batch []Delivery) error {
	reply := p.edit(simQueue, func(l *object.List) {
		for _, d := range batch {
			p.sim.must(l.Insert(0, d.Element))
		}
	})
	for released, lost := false, reply == nil; !lost; released, lost = reply.poll() {
		if released {
			return nil
		}
		p.sleep(simTick)
	}
	return errUnreachable
}

// checkDifference fails if anti-entropy has to repair a replica that is in sync. An owner with an outdated table may also
// report a replica that is not in sync. Evictions and unacknowledged flushes may make the copies of simCache differ.
func (sim *simulation) checkDifference(c *topology.Copy) {
	s := sim.state()
	for _, slot := range c.Slots {
		if slot != slotOf(simCache) && s.Table.Owner(slot) == c.From && s.Table.Has(slot, c.To) && s.Member(c.To).Generation == sim.hosts[c.To-1].process.Load().env.Generation {
			sim.fail("node %d differs from its owner in slot %d", c.To, slot)
		}
	}
}

// checkAtRest compares all replicas with their owners, and looks for every acknowledged element and job.
func (sim *simulation) checkAtRest() {
	for _, key := range append(slices.Clone(simLists), simQueue) {
		row := sim.inSync(key)
		list := row[0].read(key)
		sim.checkPrefix(row[0], "owns", key, list, sim.acknowledged[key])
		for _, p := range row[1:] {
			if got := p.read(key); !slices.Equal(got, list) {
				sim.fail("node %d has %q as %v, but its owner has %v", p.host.id, key, got, list)
			}
		}
	}
	for _, p := range sim.inSync(simCache) {
		sim.checkCache(p)
	}
	queued := sim.inSync(simQueue)[0].read(simQueue)
	for _, job := range sim.jobs {
		if !sim.taken[job] && !slices.Contains(queued, job) {
			sim.fail("job %d is lost", job)
		}
	}
}
