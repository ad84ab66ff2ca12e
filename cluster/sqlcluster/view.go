package sqlcluster

import (
	"cmp"
	"encoding/base64"
	"maps"
	"slices"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// A view combines the topology with the current gossip. It is immutable.
type view struct {
	state    *topology.State
	live     []route.NodeID       // the live MySQL nodes, nearest first
	leaders  map[int]route.NodeID // for each shard, the node that claims to lead it, if exactly one node does
	ready    []int                // the shards that clients may use; always includes the home shard
	outdated chan struct{}        // closed when a later view replaces this one
}

func newView(s *topology.State, self route.NodeID, peers map[int]gossip.Peer) *view {
	v := &view{state: s, live: []route.NodeID{self}, leaders: map[int]route.NodeID{}, ready: []int{topology.HomeShard}, outdated: make(chan struct{})}
	for _, n := range s.MySQL.Nodes {
		p, m := peers[int(n.ID)], s.Member(n.ID)
		if n.ID == self || !p.Alive || m == nil || m.Refuses && p.State.Generation == m.Generation {
			continue
		}
		v.live = append(v.live, n.ID)
		for _, shard := range decodeShards(p.State.Shards) {
			if _, claimed := v.leaders[shard]; claimed {
				v.leaders[shard] = 0
			} else {
				v.leaders[shard] = n.ID
			}
		}
	}
	if here := s.Member(self); here != nil {
		slices.SortStableFunc(v.live[1:], func(a, b route.NodeID) int {
			return cmp.Compare(distance(here, s.Member(a)), distance(here, s.Member(b)))
		})
	}
	for _, shard := range s.MySQL.Shards {
		if shard.Ready && shard.Number != topology.HomeShard {
			v.ready = append(v.ready, shard.Number)
		}
	}
	return v
}

func distance(a, b *topology.Member) int {
	switch {
	case a.DataCenter != b.DataCenter:
		return 3
	case a.Rack != b.Rack:
		return 2
	case a.Host != b.Host:
		return 1
	}
	return 0
}

func (v *view) equals(other *view) bool {
	return v.state == other.state && slices.Equal(v.live, other.live) && maps.Equal(v.leaders, other.leaders)
}

func (v *view) isLive(id route.NodeID) bool { return slices.Contains(v.live, id) }

// readyShard returns nil unless clients may use the shard.
func (v *view) readyShard(number int) *topology.Shard {
	if s := v.state.MySQL.Shard(number); s != nil && s.Ready {
		return s
	}
	return nil
}

// encodeShards returns a set of shards as a bit set in base64: at most 43 bytes.
func encodeShards(shards []int) string {
	var bits []byte
	for _, s := range shards {
		for len(bits) <= s/8 {
			bits = append(bits, 0)
		}
		bits[s/8] |= 1 << (s % 8)
	}
	return base64.RawURLEncoding.EncodeToString(bits)
}

func decodeShards(text string) (shards []int) {
	bits, _ := base64.RawURLEncoding.DecodeString(text) // a wrong claim only costs a retry
	for s := range 8 * len(bits) {
		if bits[s/8]>>(s%8)&1 != 0 {
			shards = append(shards, s)
		}
	}
	return shards
}
