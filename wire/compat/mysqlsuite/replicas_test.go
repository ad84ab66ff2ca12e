package mysqlsuite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// noLeader is the error of a shard that is down.
const noLeader = 1297

var (
	// removesRows matches the statements that remove rows. Before such a statement, the test compares the tables that
	// the file has changed.
	removesRows = regexp.MustCompile(`(?i)^\s*(drop\s+(tables?|database|schema)|truncate)\b`)
	onlyReads   = regexp.MustCompile(`(?i)^[\s(]*(select|show|explain|desc|describe|checksum)\b`)
	// outlastsFile matches the statements that would spoil the cluster for the following files.
	outlastsFile   = regexp.MustCompile(`(?i)^\s*set\b.*\bglobal\b|\b(outfile|dumpfile)\b|\bsleep\s*\(`)
	createFunction = regexp.MustCompile(`(?is)^\s*create\b.*\bfunction\b`)
	nextID         = regexp.MustCompile(` AUTO_INCREMENT=\d+`)
)

// TestStatementsKeepReplicasEqual takes the recorded statements that can change something, and sends them through a follower.
// The cluster's nodes have different time zones and options. Replicas must be equal before each table is dropped, and after
// each file.
func TestStatementsKeepReplicasEqual(t *testing.T) {
	s := &suite{dir: os.Getenv("MYSQL_TESTS"), panda: os.Getenv("PANDA"), only: regexp.MustCompile(os.Getenv("MYSQL_ONLY"))}
	if s.dir == "" || s.panda == "" {
		t.Skip("MYSQL_TESTS names no folder with MySQL's own tests: see wire/compat/mysql-suite.sh")
	}
	t.Setenv("PANDA_TEST_BINARY", s.panda)
	names := slices.DeleteFunc(s.statementFiles(t), func(name string) bool {
		return strings.HasSuffix(name, onInnoDB) // a cluster uses InnoDB anyway
	})
	if !*replayOnly {
		t.Run("originals", func(t *testing.T) { recordMissing(t, s, *recordings, names, mysql55, mysql57) })
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		_, err := os.Stat(filepath.Join(*recordings, name))
		return err != nil
	})
	if len(names) == 0 || *recordOnly {
		t.Skip("there is no recording to play")
	}
	totals := map[string]int{}
	for len(names) > 0 { // if a file has spoilt the cluster, continue with a new one
		left := len(names)
		t.Run("cluster", func(t *testing.T) {
			c := startComparedCluster(t, s.dir, totals)
			for fit := true; fit && len(names) > 0; {
				name := names[0]
				names = names[1:]
				fit = t.Run(name, func(t *testing.T) { c.play(t, loadRecording(t, filepath.Join(*recordings, name))) }) && c.reset()
			}
		})
		if len(names) == left {
			break
		}
	}
	t.Log(totals)
}

type comparedCluster struct {
	*mysqlcluster.Cluster
	settled mysqlcluster.Status
	player  *player
	readers []*mysqld.Conn // the leader's connection comes first
	totals  map[string]int
}

func startComparedCluster(t *testing.T, tests string, totals map[string]int) *comparedCluster {
	options := mysqlcluster.Dissimilar(t, "GMT-3", "innodb_lock_wait_timeout=1\nlock_wait_timeout=1")
	options.Loopback = true
	c := &comparedCluster{Cluster: mysqlcluster.Start(t, options), totals: totals}
	node, leader := c.Follower(), c.Leader(0)
	data, _ := filepath.Glob(filepath.Join(leader.ShardsDir(), "shard-0-*", "data"))
	if len(data) != 1 {
		t.Fatal("the leader's directories are ", data)
	}
	home := leader.ShardsDir() // the vardir of the statements that load files
	must(t, errors.Join(os.Symlink(node.Socket(), home+"/socket"), os.Symlink(tests+"/std_data", home+"/std_data"), os.Mkdir(home+"/tmp", 0o755)))
	c.settled, c.player = c.Status(), &player{dialect: dialect55, home: home, data: data[0], conns: map[string]*connection{}, patience: mysqlcluster.Patience}
	for _, n := range append([]*mysqlcluster.Node{leader}, c.Others(leader)...) {
		conn, err := n.Dial(mysqlcluster.ReadPort)
		must(t, err)
		t.Cleanup(func() { conn.Close() })
		must(t, conn.Each("SET NAMES utf8, sql_mode = '', time_zone = '+00:00'", nil))
		c.readers = append(c.readers, conn)
	}
	c.player.connect(step{Conn: observer, Text: "*NO-ONE*"})
	if totals["clusters"]++; !c.reset() {
		t.Fatal("the new cluster refuses its first statements")
	}
	return c
}

