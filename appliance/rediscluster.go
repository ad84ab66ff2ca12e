package appliance

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/cluster/forward"
	"github.com/pandabeardb/panda/cluster/link"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis"
)

// redisMembership implements redis.Cluster.
type redisMembership struct {
	node    *Node
	ownsAll atomic.Pointer[route.Table] // the last table in which this node owned every slot
}

// newMembership returns nil for a node that cannot join a cluster.
func (p *redisPart) newMembership() redis.Cluster {
	if p.node.member == nil {
		return nil
	}
	return &redisMembership{node: p.node}
}

// Member implements redis.Cluster.
func (m *redisMembership) Member() bool { return m.node.member.Self() != 0 }

// NodeID implements redis.Cluster.
func (m *redisMembership) NodeID() uint16 { return uint16(m.node.member.Self()) }

// Owns implements redis.Cluster.
func (m *redisMembership) Owns(slot uint16) bool { return m.node.replica.Owns(0, slot) }

// Publish implements redis.Cluster.
func (m *redisMembership) Publish(loop int, command string, channel, message []byte) bool {
	return m.node.forward.Load().Publish(loop, command, channel, message)
}

// TableEpoch implements redis.Cluster.
func (m *redisMembership) TableEpoch() uint64 {
	n := m.node
	if table := n.member.Router.Load(); table != nil && (!n.config.Cluster.Confirms() || n.member.Leased()) {
		return table.Epoch
	}
	return 0
}

// Partial implements redis.Cluster.
func (m *redisMembership) Partial() bool {
	n := m.node
	table := n.member.Router.Load()
	if table == nil || table == m.ownsAll.Load() || n.replica.OneOwner() || !n.redisEnv.Proxy() {
		return false
	}
	for slot := range uint16(route.Slots) {
		if table.Owner(slot) != n.member.Self() {
			return true
		}
	}
	m.ownsAll.Store(table)
	return false
}

// Whole implements redis.Cluster.
func (m *redisMembership) Whole() bool { return m.node.replica.OneOwner() && m.node.redisEnv.Proxy() }

// Replicas implements redis.Cluster.
func (m *redisMembership) Replicas() (addresses []string) {
	s := m.node.member.State()
	if !s.OneOwner || s.Table == nil || s.Table.Owner(0) != m.node.member.Self() {
		return nil
	}
	for _, id := range s.Table.Replicas(0)[1:] {
		if other := s.Member(id); other != nil && !other.Down && other.Redis != "" {
			addresses = append(addresses, other.Redis)
		}
	}
	return addresses
}

// OwnSlots implements redis.Cluster.
func (m *redisMembership) OwnSlots() (owns func(slot uint16) bool, redirects bool) {
	table, self := m.node.member.Router.Load(), m.node.member.Self()
	return func(slot uint16) bool { return table == nil || table.Owner(slot) == self }, table != nil && !m.node.redisEnv.Proxy()
}

// queryConfirm asks a node how many replicas have its changes. Request and reply are decimal numbers.
const queryConfirm = "confirm"

// failoverDoubt is the period after a failover during which WAIT reports no replicas, because the preceding write may
// have gone to the failed owner.
const failoverDoubt = 2 * time.Second

func (n *Node) answerConfirm(request []byte) ([]byte, error) {
	enough, err := strconv.Atoi(string(request))
	if err != nil {
		return nil, err
	}
	return strconv.AppendInt(nil, int64(n.replica.Confirm(context.Background(), enough).Count()), 10), nil
}

// Confirm implements redis.Cluster.
func (m *redisMembership) Confirm(enough int, since time.Time) (replicas int, lost bool) {
	n, forwards := m.node, m.Partial()
	ctx, cancel := context.WithTimeout(context.Background(), definitionsTimeout)
	defer cancel()
	var others []route.NodeID
	if table := n.member.Router.Load(); forwards && table != nil {
		for _, other := range n.member.State().Members {
			if owned, _ := table.Count(other.ID); other.ID != n.member.Self() && (owned > 0 || !other.Down) {
				others = append(others, other.ID)
			}
		}
	}
	counts := make(chan int, len(others))
	for _, id := range others {
		go func() {
			reply, _ := n.member.Query(ctx, id, queryConfirm, strconv.AppendInt(nil, int64(enough), 10))
			count, _ := strconv.Atoi(string(reply)) // 0 from a node that does not answer
			counts <- count
		}()
	}
	replicas = n.replica.Confirm(ctx, enough).Count()
	for range others {
		replicas = min(replicas, <-counts)
	}
	if replicas >= route.CopiesMax { // the node owns no slot
		replicas = 0
	}
	return replicas, m.mayHaveLost(since, forwards)
}

// mayHaveLost reports whether a failover may have lost changes that were made shortly before the given time. It
// considers this node's changes or, if byAnyNode is set, those of any node.
func (m *redisMembership) mayHaveLost(since time.Time, byAnyNode bool) bool {
	failover, deposed := m.node.replica.LastFailover()
	if !byAnyNode {
		failover = deposed
	}
	return failover.After(since.Add(-failoverDoubt))
}

// querySyncLog asks a node to sync its log. Request and reply are empty.
const querySyncLog = "sync-log"

