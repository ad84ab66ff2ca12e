package link

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// answerSlowly reads requests at 5 MiB/s of virtual time, and answers only the long ones.
func answerSlowly(c net.Conn) {
	for head := make([]byte, requestHead); ; {
		if _, err := io.ReadFull(c, head); err != nil {
			return
		}
		r := parseRequest(head)
		for range r.length >> 20 {
			<-time.After(time.Second / 5) // virtual time
			if _, err := io.CopyN(io.Discard, c, 1<<20); err != nil {
				return
			}
		}
		if _, err := io.CopyN(io.Discard, c, int64(r.length%(1<<20))); err != nil {
			return
		}
		if r.length >= 1<<20 {
			putReply(head, 0, r.call, 0)
			_, _ = c.Write(head[:replyHead]) // the next read fails too
		}
	}
}

// TestLongRequestOnSlowNetwork checks that a request may take longer than answerMax to arrive, and that the extra time
// ends with that request.
func TestLongRequestOnSlowNetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := NewClient(func(context.Context) (net.Conn, error) {
			here, there := net.Pipe()
			go answerSlowly(there)
			return here, nil
		})
		defer client.Close()
		woken := make(counted, 2)
		long, short := &Call{Batch: &Batch{Waker: woken}}, &Call{Batch: &Batch{Waker: woken}}
		client.Send(long, Target{}, make([]byte, 32<<20))
		client.Send(short, Target{}, []byte("a"))
		client.Flush()
		if <-woken; long.State != Answered {
			t.Errorf("the long request has ended in state %v", long.State)
		}
		from := time.Now()
		if <-woken; short.State != Failed || time.Since(from) > answerMax {
			t.Errorf("the unanswered request has ended in state %v, after another %v", short.State, time.Since(from))
		}
		<-time.After(time.Second) // for answerSlowly
	})
}