// reset reports whether the cluster is ready for another file.
func (c *comparedCluster) reset() bool {
	s := c.player
	for name := range s.conns {
		if name != observer {
			s.disconnect(name)
		}
	}
	statements := "SET foreign_key_checks = 0, lock_wait_timeout = 20;"
	for _, row := range s.ask(observer, "SHOW DATABASES").Rows {
		if row[0] != "mysql" && row[0] != "information_schema" && row[0] != "performance_schema" {
			statements += "DROP DATABASE " + quote(row[0]) + ";"
		}
	}
	return s.ask(observer, statements+"CREATE DATABASE test").Code == 0 && s.connect(step{Conn: "probe"}).Code == 0 &&
		s.ask("probe", "CREATE PROCEDURE p() DO 1; DROP PROCEDURE p").Code == 0
}

func (c *comparedCluster) play(t *testing.T, r *recording) {
	var changed []string
	callsFunctions := slices.ContainsFunc(r.Steps, func(st step) bool { return createFunction.MatchString(st.Text) })
	timeouts := 0
	for _, st := range r.Steps {
		switch {
		case st.Action == "table" && !slices.Contains(changed, st.Name):
			changed = append(changed, st.Name)
		case st.Action != "table" && st.Action != "query":
			c.player.play(st)
		case st.Action != "query" || onlyReads.MatchString(st.Text) && !callsFunctions || outlastsFile.MatchString(st.Text) || timeouts == timeoutsMax:
		default:
			if removesRows.MatchString(st.Text) {
				c.compare(t, st.Place, changed)
				changed = nil
			}
			a := c.player.play(st)
			if c.totals["statements"]++; a.Code == 0 {
				c.totals["succeeded"]++
			} else if a.Code == lockWaitTimeout {
				timeouts++
			} else if a.Code == noAnswer || a.Code == noLeader {
				t.Fatalf("%s: %.200s: %s", st.Place, st.Text, a.Message)
			}
		}
	}
	for name := range c.player.conns { // their locks would hold up the comparison
		if name != observer {
			c.player.disconnect(name)
		}
	}
	c.totals["files"]++
	if err := c.CheckReplicas(c.settled); err != nil {
		for _, n := range c.Nodes {
			t.Log(lastLines(n.Log(), 8))
		}
		t.Error(err)
	}
}

// compare compares tables across the replicas. It skips a table that the leader cannot read, such as a dropped, locked or
// in-memory table.
func (c *comparedCluster) compare(t *testing.T, place string, tables []string) {
	for _, table := range tables {
		var want string
		for i, conn := range c.readers {
			conn.Within(mysqlcluster.Patience)
			got, err := mysqlcluster.Text(conn, fmt.Sprintf("SHOW CREATE TABLE %s; SELECT 1 FROM %[1]s LIMIT 0; CHECKSUM TABLE %[1]s", table))
			if got = nextID.ReplaceAllString(got, ""); i == 0 && err != nil {
				break
			} else if i == 0 {
				want = got
				c.totals["tables compared"]++
			} else if got != want {
				t.Errorf("%s: a follower has\n%s (%v)\nand the leader\n%s", place, got, err, want)
			}
		}
	}
}
