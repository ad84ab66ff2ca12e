package topology

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/route"
)

func enlisting(id route.NodeID) *Enlisting {
	return &Enlisting{Node: MySQLNode{ID: id, Disk: fmt.Sprint("disk", id)}}
}

func change(t *testing.T, s *State, c MySQLChange) {
	t.Helper()
	if err := s.ChangeMySQL(&c); err != nil {
		t.Fatal(err)
	}
}

func withMembers(n route.NodeID) *State {
	s := &State{Copies: 1, Last: n}
	for id := range n {
		s.Members = append(s.Members, Member{ID: id + 1, Host: fmt.Sprint("host", id), Capacity: 1, Phase: Serving})
	}
	return s
}

// withMySQL returns a cluster whose home shard is on its first three nodes.
func withMySQL(t *testing.T, n route.NodeID) *State {
	s := withMembers(n)
	change(t, s, MySQLChange{Enable: &Enabling{Enlisting: *enlisting(1), Replicas: 3, Trusted: []route.NodeID{2, 3, 4, 5}}})
	for id := range n {
		change(t, s, MySQLChange{Enlist: enlisting(id + 1)})
	}
	reportTarget(t, s, HomeShard)
	return s
}

func reportTarget(t *testing.T, s *State, number int) {
	shard := s.MySQL.Shard(number)
	change(t, s, MySQLChange{Voters: []ShardVoters{{Shard: number, Group: shard.Group, Voters: slices.Sorted(slices.Values(shard.Target))}}})
}

func TestEnablingNeedsTrustAndEndsTokens(t *testing.T) {
	s := withMembers(3)
	s.Members, s.Tokens = s.Members[:2], []Token{{UntilS: 1 << 40}}
	enable := &Enabling{Enlisting: *enlisting(1), Replicas: 3, Trusted: []route.NodeID{2}}
	if err := s.Clone().ChangeMySQL(&MySQLChange{Enable: enable}); err == nil || !strings.Contains(err.Error(), "node 3 has left") || !strings.HasSuffix(err.Error(), "--trust 2,3") {
		t.Fatalf("with a former member that is not trusted: %v", err)
	}
	enable.Trusted = []route.NodeID{2, 3}
	change(t, s, MySQLChange{Enable: enable})
	if len(s.Tokens) > 0 {
		t.Error("a token from before MySQL was enabled is still valid")
	}
	group := s.MySQL.Shard(HomeShard).Group
	change(t, s, MySQLChange{Enable: enable})
	second := &Enabling{Enlisting: *enlisting(2), Replicas: 3, Trusted: []route.NodeID{1, 3}}
	if err := s.ChangeMySQL(&MySQLChange{Enable: second}); err == nil || s.MySQL.Shard(HomeShard).Group != group {
		t.Errorf("the home shard is bootstrapped twice: %v", err)
	}
}

func TestShardIsBootstrappedOnce(t *testing.T) {
	s := withMySQL(t, 4)
	change(t, s, MySQLChange{Create: 7})
	first := *s.MySQL.Shard(7)
	change(t, s, MySQLChange{Create: 7})
	change(t, s, MySQLChange{Voters: []ShardVoters{{Shard: 7, Group: first.Group, Voters: []route.NodeID{first.Bootstrap.Node}}}})
	if now := s.MySQL.Shard(7); now.Group != first.Group || now.Bootstrap != first.Bootstrap || now.Ready {
		t.Fatalf("%+v has become %+v", first, now)
	}

	s.Member(first.Bootstrap.Node).Down = true
	s.PlanShards()
	change(t, s, MySQLChange{Voters: []ShardVoters{{Shard: 7, Group: first.Group, Voters: first.Target}}})
	second := *s.MySQL.Shard(7)
	if second.Group == first.Group || second.Bootstrap.Node == first.Bootstrap.Node || second.Ready || !slices.Equal(second.Abandoned, []uint64{first.Group}) {
		t.Fatalf("after its first node has failed, %+v has become %+v", first, second)
	}

	reportTarget(t, s, 7)
	wiped := enlisting(second.Bootstrap.Node)
	wiped.Node.Disk = "another"
	change(t, s, MySQLChange{Enlist: wiped})
	if now := s.MySQL.Shard(7); now.Group != second.Group || now.Bootstrap != second.Bootstrap || !now.Ready {
		t.Errorf("a shard that clients may have used has become %+v", now)
	}
}

