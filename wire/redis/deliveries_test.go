package redis

import (
	"slices"
	"strings"
	"testing"
)

// fakeDeliveries is a command.Deliveries whose replies can be held back.
type fakeDeliveries struct {
	ends    []uint64 // by ID, less one
	settled int
	isHeld  bool
}

func (f *fakeDeliveries) Deliver(_, endBytes uint64, _ uint16, _ uint8, _, _ bool, _, _ []byte) uint64 {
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

// Each delivery ends with its own reply, and a request that arrives while the replies are held back settles nothing.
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

// A transaction's pops can go back if that undoes all of it. They end with its whole reply.
func TestDeliveriesOfATransaction(t *testing.T) {
	for other, tracked := range map[string]int{"llen q": 2, "rpop q": 3, "incr n": 0, "eval return 0": 0, "rpoplpush q q": 0} {
		f, worker := &fakeDeliveries{}, newRig(t).dial()
		worker.call("rpush", "q", "a", "b", "c")
		worker.session.(*session).TrackDeliveries(f, 1)
		output := 0
		for _, request := range []string{"multi", "lpop q", "blpop q 0", other} {
			output += len(worker.call(strings.Fields(request)...))
		}
		worker.in = append(worker.in, "exec\r\n"...)
		output += len(worker.call("ping")) // the first reply, of EXEC
		if want := slices.Repeat([]uint64{uint64(output)}, tracked); !slices.Equal(f.ends, want) {
			t.Errorf("with %s, the deliveries end at %v, want %v", other, f.ends, want)
		}
	}
}
