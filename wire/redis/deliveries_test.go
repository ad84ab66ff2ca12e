package redis

import (
	"testing"

	"github.com/pandabeardb/panda/wire"
)

// fakeDeliveries is a command.Deliveries whose replies can be held back.
type fakeDeliveries struct {
	last              uint64
	open              map[uint64]bool
	isHeld            bool
	replies, returned int
}

func (f *fakeDeliveries) Deliver(_, _ uint16, _ bool, _, _ []byte) uint64 {
	f.last++
	f.open[f.last] = true
	return f.last
}

func (f *fakeDeliveries) Replied([]uint64, int, uint64) { f.replies++ }
func (f *fakeDeliveries) IsOpen(id uint64) bool         { return f.open[id] }

func (f *fakeDeliveries) Settle(ids []uint64, _ int) int {
	if f.isHeld {
		return 0
	}
	for _, id := range ids {
		delete(f.open, id)
	}
	return len(ids)
}

func (f *fakeDeliveries) Return(id uint64) {
	if f.open[id] {
		f.open[id] = false
		f.returned++
	}
}

// A request that arrives while the replies are held back settles nothing, however many they are.
func TestHeldDeliveriesGoBack(t *testing.T) {
	const turns = 4
	for _, isHeld := range []bool{true, false} {
		for _, orderly := range []bool{true, false} {
			f, s := &fakeDeliveries{open: map[uint64]bool{}, isHeld: isHeld}, new(session)
			s.TrackDeliveries(f, 0, -1)
			for range turns {
				for range pruneMin {
					s.Deliver(true, nil, nil)
				}
				s.deliveries.noteReplies(new(wire.Out), nil)
			}
			if s.deliveries.settle(); s.HasOpenDeliveries() != isHeld {
				t.Errorf("held %v: open deliveries %v", isHeld, !isHeld)
			}
			want := 0
			if isHeld && !orderly {
				want = turns * pruneMin
			}
			if s.deliveries.close(orderly); f.returned != want || f.replies != turns {
				t.Errorf("held %v, orderly %v: %d went back, want %d; %d calls of Replied", isHeld, orderly, f.returned, want, f.replies)
			}
		}
	}
}
