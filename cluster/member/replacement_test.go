package member

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

func TestAutomaticJoinGivesUpNoData(t *testing.T) {
	const admitted, keys, tables = "<nil>", "`panda cluster leave 1`", "`panda cluster recover-mysql 1`"
	both := []incarnation{{2, 0}, {3, 0}}
	try := func(what string, a joinRequest, running []incarnation, want string, change func(*topology.State)) {
		t.Helper()
		s := &topology.State{Copies: 2, Last: 3}
		for id := route.NodeID(1); id <= s.Last; id++ {
			s.Members = append(s.Members, topology.Member{ID: id, Address: fmt.Sprint(id), Host: fmt.Sprint(id), Capacity: 1, Phase: topology.Serving})
		}
		s.Rebalance()
		change(s)
		a.Secret, _, _ = readToken(newToken(s, time.Now()))
		a.Format = format
		if _, err := a.addMember(s, time.Now(), running...); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v; want %s", what, err, want)
		}
	}
	shard := func(voters ...route.NodeID) func(*topology.State) {
		return func(s *topology.State) {
			s.MySQL = &topology.MySQL{Replicas: len(voters), Shards: []topology.Shard{{Ready: true, Voters: voters}}}
		}
	}
	soleCopy := func(s *topology.State) { s.MarkDown(2); s.MarkDown(1); s.MarkUp(2, 0, true) }
	manual := joinRequest{Member: topology.Member{Address: "1", Capacity: 1}}
	automatic, fourth := manual, joinRequest{Member: topology.Member{Address: "4", Capacity: 1}, Automatic: true}
	automatic.Automatic = true

	try("all slots have another copy", automatic, both, admitted, func(s *topology.State) { s.MarkDown(1) })
	try("the other copy is stale", automatic, both, keys, soleCopy)
	try("an operator joins", manual, nil, admitted, soleCopy)
	try("another address", fourth, nil, admitted, soleCopy)
	try("the other copy is down", automatic, both, keys, func(s *topology.State) { s.MarkDown(1, 2) })
	try("the other copy has just died", automatic, both[1:], keys, func(*topology.State) {})
	try("the other copy has just restarted", automatic, []incarnation{{2, 7}, {3, 0}}, keys, func(*topology.State) {})
	try("a shard keeps its majority", automatic, both, admitted, shard(1, 2, 3))
	try("a shard's only replica", automatic, both, tables, shard(1))
	try("half of a shard", automatic, both, tables, shard(1, 2))
	try("another voter of a shard is down", automatic, both[1:], tables, shard(1, 2, 3))
}
