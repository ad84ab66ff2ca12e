package topology

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/pandabeardb/panda/cluster/route"
)

// A MySQLChange is a request to the voters. Exactly one of its fields is set. It is idempotent, because a request is
// retried when its reply is lost.
type MySQLChange struct {
	Enable   *Enabling     `json:"enable,omitempty"`
	Enlist   *Enlisting    `json:"enlist,omitempty"`
	Spread   *Spreading    `json:"spread,omitempty"`
	KeepHome []string      `json:"keep_home,omitempty"` // added to MySQL.AtHome
	Moved    []string      `json:"moved,omitempty"`     // removed from MySQL.AtHome
	Create   int           `json:"create,omitempty"`    // the number of a shard to create
	Replicas int           `json:"replicas,omitempty"`
	Voters   []ShardVoters `json:"voters,omitempty"`
	Recover  *Recovering   `json:"recover,omitempty"`
}

// Enabling is the change that makes MySQL a part of the cluster, with one node's tables as the home shard.
type Enabling struct {
	Enlisting
	Version  string         `json:"version,omitempty"` // of the node's tables; see MySQL.VersionName
	Replicas int            `json:"replicas"`
	Trusted  []route.NodeID `json:"trusted"`  // the other nodes that have ever joined
	Former   *MySQL         `json:"former"`   // configuration of a cluster that the node has abandoned; the new cluster takes over that cluster's shards
	Restored *Layout        `json:"restored"` // layout of the backup from which the node's own tables were restored
}

// Enlisting is the change that makes a member a MySQLNode, or updates its MySQLNode record.
type Enlisting struct {
	Node      MySQLNode `json:"node"`
	FoldNames bool      `json:"fold_names"`
	Groups    []uint64  `json:"groups"`             // the groups of which the node has a replica
	Versions  []string  `json:"versions,omitempty"` // the MySQL versions that the node can serve
}

// Spreading is the change that adds a pattern.
type Spreading struct {
	Pattern string `json:"pattern"`
	Shards  int    `json:"shards"` // 0: keep the current number
}

// ShardVoters is a leader's report of its group's configuration.
type ShardVoters struct {
	Shard   int            `json:"shard"`
	Group   uint64         `json:"group"`
	Voters  []route.NodeID `json:"voters"`  // sorted
	Elected route.NodeID   `json:"elected"` // the leader, if it was chosen by an election and not by Target
}

// Recovering is the change that removes dead members. Each shard that thereby loses its majority gets a new Raft group.
type Recovering struct {
	Remove []route.NodeID `json:"remove"`
	Shards []Survivor     `json:"shards"`
}

// A Survivor is the replica from which a shard is recovered.
type Survivor struct {
	Shard int          `json:"shard"`
	Group uint64       `json:"group"`
	Node  route.NodeID `json:"node"` // 0 if there is no survivor, in which case the shard starts empty
}

// spreadShardsDefault is the default number of spread shards. It gives each node of a ten-node cluster about ten
// replicas. An empty replica takes 21 MB.
const spreadShardsDefault = 32

// Errors of a MySQLChange.
var (
	ErrNoMySQL       = errors.New("MySQL is not enabled in this cluster; run `panda cluster enable-mysql` on the node that has the tables")
	errReplicas      = errors.New("a shard must have 1, 3 or 5 replicas")
	errLastMySQLNode = errors.New("this is the last node that holds MySQL's tables, so no other node can take them")
)

// Removes returns the members that the change removes.
func (c *MySQLChange) Removes() []route.NodeID {
	if c.Recover == nil {
		return nil
	}
	return c.Recover.Remove
}

// ChangeMySQL applies a change. After an error, s must be discarded.
func (s *State) ChangeMySQL(c *MySQLChange) (err error) {
	switch m := s.MySQL; {
	case c.Enable != nil:
		err = s.enableMySQL(c.Enable)
	case m == nil:
		err = ErrNoMySQL
	case c.Enlist != nil:
		err = s.enlist(c.Enlist)
	case c.Spread != nil:
		err = m.addPattern(c.Spread)
	case c.KeepHome != nil:
		m.AtHome = slices.Compact(slices.Sorted(slices.Values(append(m.AtHome, c.KeepHome...))))
	case c.Moved != nil:
		m.AtHome = slices.DeleteFunc(m.AtHome, func(name string) bool { return slices.Contains(c.Moved, name) })
	case c.Create != 0:
		err = m.createShard(c.Create)
	case c.Replicas != 0:
		m.Replicas, err = c.Replicas, checkReplicas(c.Replicas)
	case c.Recover != nil:
		err = s.recoverShards(c.Recover)
	default:
		for _, v := range c.Voters {
			s.recordVoters(v)
		}
	}
	if err == nil {
		s.PlanShards()
	}
	return err
}

func checkReplicas(n int) error {
	if n != 1 && n != 3 && n != 5 {
		return errReplicas
	}
	return nil
}

