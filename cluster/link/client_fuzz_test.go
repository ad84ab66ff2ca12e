package link

import (
	"fmt"
	"slices"
	"testing"
)

// FuzzReplies gives any bytes to a client with three calls in flight. The calls must end alike however the bytes
// arrive, and must not receive more than was sent.
func FuzzReplies(f *testing.F) {
	piece := func(call uint32, flags uint8, text string) []byte {
		head := make([]byte, replyHead)
		putReply(head, uint64(len(text)), call, flags)
		return append(head, text...)
	}
	f.Add(slices.Concat(piece(1, flagMore, "a"), piece(0, flagMoved, ""), piece(1, 0, "bc"), piece(2, flagClosed, "d")), uint8(4))
	f.Add(slices.Concat(piece(0, 0, "a"), piece(0, 0, "again")), uint8(0))
	f.Add(piece(1<<32-1, 0, "no call"), uint8(11))
	f.Fuzz(func(t *testing.T, data []byte, size uint8) {
		receive := func(size int) string {
			c, calls, batch := new(Client), make([]Call, 3), new(Batch)
			batch.Begin()
			for i := range calls {
				calls[i].Batch = batch
				c.Send(&calls[i], Target{})
			}
			var partial partialReply
			var rest []byte
			var err error
			for piece := range slices.Chunk(data, size) {
				if rest, err = c.dispatchReplies(&partial, slices.Concat(rest, piece)); err != nil {
					break
				}
			}
			outcome, received := fmt.Sprint(err, c.free), 0
			for _, call := range calls {
				outcome, received = outcome+fmt.Sprintf(" %d %q", call.State, call.Reply), received+len(call.Reply)
			}
			if received > len(data) || len(rest) >= replyHead || c.inFlight+len(c.free) != len(calls) || int(batch.left.Load()) != 1+c.inFlight {
				t.Fatalf("%s, with %d calls in flight", outcome, c.inFlight)
			}
			return outcome
		}
		if whole, pieces := receive(len(data)+1), receive(int(size)+1); whole != pieces {
			t.Fatalf("at once: %s\nin pieces: %s", whole, pieces)
		}
	})
}
