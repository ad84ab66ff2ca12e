package sqlshard

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql"
)

// ServiceCompare names the streams on which a leader asks for table checksums.
const ServiceCompare = "mysql-compare"

const (
	// A follower's checksum may take sumWaitMin, plus sumWaitFactor times the duration of the leader's checksum.
	sumWaitMin    = 20 * time.Second
	sumWaitFactor = 4

	voteWaitMax = 3 * time.Second

	compareRequestBytesMax = 64 << 10
	compareReplyBytesMax   = headerBytesMax // a reply may list all tables
)

// A Comparison is the result of Shard.Compare.
type Comparison struct {
	Tables    int
	Differing []Difference
	Silent    []route.NodeID // replicas that were not compared, or were compared only in part
	Repaired  []route.NodeID // replicas that a copy will replace
}

// A Difference is a table that a replica cannot read, or whose contents differ from the leader's.
type Difference struct {
	Node  route.NodeID
	Table string // "" for a damaged page that was found while copying
	Kind  DifferenceKind
}

// A DifferenceKind says whether a Difference shows that its replica is wrong.
type DifferenceKind uint8

const (
	Disputed   DifferenceKind = iota // no majority agrees with the leader, so only the operator can decide
	Outvoted                         // a majority agrees with the leader
	Unreadable                       // the replica's files are damaged
)

type compareRequest struct {
	Group    consensus.GroupID
	Sum      uint64 // ID of the requested checksum
	Outvoted string // if set, the replica is outvoted, and the text says which part of the replica is wrong
	// Sources are the nodes whose copy may replace an outvoted replica. Release 1.0.0-rc1 leaves this field empty.
	Sources []route.NodeID `json:",omitempty"`
	Vote    uint64         `json:",omitempty"` // if set, requests a vote on the entry with this index
	Begins  bool           `json:",omitempty"` // a comparison begins, and needs the names of the replica's tables
	// KnowsUnreadable means that the leader understands sql.SumUnreadable. Release 1.0.0-rc1 would count that value as
	// a vote.
	KnowsUnreadable bool `json:",omitempty"`
}

type compareReply struct {
	Sum, Error string
	Damaged    bool           `json:",omitempty"`
	Vote       vote           `json:",omitempty"`
	Tables     []datadir.Name `json:",omitempty"`
}

// Compare makes all replicas checksum each table at the same log index, without stopping clients, and schedules the
// replacement of replicas that have wrong data. It runs on the leader.
func (s *Shard) Compare(ctx context.Context) (Comparison, error) {
	c, compared, err := s.compareTables(ctx)
	if err != nil {
		return c, err
	}
	repairs, sources := chooseRepairs(c.Differing, compared)
	for _, d := range repairs {
		if what := cmp.Or(d.Table, "page"); d.Node == s.options.Self {
			err = s.outvote(what, sources)
		} else {
			_, err = s.ask(ctx, d.Node, compareRequest{Outvoted: what, Sources: sources}, sumWaitMin)
		}
		if err == nil { // otherwise the next comparison finds the difference again
			c.Repaired = append(c.Repaired, d.Node)
		}
	}
	return c, nil
}

// compareTables compares all tables. It also returns the nodes that were compared completely, with the leader last.
func (s *Shard) compareTables(ctx context.Context) (c Comparison, compared []route.NodeID, err error) {
	in := s.acquire()
	if in == nil {
		return c, nil, sql.ErrNotLeader
	}
	defer in.users.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(in.closing, cancel)()
	self, others := s.options.Self, s.otherNodes()
	replicas, damaged := len(others)+1, map[route.NodeID]bool{self: s.hasBadPage()}
	tables, err := s.beginComparison()
	if err != nil {
		return c, nil, err
	}
	c.Tables = len(tables)
	tables, c.Silent = s.addTablesOf(ctx, others, tables)
	others = slices.DeleteFunc(others, func(node route.NodeID) bool { return slices.Contains(c.Silent, node) })
	for _, t := range tables {
		began := time.Now()
		id, own, err := in.replica.SumTable(ctx, t.Schema, t.Table)
		if err != nil {
			return c, nil, fmt.Errorf("%s: %w", t, err)
		}
		if own == sql.SumUnreadable {
			in.badTable.Store(true)
		}
		sums, wait := map[route.NodeID]string{self: own}, sumWaitMin+sumWaitFactor*time.Since(began)
		for _, node := range others {
			if reply, err := s.ask(ctx, node, compareRequest{Sum: id, KnowsUnreadable: true}, wait); err == nil {
				sums[node], damaged[node] = reply.Sum, reply.Damaged
			} else {
				c.Silent = append(c.Silent, node)
			}
		}
		c.Differing = append(c.Differing, findDifferences(t.String(), sums, self, replicas)...)
		others = slices.DeleteFunc(others, func(node route.NodeID) bool { _, ok := sums[node]; return !ok })
	}
	for _, node := range slices.Sorted(maps.Keys(damaged)) {
		if damaged[node] {
			c.Differing = append(c.Differing, Difference{node, "", Unreadable})
		}
	}
	return c, append(others, self), nil
}

// beginComparison returns the replica's tables.
func (s *Shard) beginComparison() ([]datadir.Name, error) {
	in := s.acquire()
	if in == nil {
		return nil, errClosed
	}
	defer in.users.Done()
	in.forgetTables()
	return in.replica.ComparedTables()
}

