package topology

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/namecase"
)

// FormatMySQL is the topology format that added State.MySQL. Release 0.3.0 uses format 0.
const FormatMySQL = 1

// HomeShard holds the accounts, and every database that matches no pattern.
const HomeShard = 0

// Limits of the MySQL configuration.
const (
	SpreadShardsMax = 255 // gossip has room for one bit per shard
	patternsMax     = 100 // each statement that names a database is matched against all patterns
	patternRunesMax = 128 // twice the maximum length of a database name
)

// MySQL is the cluster's MySQL configuration: which nodes take part, which shard has which databases, and where the
// replicas should be. A shard's own Raft configuration records where its replicas actually are.
type MySQL struct {
	Replicas     int  `json:"replicas"`      // replicas per shard, if there are enough hosts
	SpreadShards int  `json:"spread_shards"` // number of spread shards; they are numbered from 1
	FoldNames    bool `json:"fold_names"`    // lower_case_table_names

	Version string `json:"version,omitempty"` // see VersionName

	Patterns []string `json:"patterns"` // LIKE patterns of the databases that are spread
	AtHome   []string `json:"at_home"`  // sorted: databases that match a pattern, but have not been moved out of the home shard

	Nodes  []MySQLNode `json:"nodes"`
	Shards []Shard     `json:"shards"` // the shards that have been created, by number
}

// A MySQLNode is a member that holds replicas of shards and serves MySQL's clients.
type MySQLNode struct {
	ID      route.NodeID `json:"id"`
	Disk    string       `json:"disk"`    // a random ID that changes when the node loses its replicas
	Leaders string       `json:"leaders"` // the node's preferred data center for leaders; empty for any
}

// An Origin is where the first replica of a shard's Raft group gets its data.
type Origin string

// The origins of a shard.
const (
	Empty        Origin = "empty"
	OwnDirectory Origin = "directory" // the data directory that the node served as a standalone server
	FormerGroup  Origin = "replica"   // the node's replica of Shard.Former
)

// A Bootstrap names the only node, and the only disk on that node, that may bootstrap a shard's Raft group.
type Bootstrap struct {
	Node   route.NodeID `json:"node"` // 0 while the shard waits for a node that has a replica of Shard.Former
	Disk   string       `json:"disk"`
	Origin Origin       `json:"origin"`
}

// A Shard is a MySQL data directory with its own Raft group.
type Shard struct {
	Number    int       `json:"number"`
	Group     uint64    `json:"group"` // random ID of the Raft group; each bootstrap generates a new one
	Bootstrap Bootstrap `json:"birth"`
	Ready     bool      `json:"ready"` // clients may use the shard

	Former    uint64   `json:"former,omitempty"`    // the group that lost its majority
	Abandoned []uint64 `json:"abandoned,omitempty"` // groups that never became ready, and so have no data

	Target []route.NodeID `json:"target"` // the intended voters, the intended leader first
	Voters []route.NodeID `json:"voters"` // the voters, as last reported by the shard's leader
}

func (m *MySQL) clone() *MySQL {
	if m == nil {
		return nil
	}
	n := *m // the slices within shards are replaced, never modified
	n.Patterns, n.AtHome, n.Nodes, n.Shards = slices.Clone(m.Patterns), slices.Clone(m.AtHome), slices.Clone(m.Nodes), slices.Clone(m.Shards)
	return &n
}

// Shard returns a shard, or nil if it has not been created. m may be nil.
func (m *MySQL) Shard(number int) *Shard {
	if m == nil {
		return nil
	}
	if i, found := m.findShard(number); found {
		return &m.Shards[i]
	}
	return nil
}

func (m *MySQL) findShard(number int) (int, bool) {
	return slices.BinarySearchFunc(m.Shards, number, func(s Shard, n int) int { return s.Number - n })
}

// Node returns a node, or nil if it does not take part. m may be nil.
func (m *MySQL) Node(id route.NodeID) *MySQLNode {
	for i := 0; m != nil && i < len(m.Nodes); i++ {
		if m.Nodes[i].ID == id {
			return &m.Nodes[i]
		}
	}
	return nil
}

// NeedsNode reports whether a shard depends on a node, as a voter or for its bootstrap. m may be nil.
func (m *MySQL) NeedsNode(id route.NodeID) bool {
	return m != nil && slices.ContainsFunc(m.Shards, func(s Shard) bool { return slices.Contains(s.holders(), id) })
}

// holders returns the shard's voters or, before it has any, the node that supplies its initial data. The shard needs a
// majority of these nodes.
func (s *Shard) holders() []route.NodeID {
	if len(s.Voters) == 0 && s.Bootstrap.Node != 0 && s.Bootstrap.Origin != Empty {
		return []route.NodeID{s.Bootstrap.Node}
	}
	return s.Voters
}

// HasPatterns reports whether any database can be outside the home shard.
func (m *MySQL) HasPatterns() bool { return len(m.Patterns) > 0 }

// ShardOf returns the number of a database's shard. The database need not exist.
func (m *MySQL) ShardOf(database string) int {
	if len(m.Patterns) == 0 || m.IsAtHome(database) {
		return HomeShard
	}
	return m.Destination(database)
}

// IsAtHome reports whether a database stays in the home shard, whatever the patterns say.
func (m *MySQL) IsAtHome(database string) bool {
	_, found := slices.BinarySearch(m.AtHome, m.fold(database))
	return found
}

func (m *MySQL) fold(name string) string {
	if m.FoldNames {
		return namecase.Lower(name)
	}
	return name
}

// Destination returns the shard to which the patterns assign a database.
func (m *MySQL) Destination(database string) int {
	database = m.fold(database)
	if !slices.ContainsFunc(m.Patterns, func(p string) bool { return m.Spreads(p, database) }) {
		return HomeShard
	}
	// Names that differ only in their last digit share most bits of their CRC, so the slot number is scrambled first.
	const goldenRatio = 0x9e3779b1
	scattered := uint32(route.Slot([]byte(database))) * goldenRatio
	return 1 + int(uint64(scattered)*uint64(m.SpreadShards)>>32)
}

// Spreads reports whether a pattern assigns a database to a shard other than the home shard.
func (m *MySQL) Spreads(pattern, database string) bool {
	pattern, database = m.fold(pattern), m.fold(database)
	switch database {
	case "", "mysql", "performance_schema", "panda":
		return false
	}
	return !strings.EqualFold(database, "information_schema") && matchLike(pattern, database)
}

// matchLike matches a name against a pattern of SQL's LIKE, in time proportional to the product of their lengths.
func matchLike(pattern, name string) bool {
	retryPattern, retryName, canRetry := "", "", false // where to continue if the last % takes one more character
	for pattern != "" || name != "" {
		if strings.HasPrefix(pattern, "%") {
			pattern = pattern[1:]
			retryPattern, retryName, canRetry = pattern, name, true
			continue
		}
		want, wantBytes := utf8.DecodeRuneInString(pattern)
		isWild := want == '_'
		if want == '\\' && len(pattern) > 1 {
			want, wantBytes = utf8.DecodeRuneInString(pattern[1:])
			wantBytes++
		}
		if got, gotBytes := utf8.DecodeRuneInString(name); pattern != "" && name != "" && (isWild || got == want) {
			pattern, name = pattern[wantBytes:], name[gotBytes:]
			continue
		}
		if !canRetry || retryName == "" {
			return false
		}
		_, skipped := utf8.DecodeRuneInString(retryName)
		retryName = retryName[skipped:]
		pattern, name = retryPattern, retryName
	}
	return true
}
