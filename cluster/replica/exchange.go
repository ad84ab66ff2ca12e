package replica

import (
	"context"
	"net"
	"strings"

	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/route"
)

func (r *Replicator) newClient(id route.NodeID) *link.Client {
	return link.NewDedicatedClient(func(ctx context.Context) (net.Conn, error) { return r.env.Dial(ctx, id) })
}

// exchange sends a frame and waits for its reply. After an error, the client must not be used again.
func exchange(ctx context.Context, client *link.Client, epoch uint64, frame []byte) ([]byte, error) {
	finishFrame(frame, epoch)
	done := make(doneSignal)
	call := &link.Call{Batch: &link.Batch{Waker: done}}
	client.Send(call, link.Target{Protocol: Protocol, Anywhere: true}, frame)
	client.Flush()
	select {
	case <-done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	switch call.State {
	case link.Answered:
		return call.Reply, nil
	case link.Closed:
		return nil, refusedError(strings.TrimSpace(string(call.Reply)))
	}
	return nil, errUnanswered
}