// newGroup returns a unique Raft group ID. The ID is small enough to be exact in JSON readers that use floating point.
func newGroup() uint64 { return 1 + rand.Uint64N(1<<53-1) }

func (s *State) enableMySQL(e *Enabling) error {
	if s.MySQL != nil {
		if node := s.MySQL.Node(e.Node.ID); node != nil && node.Disk == e.Node.Disk {
			return nil
		}
		return errors.New("another node has just enabled MySQL, with its own tables; repeat the command to serve that node's tables")
	}
	if err := errors.Join(checkReplicas(e.Replicas), s.checkTrusted(e)); err != nil {
		return err
	}
	s.Tokens = nil // any local user may have requested these tokens
	s.MySQL = &MySQL{Replicas: e.Replicas, SpreadShards: spreadShardsDefault, FoldNames: e.FoldNames, Version: e.Version}
	if f := e.Former; f != nil {
		m := s.MySQL
		m.SpreadShards, m.FoldNames, m.Patterns, m.AtHome, m.Version = f.SpreadShards, f.FoldNames, f.Patterns, f.AtHome, f.Version
		for _, shard := range f.Shards {
			switch {
			case shard.Ready:
				m.Shards = append(m.Shards, Shard{Number: shard.Number, Group: newGroup(), Former: shard.Group, Bootstrap: Bootstrap{Origin: FormerGroup}})
			case shard.Bootstrap.Origin == FormerGroup: // an earlier recovery did not finish
				m.Shards = append(m.Shards, Shard{Number: shard.Number, Group: newGroup(), Former: shard.Former, Bootstrap: Bootstrap{Origin: FormerGroup}})
			}
		}
	}
	if e.Restored != nil {
		if err := s.MySQL.restore(e.Restored, Bootstrap{e.Node.ID, e.Node.Disk, OwnDirectory}); err != nil {
			return err
		}
	}
	if s.MySQL.Shard(HomeShard) == nil {
		home := Shard{Number: HomeShard, Group: newGroup(), Bootstrap: Bootstrap{e.Node.ID, e.Node.Disk, OwnDirectory}}
		s.MySQL.Shards = slices.Insert(s.MySQL.Shards, 0, home)
	}
	return s.enlist(&e.Enlisting)
}

// checkTrusted requires the operator to confirm every node that has ever joined. Each of those nodes has the cluster's
// keys, which give access to all tables, and until now any local user could have obtained a token.
func (s *State) checkTrusted(e *Enabling) error {
	var others, lines []string
	complete := true
	for i := 1; i <= int(s.Last); i++ {
		id := route.NodeID(i)
		if id == e.Node.ID {
			continue
		}
		complete = complete && slices.Contains(e.Trusted, id)
		where := "has left, but may have kept the cluster's keys"
		if m := s.Member(id); m != nil {
			where = fmt.Sprintf("at %q", m.Address)
		}
		others, lines = append(others, fmt.Sprint(id)), append(lines, fmt.Sprintf("  node %d %s", id, where))
	}
	if complete {
		return nil
	}
	return fmt.Errorf("every node that has joined this cluster can read and change all the cluster's tables without a login:\n%s\n"+
		"If all of these nodes are yours, repeat the command with --trust %s", strings.Join(lines, "\n"), strings.Join(others, ","))
}

func (s *State) enlist(e *Enlisting) error {
	m := s.MySQL
	if s.Member(e.Node.ID) == nil {
		return fmt.Errorf("node %d is not a member", e.Node.ID)
	}
	if err := m.CheckVersion(e.Versions); err != nil {
		return err
	}
	if e.FoldNames != m.FoldNames {
		return errors.New("this node's lower_case_table_names differs from the cluster's; change it in mysql.config and restart the node")
	}
	if known := m.Node(e.Node.ID); known != nil {
		*known = e.Node
	} else {
		m.Nodes = append(m.Nodes, e.Node)
	}
	for i := range m.Shards {
		if shard := &m.Shards[i]; shard.Bootstrap.Node == 0 && shard.Bootstrap.Origin == FormerGroup && slices.Contains(e.Groups, shard.Former) {
			shard.Bootstrap = Bootstrap{e.Node.ID, e.Node.Disk, FormerGroup}
		}
	}
	return nil
}

// CheckPattern returns an error unless a text can be a pattern of database names.
func CheckPattern(pattern string) error {
	if pattern == "" || !utf8.ValidString(pattern) || utf8.RuneCountInString(pattern) > patternRunesMax || strings.ContainsFunc(pattern, unicode.IsControl) {
		return fmt.Errorf("a pattern must have 1 to %d printable characters", patternRunesMax)
	}
	if strings.ContainsAny(pattern, "*?") {
		return errors.New("a pattern is written as for LIKE: % matches any text and _ matches one character")
	}
	return nil
}