func TestDepartureKeepsAMajority(t *testing.T) {
	s := withMySQL(t, 4)
	if err := s.CheckDeparture(1, true); err != nil {
		t.Fatal(err)
	}
	s.Remove(1)
	if err := s.CheckDeparture(2, true); err == nil {
		t.Error("a second dead voter of three is allowed to leave")
	}
	reportTarget(t, s, HomeShard)
	if err := s.CheckDeparture(2, true); err != nil || !s.MySQL.NeedsNode(4) {
		t.Errorf("after the first dead voter was replaced: %v; %+v", err, s.MySQL.Shards)
	}
	s.Member(2).Phase, s.Member(3).Phase = Leaving, Leaving
	if err := s.CheckDeparture(4, false); err != errLastMySQLNode {
		t.Errorf("the last node: %v", err)
	}
}

func TestElectedLeaderStaysUnlessItsDataCenterIsWrong(t *testing.T) {
	s := withMySQL(t, 3)
	home := s.MySQL.Shard(HomeShard)
	elected := MySQLChange{Voters: []ShardVoters{{Group: home.Group, Voters: home.Voters, Elected: 3}}}
	if change(t, s, elected); home.Target[0] != 3 {
		t.Errorf("target %v", home.Target)
	}
	s.Member(2).DataCenter, s.MySQL.Nodes[0].Leaders = "main", "main"
	if change(t, s, elected); home.Target[0] != 2 {
		t.Errorf("with a data center for leaders, target %v", home.Target)
	}
}

func TestChangesLeaveTheOldStateAlone(t *testing.T) {
	s := withMySQL(t, 4)
	before, _ := s.MarshalBinary()
	next := s.Clone()
	change(t, next, MySQLChange{Spread: &Spreading{Pattern: "t%"}})
	change(t, next, MySQLChange{Create: 1})
	change(t, next, MySQLChange{Voters: []ShardVoters{{Group: s.MySQL.Shards[0].Group, Voters: []route.NodeID{1, 2}, Elected: 2}}})
	next.Remove(3)
	if after, _ := s.MarshalBinary(); string(after) != string(before) {
		t.Errorf("a published state has changed:\n%s\n%s", before, after)
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range []struct{ pattern, spread, home string }{
		{"tenant_%", "tenant_1 tenant_ tenantX1", "tenant Tenant_1 xtenant_1"},
		{`a\_%`, "a_ a_b", "ab abc"},
		{"%_db", "x_db ä_db dbdb", "db x_db2"},
		{"_", "ä a", "ab"},
		{"%a%a%b", "aab xaxaxb", "ab " + strings.Repeat("a", 64)},
		{"%", "test", "mysql information_schema INFORMATION_SCHEMA performance_schema panda kept"},
		{`a\`, `a\`, "a"},
	} {
		m := &MySQL{SpreadShards: 32, Patterns: []string{c.pattern}, AtHome: []string{"kept"}}
		for _, name := range strings.Fields(c.spread + " " + c.home) {
			shard := m.ShardOf(name)
			if isSpread := slices.Contains(strings.Fields(c.spread), name); isSpread != (shard != HomeShard) || shard > 32 {
				t.Errorf("with %s, %s is in shard %d", c.pattern, name, shard)
			}
		}
	}
	// These numbers must never change, because they determine where existing databases are stored.
	folding := &MySQL{SpreadShards: 32, Patterns: []string{"F%", "1%"}, FoldNames: true}
	if a, b, c := folding.ShardOf("foo"), folding.ShardOf("FOO"), folding.ShardOf("123456789"); a != 29 || b != 29 || c != 5 {
		t.Errorf("shards %d, %d and %d", a, b, c)
	}
	exact := &MySQL{SpreadShards: 32, Patterns: []string{"f%"}}
	if got, want := folding.ShardOf("FɤꟋ"), exact.ShardOf("fɤꟋ"); got != want { // Unicode 16 has made Ɤ the capital of ɤ
		t.Errorf("a new version of Unicode has moved a database from shard %d to %d", want, got)
	}
}
