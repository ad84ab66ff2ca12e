package sqlshard

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
)

// twoShards is a home shard with one replica, and shard 1 with three. The database d moves from the first to the second.
type twoShards struct {
	sql.Cluster
	home, target *cluster
	moved        atomic.Bool

	before func() error // is called before each delivery to the target, and can fail it
}

func simulateTwoShards(t *testing.T, test func(s *twoShards)) {
	synctest.Test(t, func(t *testing.T) {
		t.Chdir(t.TempDir()) // a move spools changes to a real file
		s := &twoShards{}
		member := func(shard int) *cluster {
			return &cluster{join: func(server *sql.Server) { server.JoinCluster(s, shard, 1) }}
		}
		s.home, s.target = member(sql.HomeShard).found(t, 1, diotest.New()), member(1).found(t, 3, diotest.New())
		test(s)
	})
}

func (s *twoShards) Placement() sql.Placement { return s }
func (s *twoShards) HasPatterns() bool        { return true }
func (s *twoShards) Shards(string) []int      { return nil }
func (s *twoShards) ShareAccounts()           {}

func (s *twoShards) ShardOf(database string) int {
	if !s.moved.Load() {
		return sql.HomeShard
	}
	return s.Destination(database)
}

func (s *twoShards) Destination(database string) int {
	if database == "d" {
		return 1
	}
	return sql.HomeShard
}

func (s *twoShards) OpenLink(_ context.Context, _ int, p sql.Purpose) (sql.Link, error) {
	r, err := s.target.leader().Server().OpenReceiver(p)
	return watchedLink{r, s.before}, err
}

type watchedLink struct {
	sql.Link
	before func() error
}

func (l watchedLink) Send(d *sql.Delivery) (*sql.Receipt, error) {
	if err := l.before(); err != nil {
		return nil, err
	}
	return l.Link.Send(d)
}

// move makes one attempt, and calls `fault` before the delivery with the given number.
func (s *twoShards) move(number int, fault func() error) error {
	s.before = func() error {
		if number--; number != 0 {
			return nil
		}
		return fault()
	}
	return s.home.leader().WithMover(context.Background(), func(ctx context.Context, _ *sql.Server, m *sql.Mover) error {
		if err := m.Update(func(all *sql.Moves) { all.States["d"] = sql.MoveWaiting }); err != nil {
			return err
		}
		return m.Move(ctx, "d")
	})
}

// The target changes its leader at each definition of a move. Objects that are dropped before the next attempt must not
// survive on any replica, and least of all on the former leader.
func TestRepeatedMoveLeavesNothingOfTheFirstAttempt(t *testing.T) {
	const objects = `CREATE DATABASE d; USE d; SET NAMES utf8
CREATE PROCEDURE Übrig() DO 1; CREATE PROCEDURE größe() DO 1; CREATE FUNCTION größe() RETURNS INT NO SQL RETURN 1
CREATE EVENT Übrig ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1
CREATE EVENT später ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1
CREATE TABLE t (n INT); INSERT t VALUES (1); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1; CREATE VIEW v AS SELECT * FROM t`
	const definitions = 9 // the database and its objects
	const drops = "USE d; SET NAMES utf8; DROP PROCEDURE größe; DROP FUNCTION größe; DROP EVENT später; DROP TRIGGER g; DROP VIEW v"
	for name, fault := range map[string]func(c *cluster) error{
		"transfer": func(c *cluster) error {
			c.transfer(c.followers()[0])
			return sql.ErrLinkLost
		},
		"lost entry": func(c *cluster) error {
			c.isolateAtMark(c.leader(), c.leader())
			return nil
		},
	} {
		for number := 2; number <= 1+definitions; number++ { // the first delivery only clears the target
			t.Run(fmt.Sprint(name, " ", number), func(t *testing.T) {
				simulateTwoShards(t, func(s *twoShards) {
					c := s.target
					s.home.runScript(s.home.connect(s.home.leader(), false), objects)
					old := c.leader()
					if err := s.move(number, func() error { return fault(c) }); !errors.Is(err, sql.ErrLinkLost) {
						c.t.Fatalf("the first attempt was not interrupted: %v", err)
					}
					s.home.run(drops)
					c.leader()
					c.isolate(old, false)
					c.check(s.move(0, nil))
					s.moved.Store(true)
					c.wantEverywhere("SET NAMES utf8; SELECT name FROM mysql.proc UNION ALL SELECT name FROM mysql.event", "Übrig\nÜbrig")
					c.wantEverywhere("SELECT n FROM d.t", "1")
					c.wantEqual()
					c.run("SET NAMES utf8; CALL d.Übrig(); ALTER EVENT d.Übrig DISABLE")
				})
			})
		}
	}
}