func (m *MySQL) addPattern(s *Spreading) error {
	if err := CheckPattern(s.Pattern); err != nil {
		return err
	}
	switch {
	case s.Shards == 0 || s.Shards == m.SpreadShards:
	case s.Shards < 1 || s.Shards > SpreadShardsMax:
		return fmt.Errorf("databases can be spread over 1 to %d shards", SpreadShardsMax)
	case len(m.Shards) > 1:
		return fmt.Errorf("databases are already spread over %d shards, and that number cannot change", m.SpreadShards)
	default:
		m.SpreadShards = s.Shards
	}
	if slices.Contains(m.Patterns, s.Pattern) {
		return nil
	}
	if len(m.Patterns) >= patternsMax {
		return fmt.Errorf("a cluster can have at most %d patterns", patternsMax)
	}
	m.Patterns = append(m.Patterns, s.Pattern)
	return nil
}

// createShard adds a shard without a Bootstrap. PlanShards chooses the Bootstrap later.
func (m *MySQL) createShard(number int) error {
	if number < 1 || number > m.SpreadShards {
		return fmt.Errorf("there is no shard %d", number)
	}
	if i, found := m.findShard(number); !found {
		m.Shards = slices.Insert(m.Shards, i, Shard{Number: number, Group: newGroup(), Bootstrap: Bootstrap{Origin: Empty}})
	}
	return nil
}

// recordVoters records a leader's report, unless its group has been replaced. A new, empty shard becomes ready once its
// live targets are voters and form a majority, so that its first commit is as safe as later ones.
func (s *State) recordVoters(v ShardVoters) {
	shard := s.MySQL.Shard(v.Shard)
	if shard == nil || shard.Group != v.Group || len(v.Voters) == 0 {
		return
	}
	shard.Voters = v.Voters
	if i := slices.Index(shard.Target, v.Elected); i > 0 { // PlanShards undoes this if load balancing requires it
		shard.Target = slices.Clone(shard.Target)
		shard.Target[0], shard.Target[i] = shard.Target[i], shard.Target[0]
	}
	shard.Ready = shard.Ready || shard.Bootstrap.Origin != Empty || s.HasItsVoters(shard, v.Voters)
}

// HasItsVoters reports whether the given voters include all live targets of a shard, and a majority of all its targets.
func (s *State) HasItsVoters(shard *Shard, voters []route.NodeID) bool {
	voting := 0
	for _, id := range shard.Target {
		if slices.Contains(voters, id) {
			voting++
		} else if s.isUp(id) {
			return false
		}
	}
	return 2*voting > len(shard.Target)
}

func (s *State) isUp(id route.NodeID) bool {
	m := s.Member(id)
	return m != nil && !m.Down
}

func (s *State) recoverShards(r *Recovering) error {
	for _, survivor := range r.Shards {
		shard := s.MySQL.Shard(survivor.Shard)
		if shard == nil || shard.Group != survivor.Group {
			continue
		}
		next := Shard{Number: shard.Number, Group: newGroup(), Former: shard.Group, Bootstrap: Bootstrap{Origin: Empty}, Target: shard.Target}
		if !shard.Ready { // an earlier recovery did not finish
			next.Former = shard.Former
		}
		if survivor.Node != 0 {
			node := s.MySQL.Node(survivor.Node)
			if node == nil {
				return fmt.Errorf("node %d holds no replicas", survivor.Node)
			}
			next.Bootstrap = Bootstrap{node.ID, node.Disk, FormerGroup}
		}
		*shard = next
	}
	for _, id := range r.Remove {
		if s.Member(id) != nil {
			s.Remove(id)
		}
	}
	return nil
}

// ShardWithoutMajority returns a shard that has data on a member, and no majority among its other nodes for which
// `counts` is true. It returns nil if there is none.
func (s *State) ShardWithoutMajority(id route.NodeID, counts func(route.NodeID) bool) *Shard {
	for i := 0; s.MySQL != nil && i < len(s.MySQL.Shards); i++ {
		shard := &s.MySQL.Shards[i]
		holders, staying := shard.holders(), 0
		for _, other := range holders {
			if other != id && counts(other) {
				staying++
			}
		}
		if slices.Contains(holders, id) && 2*staying <= len(holders) && (shard.Ready || shard.Bootstrap.Origin != Empty) {
			return shard
		}
	}
	return nil
}

// CheckDeparture returns an error if a member must not leave. That is the case if no other member could take its
// replicas, or if the member is dead and its removal would leave a shard permanently without a majority.
func (s *State) CheckDeparture(id route.NodeID, dead bool) error {
	m := s.MySQL
	if m.Node(id) == nil {
		return nil
	}
	if !slices.ContainsFunc(m.Nodes, func(n MySQLNode) bool { return n.ID != id && s.Member(n.ID).Phase != Leaving }) {
		return errLastMySQLNode
	}
	if shard := s.ShardWithoutMajority(id, func(other route.NodeID) bool { return s.Member(other) != nil }); dead && shard != nil {
		return fmt.Errorf("without node %d, MySQL's shard %d would never have a majority again; start the node, "+
			"or if it is gone for good, see `panda cluster recover-mysql %[1]d`", id, shard.Number)
	}
	return nil
}