func (n *Node) answerSyncLog([]byte) ([]byte, error) {
	if syncLog := n.redis.newLogSync(); syncLog != nil {
		return nil, syncLog()
	}
	return nil, errors.New("the node keeps no log")
}

// ConfirmSynced implements redis.Cluster.
func (m *redisMembership) ConfirmSynced(enough int, since time.Time) (synced int, lost bool) {
	if m.Partial() {
		return 0, m.mayHaveLost(since, true)
	}
	ctx, cancel := context.WithTimeout(context.Background(), definitionsTimeout)
	defer cancel()
	for want := enough; ; {
		confirmed := m.node.replica.Confirm(ctx, want)
		count := confirmed.Count()
		if count < want || count >= route.CopiesMax { // CopiesMax means that the node owns no slot
			break
		}
		if synced = m.node.syncReplicas(confirmed, enough); synced >= enough {
			break
		}
		want = count + 1 // the fastest replicas may have no log
	}
	return synced, m.mayHaveLost(since, false)
}

// syncReplicas asks the confirmed replicas to sync their logs, and returns the lowest number of synced replicas of any
// slot. It returns as soon as that number is sufficient, because a replica may have died after it confirmed the
// changes.
func (n *Node) syncReplicas(confirmed replica.Confirmed, enough int) (synced int) {
	type result struct {
		id  route.NodeID
		err error
	}
	ids := slices.Compact(slices.Sorted(slices.Values(slices.Concat(confirmed...))))
	results := make(chan result, len(ids))
	for _, id := range ids {
		go func() { // may outlast the call, because canceling a query would close its connection
			ctx, cancel := context.WithTimeout(context.Background(), definitionsTimeout)
			defer cancel()
			_, err := n.member.Query(ctx, id, querySyncLog, nil)
			results <- result{id, err}
		}()
	}
	hasSynced := map[route.NodeID]bool{}
	for len(hasSynced) < len(ids) && synced < enough {
		r := <-results
		hasSynced[r.id] = r.err == nil
		synced = confirmed.Least(func(id route.NodeID) bool { return hasSynced[id] })
	}
	return synced
}

// receipt returns the receipt of one of this node's clients. The node has none before its request router exists.
func (n *Node) receipt(client uint64) link.Receipt {
	if f := n.forward.Load(); f != nil {
		return f.Receipt(client)
	}
	return link.Receipt{State: link.ClientClosed}
}

// redeliver puts back popped elements that may not have reached their clients. After an error the caller tries again.
func (n *Node) redeliver(batch []replica.Delivery) error {
	if n.counting.Load() == nil {
		return errStillStarting
	}
	first, elements := batch[0], make([][]byte, len(batch))
	for i, d := range batch {
		elements[i] = d.Element
	}
	err := n.forward.Load().PutBack(first.DB, first.Source, first.Key, elements)
	if errors.Is(err, forward.ErrWrongType) {
		n.log.Warn("popped elements cannot be put back and are dropped, because their key now holds another type", "database", first.DB, "elements", len(batch))
		return nil
	}
	return err
}

// openTunnel creates the session for a Redis client of another node.
func (p *redisPart) openTunnel(loop int, peer wire.Peer, tunnel uint64) link.TunnelSession {
	if p.server == nil {
		return nil
	}
	return p.node.forward.Load().OpenRedisTunnel(&p.node.redisEnv, loop, peer, tunnel)
}

// commandName implements forward.Env.RedisName.
func (p *redisPart) commandName(original string) string {
	if p.server == nil {
		return original
	}
	return p.server.CommandName(original)
}

// openSession creates the session for a Redis client.
func (p *redisPart) openSession(loop int, peer wire.Peer) wire.Session {
	if p.node.forward.Load() == nil {
		return p.server.Open(loop, peer)
	}
	return p.node.forward.Load().OpenRedis(&p.node.redisEnv, loop, peer)
}

// openTrusted returns the function that creates sessions for Redis requests forwarded by other nodes.
func (p *redisPart) openTrusted(resp3 bool) func(int, wire.Peer) wire.Session {
	return func(loop int, peer wire.Peer) wire.Session {
		if p.server == nil {
			return forward.NoRedis{}
		}
		return p.server.OpenTrusted(loop, peer, resp3)
	}
}

// clusterNodes returns the cluster's name and its members' Redis addresses.
func (p *redisPart) clusterNodes() (cluster string, nodes []forward.RedisNode) {
	s := p.node.member.State()
	for _, m := range s.Members {
		node := forward.RedisNode{ID: m.ID, Address: m.Redis, Alive: !m.Down, Generation: m.Generation}
		if m.Down && !m.Keeps {
			node.LostIn = s.Table
		}
		nodes = append(nodes, node)
	}
	return s.Cluster, nodes
}

// address returns the address at which other hosts reach this Redis server.
func (p *redisPart) address() string {
	return p.node.addressAmong(p.node.addrs[len(p.node.addrs)-p.bound:])
}

// refuseWrites makes memcache and Redis refuse writes, or accept them again.
func (n *Node) refuseWrites(refuse bool) { n.lacksCopies.Store(refuse) }
