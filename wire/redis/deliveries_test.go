package redis

import (
	"testing"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/command"
)

// fakeDeliveries is a command.Deliveries whose replies can be held back.
type fakeDeliveries struct {
	last              uint64
	open              map[uint64]bool
	isHeld            bool
	replies, returned int
}

func (f *fakeDeliveries) Deliver(uint64, uint16, uint8, bool, []byte, []byte) uint64 {
	f.last++
	f.open[f.last] = true
	return f.last
}

func (f *fakeDeliveries) Replied([]uint64, int, uint64, uint64) { f.replies++ }
func (f *fakeDeliveries) IsOpen(id uint64) bool                 { return f.open[id] }

func (f *fakeDeliveries) Settle(ids []uint64, _ int) int {
	if f.isHeld {
		return 0
	}
	for _, id := range ids {
		delete(f.open, id)
	}
	return len(ids)
}

func (f *fakeDeliveries) Closed(ids []uint64, _ bool) {
	for _, id := range ids {
		if f.open[id] {
			f.open[id] = false
			f.returned++
		}
	}
}

// A request that arrives while the replies are held back settles nothing, however many they are.
func TestHeldDeliveriesGoBack(t *testing.T) {
	const turns = 4
	for _, isHeld := range []bool{true, false} {
		f, s := &fakeDeliveries{open: map[uint64]bool{}, isHeld: isHeld}, new(session)
		s.TrackDeliveries(f, 0, -1)
		for range turns {
			for range pruneMin {
				s.Deliver(command.FromHead, true, nil, nil)
			}
			s.deliveries.noteReplies(new(wire.Out), nil)
		}
		if s.SettleDeliveries(); s.HasOpenDeliveries() != isHeld {
			t.Errorf("held %v: open deliveries %v", isHeld, !isHeld)
		}
		want := 0
		if isHeld {
			want = turns * pruneMin
		}
		if s.deliveries.close(wire.ByPeer); f.returned != want || f.replies != turns {
			t.Errorf("held %v: %d went back, want %d; %d calls of Replied", isHeld, f.returned, want, f.replies)
		}
	}
}
