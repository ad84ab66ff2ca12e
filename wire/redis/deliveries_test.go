package redis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// fakeDeliveries is a command.Deliveries whose replies can be held back.
type fakeDeliveries struct {
	ends    []uint64 // indexed by ID minus one
	settled int
	isHeld  bool

	elements     []string
	refusesPacks bool
}

func (f *fakeDeliveries) Deliver(_, endBytes uint64, db uint16, source uint8, _, _ bool, key, element []byte) uint64 {
	if f.refusesPacks && source > uint8(command.FromSortedSet) {
		return 0
	}
	f.elements = append(f.elements, fmt.Sprintf("%d %d %s %s", db, source, key, element))
	f.ends = append(f.ends, endBytes)
	return uint64(len(f.ends))
}

func (f *fakeDeliveries) Replied(ids []uint64, _, endBytes uint64) {
	for _, id := range ids {
		f.ends[id-1] = min(f.ends[id-1], endBytes)
	}
}

func (f *fakeDeliveries) IsOpen(id uint64) bool { return id > uint64(f.settled) }
func (f *fakeDeliveries) Return([]uint64)       {}

func (f *fakeDeliveries) Settle(ids []uint64) int {
	if f.isHeld {
		return 0
	}
	f.settled += len(ids)
	return len(ids)
}

// The end offset of each delivery is the end of its own reply. A request that arrives while the replies are held back
// settles nothing.
func TestDeliveriesOfASession(t *testing.T) {
	r, f := newRig(t), &fakeDeliveries{isHeld: true}
	worker, producer := r.dial(), r.dial()
	s := worker.session.(*session)
	s.TrackDeliveries(f, 1)
	producer.call("rpush", "q", "a", "b", "unwanted")
	worker.in = append(worker.in, "lpop q\r\nping\r\nlpop q\r\nping\r\nclient reply skip\r\nlpop q\r\nblpop q 0\r\n"...)
	worker.feed()
	producer.call("rpush", "q", "c")
	r.resume()
	const element, pong, served = uint64(len("$1\r\na\r\n")), uint64(len("+PONG\r\n")), uint64(len("*2\r\n$1\r\nq\r\n$1\r\nc\r\n"))
	if want := []uint64{element, 2*element + pong, 2*element + 2*pong + served}; !slices.Equal(f.ends, want) {
		t.Errorf("the deliveries end at %v, want %v", f.ends, want)
	}
	for _, f.isHeld = range []bool{true, false} {
		if worker.call("ping"); s.HasOpenDeliveries() != f.isHeld {
			t.Errorf("held %v: open deliveries %v", f.isHeld, !f.isHeld)
		}
	}
}

// The pops of a transaction or script count as deliveries if putting the elements back would undo the whole transaction
// or script. Each such delivery ends where the complete reply ends.
func TestDeliveriesOfTransactionsAndScripts(t *testing.T) {
	const pops = "multi;lpop q;blpop q 0;"
	const script = "eval redis.call('lpop','q')redis.call('lpop','q',2)" // one single-element delivery and one packed delivery
	for requests, tracked := range map[string]int{
		pops + "llen q;exec": 2, pops + "rpop q;exec": 3, pops + "incr n;exec": 0, pops + "rpoplpush q q;exec": 0, pops + "publish c m;exec": 0,
		pops + script + " 0;exec": 4, pops + "eval redis.call('incr','n') 0;lpop q;exec": 0, "multi;incr n;" + script + " 0;exec": 0,
		script + "return{redis.call('llen','q')} 0": 2, script + "error('failed') 0": 2, script + "redis.call('incr','n') 0": 0,
		script + "redis.call('publish','c','m') 0": 0, "eval redis.call('incr','n')redis.call('lpop','q') 0": 0,
		script + "redis.call('incr','n') 0;eval redis.call('lpop','q') 0": 1,
	} {
		f, worker := &fakeDeliveries{}, newRig(t).dial()
		worker.call("rpush", "q", "a", "b", "c", "d", "e")
		worker.session.(*session).TrackDeliveries(f, 1)
		output, list := 0, strings.Split(requests, ";")
		for _, request := range list[:len(list)-1] {
			output += len(worker.call(strings.Fields(request)...))
		}
		worker.in = resp.AppendRequest(worker.in, strings.Fields(list[len(list)-1])...)
		output += len(worker.call("ping")) // the reply read here belongs to the last request in the list, not to PING
		if want := slices.Repeat([]uint64{uint64(output)}, tracked); !slices.Equal(f.ends, want) {
			t.Errorf("%s: the deliveries end at %v, want %v", requests, f.ends, want)
		}
	}
}

func TestHeldDeliveriesKeepTheirPlaces(t *testing.T) {
	f, worker := &fakeDeliveries{refusesPacks: true}, newRig(t).dial()
	worker.call("rpush", "q", "a")
	worker.call("eval", "redis.call('select', 1) redis.call('rpush', 'r', 'b', 'c')", "0")
	worker.session.(*session).TrackDeliveries(f, 1)
	worker.call("eval", "redis.call('lpop', 'q') redis.call('select', 1) redis.call('rpop', 'r', 2)", "0")
	if want := []string{"0 1 q a", "1 2 r c", "1 2 r b"}; !slices.Equal(f.elements, want) {
		t.Errorf("the deliveries are %q, want %q", f.elements, want)
	}
}
