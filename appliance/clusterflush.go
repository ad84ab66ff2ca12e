package appliance

import (
	"context"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/topology"
)

// queryDelayedFlush tells a node of a pending flush_all. The request has two decimal numbers: the result of
// memcache.Server.PendingFlush, and the sender's Unix time in ms.
const queryDelayedFlush = "delayed-flush"

// reportSynced sends a pending flush_all to a new replica before the replica can become an owner. A node that joined
// after the command, or was down, would otherwise keep its slots' items. A sync may finish while this node is still
// starting. The report then waits, because the node may not have restored its pending flush and its Redis functions.
func (n *Node) reportSynced(ctx context.Context, c *topology.Copy) error {
	select {
	case <-n.startEnded:
	case <-ctx.Done():
		return errStillStarting
	}
	if second, pending := n.memcache.PendingFlush(); pending {
		_, err := n.member.Query(ctx, c.To, queryDelayedFlush, fmt.Append(nil, second, n.memcache.UnixMS(n.clocks.loop.NowMS())))
		if err != nil && !errors.Is(err, member.ErrUnknownQuery) {
			return err
		}
	}
	return n.redis.reportSynced(ctx, c)
}

func (n *Node) answerDelayedFlush(request []byte) ([]byte, error) {
	var second, senderMS int64
	if _, err := fmt.Sscan(string(request), &second, &senderMS); err != nil {
		return nil, err
	}
	server := n.counting.Load()
	if server == nil {
		return nil, errStillStarting
	}
	loopMS := n.clocks.loop.NowMS()
	aheadSeconds := (server.UnixMS(loopMS) - senderMS) / 1000 // all nodes must flush at the same moment, whatever their clocks say
	server.AdoptFlush(second+aheadSeconds, loopMS)
	return nil, nil
}
