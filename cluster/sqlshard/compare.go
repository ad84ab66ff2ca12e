package sqlshard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
)

// ServiceCompare is the name of the streams on which a leader asks for sums.
const ServiceCompare = "mysql-compare"

const (
	// A follower may take sumWaitMin, and sumWaitFactor times as long as the leader.
	sumWaitMin    = 20 * time.Second
	sumWaitFactor = 4

	compareMessageBytesMax = 64 << 10
)

// A Comparison is the result of Shard.Compare.
type Comparison struct {
	Tables    int
	Skipped   int // tables that were not compared, because the leader itself was outvoted
	Differing []Difference
	Silent    []route.NodeID // replicas that were not compared, or not to the end
}

// A Difference is a table that a replica has in another state than the majority, or without one than the leader.
type Difference struct {
	Node     route.NodeID
	Table    string
	Outvoted bool // the replica is copied anew
}

type compareRequest struct {
	Group    consensus.GroupID
	Sum      uint64 // the ID of the sum that is wanted
	Outvoted string // or the table in which the replica is wrong
}

type compareReply struct{ Sum, Error string }

// Compare has all replicas sum each table at one index, under load. It runs on the leader.
func (s *Shard) Compare(ctx context.Context) (c Comparison, err error) {
	in := s.acquire()
	if in == nil {
		return c, sql.ErrNotLeader
	}
	defer in.users.Done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(in.closing, cancel)()
	tables, err := in.replica.ComparedTables()
	if err != nil {
		return c, err
	}
	self, others := s.options.Self, []route.NodeID{}
	for _, m := range s.group.Status().Members {
		if m.Node != self && !slices.Contains(others, m.Node) {
			others = append(others, m.Node)
		}
	}
	replicas := len(others) + 1
	for _, t := range tables {
		began := time.Now()
		id, own, err := in.replica.SumTable(ctx, t.Schema, t.Table)
		if err != nil {
			return c, fmt.Errorf("%s: %w", t, err)
		}
		sums, wait := map[route.NodeID]string{self: own}, sumWaitMin+sumWaitFactor*time.Since(began)
		for _, node := range others {
			if sum, err := s.ask(ctx, node, compareRequest{Sum: id}, wait); err == nil {
				sums[node] = sum
			} else {
				c.Silent = append(c.Silent, node)
			}
		}
		c.Tables++
		for _, d := range findDifferences(t.String(), sums, own, replicas) {
			if c.Differing = append(c.Differing, d); d.Outvoted && d.Node == self {
				s.outvote(in, d.Table)
				c.Skipped = len(tables) - c.Tables
				return c, nil
			}
			if d.Outvoted {
				s.ask(ctx, d.Node, compareRequest{Outvoted: d.Table}, sumWaitMin) // if it fails, the next comparison finds it again
				delete(sums, d.Node)
			}
		}
		others = slices.DeleteFunc(others, func(node route.NodeID) bool { _, ok := sums[node]; return !ok })
	}
	return c, nil
}

// findDifferences returns the replicas whose sum is not that of a majority, or without one not the leader's.
func findDifferences(table string, sums map[route.NodeID]string, leaders string, replicas int) (all []Difference) {
	right, decided, votes := leaders, false, map[string]int{}
	for _, sum := range sums {
		if votes[sum]++; votes[sum] > replicas/2 {
			right, decided = sum, true
		}
	}
	for _, node := range slices.Sorted(maps.Keys(sums)) {
		if sums[node] != right {
			all = append(all, Difference{node, table, decided})
		}
	}
	return all
}

func (s *Shard) outvote(in *instance, table string) {
	s.condemn(in, errors.New("most replicas have another "+table))
	s.group.Resign()
}

func (s *Shard) ask(ctx context.Context, node route.NodeID, q compareRequest, wait time.Duration) (string, error) {
	if s.options.Dial == nil {
		return "", errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	conn, err := s.options.Dial(ctx, node, ServiceCompare)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	q.Group = s.options.Group
	var reply compareReply
	if err = json.NewEncoder(conn).Encode(q); err == nil {
		err = json.NewDecoder(io.LimitReader(conn, compareMessageBytesMax)).Decode(&reply)
	}
	if err == nil && reply.Error != "" {
		err = errors.New(reply.Error)
	}
	return reply.Sum, err
}

// ServeComparison answers a stream of ServiceCompare, and closes it. find returns the node's replica of a group, or nil.
func ServeComparison(conn net.Conn, find func(consensus.GroupID) *Shard) {
	defer conn.Close()
	var q compareRequest
	if json.NewDecoder(io.LimitReader(conn, compareMessageBytesMax)).Decode(&q) != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		io.Copy(io.Discard, conn) // until the leader gives up
		cancel()
	}()
	var reply compareReply
	err := errClosed
	if s := find(q.Group); s != nil {
		reply.Sum, err = s.answer(ctx, &q)
	}
	if err != nil {
		reply.Error = err.Error()
	}
	json.NewEncoder(conn).Encode(reply) // the leader notices a failure
}

func (s *Shard) answer(ctx context.Context, q *compareRequest) (string, error) {
	if q.Outvoted == "" {
		if err := s.ReadBarrier(ctx); err != nil {
			return "", err
		}
	}
	in := s.acquire()
	if in == nil {
		return "", errClosed
	}
	defer in.users.Done()
	if q.Outvoted != "" {
		s.outvote(in, q.Outvoted)
		return "", nil
	}
	return in.replica.AwaitSum(ctx, q.Sum)
}
