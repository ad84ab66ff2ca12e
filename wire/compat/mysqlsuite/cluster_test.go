package mysqlsuite

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

func TestMain(m *testing.M) { mysqlcluster.Main(m) }

// TestThroughFollower takes the InnoDB tests that pass on a single panda, and runs them in a cluster through a node
// that is not the leader. The nodes have different time zones and options, and their replicas must be equal after each
// file.
func TestThroughFollower(t *testing.T) {
	suite := openSuite(t)
	options := strings.ReplaceAll("\n"+strings.Join(suiteOptions, "\n"), "\n--", "\n") + "\ndefault-storage-engine=InnoDB"
	t.Setenv("TZ", "GMT-3")
	t.Setenv("PANDA_TEST_BINARY", suite.panda)
	c := mysqlcluster.Start(t, mysqlcluster.Dissimilar(t, "GMT-3", options))
	node := c.Follower()
	c.Balance("127.0.0.1:3306", node)
	node.Must("DROP USER root@'%%'")

	single, skips := readSkips(t, "../mysql-skips.txt"), readSkips(t, "../mysql-cluster-skips.txt")
	passed, all := 0, 0
	for _, name := range strings.Fields(readText(t, "testdata/suite.txt")) {
		if _, fails := single[name]; fails || !strings.Contains(name, "innodb") || !suite.only.MatchString(name) {
			continue
		}
		node.Reset()
		t.Run(name, func(t *testing.T) {
			r, before := newRun(t, suite), c.AwaitSettled()
			r.env = append(r.env, "MASTER_MYSOCK="+node.Socket(), "MASTER_MYPORT=3306")
			if out, err := r.mysqltest(node.Socket(), "information_schema", prologue); err != nil {
				t.Fatalf("prologue: %v %s", err, out)
			}
			test, result := suite.files(name)
			if all++; judge(t, name, r.compare(name, node.Socket(), test, result), skips) {
				passed++
			}
			must(t, c.CheckReplicas(before))
		})
	}
	t.Logf("%d of %d tests pass", passed, all)
}

// definitionFiles contain many DDL statements. Most of their results are for MyISAM, and so do not hold in a cluster.
const definitionFiles = `alter_table auto_increment create ctype_many ctype_ucs ctype_utf8 default foreign_key key partition partition_column
	partition_datatype partition_innodb partition_mgm partition_range partition_truncate rename temp_table timezone2 trigger truncate
	type_bit type_blob type_enum type_float type_newdecimal type_timestamp view innodb.innodb innodb.innodb-index innodb.innodb_mysql`

// TestReplicasOfDefinitions compares the replicas again and again while the definitionFiles run, since each file drops
// its tables.
func TestReplicasOfDefinitions(t *testing.T) {
	suite := openSuite(t)
	t.Setenv("PANDA_TEST_BINARY", suite.panda)
	c := mysqlcluster.Start(t, mysqlcluster.Dissimilar(t, "GMT-3", ""))
	node := c.Follower()
	c.Balance("127.0.0.1:3306", node)
	for _, name := range strings.Fields(definitionFiles) {
		if !suite.only.MatchString(name) {
			continue
		}
		stray, _ := filepath.Glob(filepath.Join(c.Leader(0).ShardsDir(), "*", "data", "*", "*.txt")) // files left by INTO OUTFILE
		for _, file := range stray {
			must(t, os.Remove(file))
		}
		node.Reset()
		t.Run(name, func(t *testing.T) {
			r, before := newRun(t, suite), c.AwaitSettled()
			r.env = append(r.env, "MASTER_MYSOCK="+node.Socket(), "MASTER_MYPORT=3306")
			if out, err := r.mysqltest(node.Socket(), "information_schema", prologue); err != nil {
				t.Fatalf("prologue: %v %s", err, out)
			}
			test, _ := suite.files(name)
			script, ended := expectedError.ReplaceAllString(readText(t, test), ""), make(chan string, 1)
			go func() {
				out, err := r.mysqltest(node.Socket(), "test", "--disable_abort_on_error\n"+script)
				ended <- fmt.Sprint(strings.Count(out, "\n"), " lines of output; error: ", err)
			}()
			for done := false; !done; {
				done = len(ended) > 0
				if err := c.CheckReplicas(before); err != nil {
					t.Error(err)
					break
				}
			}
			t.Log(<-ended)
		})
	}
}

// expectedError matches the lines that would make mysqltest stop if a statement had a different outcome.
var expectedError = regexp.MustCompile(`(?im)^[ \t]*(--[ \t]*)?error[ \t].*$`)
