package mysqlimport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// lockWaitSeconds bounds the wait for the source's global read lock, during which its writers wait too.
const lockWaitSeconds = 10

// A Position is a place in the source's binary log. The zero value means no position.
type Position struct {
	File   string
	Offset uint64
}

func parsePosition(file, offset string) Position {
	n, _ := strconv.ParseUint(offset, 10, 64) // absent without a binary log
	return Position{file, n}
}

func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Offset) }

// compare orders positions. A file's number may outgrow its six digits.
func (p Position) compare(q Position) int {
	return cmp.Or(cmp.Compare(len(p.File), len(q.File)), cmp.Compare(p.File, q.File), cmp.Compare(p.Offset, q.Offset))
}

func (c *conn) masterPosition() (Position, error) {
	r, err := c.record(c.inOwnTerms("SHOW MASTER STATUS"))
	return parsePosition(r["file"], r["position"]), err
}

// A share is the set of tables that one connection to the source reads. Each connection locks its own tables, because a
// waiting ALTER TABLE would block any other connection's first access.
type share struct {
	conn   *conn
	tables []*table
	locked bool // the tables do not support snapshots, so LOCK TABLES is used
	bytes  int64
}

// divide distributes the transactional tables over n shares by size, and puts all other tables into an extra share.
func divide(tables []*table, n int) []*share {
	shares := make([]*share, n+1)
	for i := range shares {
		shares[i] = &share{locked: i == n}
	}
	for _, t := range slices.SortedStableFunc(slices.Values(tables), func(a, b *table) int { return cmp.Compare(b.bytes, a.bytes) }) {
		to := shares[n]
		if t.isTransactional() {
			to = slices.MinFunc(shares[:n], func(a, b *share) int { return cmp.Compare(a.bytes, b.bytes) })
		}
		if t.hasRows() {
			to.tables, to.bytes = append(to.tables, t), to.bytes+t.bytes+1
		}
	}
	return slices.DeleteFunc(shares, func(s *share) bool { return len(s.tables) == 0 })
}

// dialShares connects each share. The caller calls closeShares in any case.
func (s *server) dialShares(ctx context.Context, shares []*share) (err error) {
	for _, sh := range shares {
		if sh.conn, err = dial(ctx, s.side, s.endpoint); err != nil {
			return err
		}
	}
	return nil
}

func closeShares(shares []*share) {
	for _, sh := range shares {
		sh.conn.close()
	}
}

// takeSnapshot gives all shares the same view of the source, and calls whileLocked at that moment.
func (s *server) takeSnapshot(shares []*share, whileLocked func() error) (at Position, err error) {
	if err := s.lockGlobally(); err != nil {
		return at, err
	}
	defer func() { err = cmp.Or(err, s.exec("UNLOCK TABLES")) }()
	if err := inParallel(len(shares), func() {}, func(i int) error { return shares[i].begin() }); err != nil {
		return at, err
	}
	if at, err = s.masterPosition(); err != nil {
		return at, err
	}
	return at, whileLocked()
}

func (s *share) begin() error {
	if err := s.conn.exec(fmt.Sprintf("SET lock_wait_timeout = %d", lockWaitSeconds)); err != nil {
		return err
	}
	if s.locked {
		names := make([]string, len(s.tables))
		for i, t := range s.tables {
			names[i] = t.quoted() + " READ"
		}
		return s.conn.exec("LOCK TABLES " + strings.Join(names, ", "))
	}
	if err := s.conn.exec("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT"); err != nil {
		return err
	}
	const perRoundTrip = 100
	for some := range slices.Chunk(s.tables, perRoundTrip) {
		statements := make([]string, len(some))
		for i, t := range some {
			statements[i] = "SELECT 1 FROM " + t.quoted() + " LIMIT 0" // holds the metadata lock until COMMIT
		}
		if err := s.conn.exec(strings.Join(statements, "; ")); err != nil {
			return err
		}
	}
	return nil
}

// end releases the share's locks and its snapshot.
func (s *share) end() error { return s.conn.exec("UNLOCK TABLES; COMMIT") }

// inParallel calls `do` concurrently for 0 to n-1. On the first error it calls `abort`, and returns that error.
func inParallel(n int, abort func(), do func(i int) error) (err error) {
	var running sync.WaitGroup
	var first sync.Once
	for i := range n {
		running.Go(func() {
			if failure := do(i); failure != nil {
				first.Do(func() {
					err = failure
					abort()
				})
			}
		})
	}
	running.Wait()
	return err
}
