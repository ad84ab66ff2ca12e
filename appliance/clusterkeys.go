package appliance

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/slab"
	"github.com/pandabeardb/panda/slab/object"
)

// checkClusterKeys returns an error if a cluster that this node creates would hide some of its keys. A cluster that
// routes requests by key has only Redis database 0, and its nodes do not share the effect of SWAPDB.
func (n *Node) checkClusterKeys(oneOwner bool) error {
	keepAll := "create the cluster with one owner (init --one-owner, or cluster.one_owner)"
	if set := n.config.Redis.Settings; set != nil && set.On("cluster-enabled") {
		keepAll = "turn cluster-enabled off and " + keepAll
	} else if oneOwner {
		return nil
	}
	first := ""
	if n.needsCluster() {
		first = ". To allow those commands, first restart the node without cluster.peers, cluster.sentinel_listen and cluster.min_copies"
	} else if n.lacksCopies.Load() {
		first = ". To allow those commands, first restart the node"
	}
	if db := slices.Index(n.store.Databases(), 0); db > 0 && !oneOwner {
		return fmt.Errorf("SWAPDB has moved Redis database 0, so the other nodes would not find this node's keys. "+
			"Either %s, or run SWAPDB 0 %d and then MOVE the keys that you need to database 0%s", keepAll, db, first)
	}
	if used := n.usedDatabases(); len(used) > 0 {
		return fmt.Errorf("the cluster would have only Redis database 0, and would hide this node's keys in database %s. "+
			"Either %s, or MOVE those keys to database 0, or delete them with FLUSHDB%s", strings.Join(used, ", "), keepAll, first)
	}
	return nil
}

// usedDatabases returns the numbers of the Redis databases other than 0 that have keys.
func (n *Node) usedDatabases() (numbers []string) {
	counts := make([]slab.KeyCount, object.DatabasesMax)
	n.store.CountKeys(counts, 0, time.Now().UnixMilli(), nil)
	for db, count := range counts {
		if db > 0 && count.Keys > 0 {
			numbers = append(numbers, strconv.Itoa(db))
		}
	}
	return numbers
}
