package appliance

import (
	"context"
	"errors"
	"strconv"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/topology"
)

// queryDelayedFlush tells a node of a pending flush_all. The request is memcache.Server.PendingFlush as a decimal number.
const queryDelayedFlush = "delayed-flush"

// reportSynced sends a pending flush_all to a new replica before the replica can become an owner. A node that joined
// after the command, or was down, would otherwise keep its slots' items.
func (n *Node) reportSynced(ctx context.Context, c *topology.Copy) error {
	if server := n.counting.Load(); server != nil {
		if second, pending := server.PendingFlush(); pending {
			_, err := n.member.Query(ctx, c.To, queryDelayedFlush, strconv.AppendInt(nil, second, 10))
			if err != nil && !errors.Is(err, member.ErrUnknownQuery) {
				return err
			}
		}
	}
	return n.redis.reportSynced(ctx, c)
}

func (n *Node) answerDelayedFlush(request []byte) ([]byte, error) {
	second, err := strconv.ParseInt(string(request), 10, 64)
	if err != nil {
		return nil, err
	}
	server := n.counting.Load()
	if server == nil {
		return nil, errors.New("the node is still starting")
	}
	server.AdoptFlush(second, n.clocks.loop.NowMS())
	return nil, nil
}
