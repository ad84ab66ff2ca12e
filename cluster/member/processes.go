package member

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// queryGeneration asks a member for the generation of its process.
const queryGeneration = "generation"

// generationTimeout is short, because an operator's status waits that long for a member that hangs.
const generationTimeout = 500 * time.Millisecond

// A probedProcess is the result of probing a member.
type probedProcess struct {
	generation int64
	hasExited  bool // the member's host refuses connections, so the process of that generation is gone
}

// probeProcesses finds out which process each live member runs. Gossip takes seconds to report a crash or a restart, and
// meanwhile an operator would see no missing replicas, and stop the next node. The result omits the members that do not
// answer in time, or whose release lacks the query.
func (n *Node) probeProcesses(ctx context.Context) map[route.NodeID]probedProcess {
	ctx, cancel := context.WithTimeout(ctx, generationTimeout)
	defer cancel()
	probed := map[route.NodeID]probedProcess{}
	var mu sync.Mutex
	var probes sync.WaitGroup
	for _, m := range n.Living() {
		if m.ID == n.Self() {
			continue
		}
		probes.Go(func() {
			found := probedProcess{generation: m.Generation}
			if reply, err := n.Query(ctx, m.ID, queryGeneration, nil); IsUnanswered(err) && n.refusesConnections(ctx, &m) {
				found.hasExited = true
			} else if found.generation, err = strconv.ParseInt(string(reply), 10, 64); err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			probed[m.ID] = found
		})
	}
	probes.Wait()
	return probed
}