// addTablesOf appends the tables that only other nodes have, because the leader may have lost their definitions.
func (s *Shard) addTablesOf(ctx context.Context, nodes []route.NodeID, tables []datadir.Name) (_ []datadir.Name, silent []route.NodeID) {
	if !(sqlConsensus{s}).AllReadResults() { // release 1.0.0-rc1 cannot list them
		return tables, nil
	}
	listed := map[datadir.Name]bool{}
	for _, t := range tables {
		listed[t] = true
	}
	for _, node := range nodes {
		reply, err := s.ask(ctx, node, compareRequest{Begins: true}, sumWaitMin)
		if err != nil {
			silent = append(silent, node)
		}
		for _, t := range reply.Tables {
			if !listed[t] && !strings.HasPrefix(t.Table, disk.AlterCopyPrefix) { // followers asynchronously drop the table copies that a failed ALTER TABLE has left
				listed[t], tables = true, append(tables, t)
			}
		}
	}
	return tables, silent
}

// otherNodes returns the nodes of the other replicas.
func (s *Shard) otherNodes() (others []route.NodeID) {
	for _, m := range s.group.Status().Members {
		if m.Node != s.options.Self && !slices.Contains(others, m.Node) {
			others = append(others, m.Node)
		}
	}
	return others
}

// findDifferences returns the replicas that cannot read a table, or whose checksum differs from the leader's. If the
// leader cannot read the table, the first replica that can read it is the reference.
func findDifferences(table string, sums map[route.NodeID]string, leader route.NodeID, replicas int) (all []Difference) {
	nodes, right, votes := slices.Sorted(maps.Keys(sums)), sums[leader], map[string]int{}
	for _, node := range nodes {
		if votes[sums[node]]++; right == sql.SumUnreadable {
			right = sums[node]
		}
	}
	for _, node := range nodes {
		switch sum := sums[node]; {
		case sum == sql.SumUnreadable:
			all = append(all, Difference{node, table, Unreadable})
		case sum != right && votes[right] > replicas/2:
			all = append(all, Difference{node, table, Outvoted})
		case sum != right:
			all = append(all, Difference{node, table, Disputed})
		}
	}
	return all
}

// chooseRepairs returns one difference for each replica that must be replaced by a copy. The result `sources` lists the
// compared replicas whose tables are all correct. There are no repairs if there is no source, or while a table is
// disputed.
func chooseRepairs(all []Difference, compared []route.NodeID) (repairs []Difference, sources []route.NodeID) {
	isWrong := func(node route.NodeID) bool {
		return slices.ContainsFunc(repairs, func(d Difference) bool { return d.Node == node })
	}
	for _, d := range all {
		if d.Kind == Disputed {
			return nil, nil
		}
		if !isWrong(d.Node) {
			repairs = append(repairs, d)
		}
	}
	if sources = slices.DeleteFunc(compared, isWrong); len(sources) == 0 {
		return nil, nil
	}
	return repairs, sources
}

func (s *Shard) ask(ctx context.Context, node route.NodeID, q compareRequest, wait time.Duration) (reply compareReply, err error) {
	if s.options.Dial == nil {
		return reply, errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	conn, err := s.options.Dial(ctx, node, ServiceCompare)
	if err != nil {
		return reply, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	q.Group = s.options.Group
	if err = json.NewEncoder(conn).Encode(q); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, compareReplyBytesMax)).Decode(&reply)
	}
	if err == nil && reply.Error != "" {
		err = errors.New(reply.Error)
	}
	return reply, err
}

// ServeComparison answers a stream of ServiceCompare, and closes it. The callback `find` returns the node's replica of
// a group, or nil.
func ServeComparison(conn net.Conn, find func(consensus.GroupID) *Shard) {
	defer conn.Close()
	var q compareRequest
	if json.NewDecoder(io.LimitReader(conn, compareRequestBytesMax)).Decode(&q) != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		io.Copy(io.Discard, conn) // until the leader closes the stream
		cancel()
	}()
	var reply compareReply
	err := errClosed
	if s := find(q.Group); s != nil && q.Vote != 0 {
		reply.Vote, err = s.voteOn(q.Vote)
	} else if s != nil && q.Begins {
		reply.Tables, err = s.beginComparison()
	} else if s != nil {
		reply.Sum, err = s.answer(ctx, &q)
		reply.Damaged = s.hasBadPage()
	}
	if err != nil {
		reply.Error = err.Error()
	}
	json.NewEncoder(conn).Encode(reply) // the leader notices a failure
}

func (s *Shard) answer(ctx context.Context, q *compareRequest) (string, error) {
	if q.Outvoted != "" {
		return "", s.outvote(q.Outvoted, q.Sources)
	}
	if err := s.ReadBarrier(ctx); err != nil {
		return "", err
	}
	in := s.acquire()
	if in == nil {
		return "", errClosed
	}
	defer in.users.Done()
	sum, err := in.replica.AwaitSum(ctx, q.Sum)
	if sum == sql.SumUnreadable {
		if in.badTable.Store(true); !q.KnowsUnreadable {
			return "", errors.New("the replica cannot read the table")
		}
	}
	return sum, err
}
