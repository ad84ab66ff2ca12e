package mysqlcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// Dissimilar returns Options for three nodes that differ in their time zones and in the options that affect tables. The
// first node has the given zone and options, and is the initial leader.
func Dissimilar(t testing.TB, zone, options string) Options {
	zones := []string{zone, "America/St_Johns", "Australia/Lord_Howe"}
	more := []string{
		"",
		"sql_mode=TRADITIONAL,ANSI\ncharacter_set_server=cp1251\ninnodb_large_prefix=OFF\nauto_increment_increment=7\nmax_sort_length=4\n",
		"default_time_zone=+09:00\ninnodb_file_format=Barracuda\nexplicit_defaults_for_timestamp=ON\nmax_allowed_packet=64K\n",
	}
	folder := t.TempDir()
	file := func(number int) string { return filepath.Join(folder, fmt.Sprint(number, ".cnf")) }
	for i := range more {
		if err := os.WriteFile(file(i+1), []byte("[mysqld]\n"+options+"\n"+more[i]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return Options{
		Args: func(number int) []string { return []string{"--set", "mysql.config=" + file(number)} },
		Env:  func(number int) []string { return []string{"TZ=" + zones[number-1]} },
	}
}

// Copies returns how many copies the running nodes have received.
func (s Status) Copies() (n int) {
	for _, shard := range s.MySQL.Shards {
		for _, r := range shard.Replicas {
			n += r.Copies
		}
	}
	return n
}

var overwrittenRow = regexp.MustCompile(`a row of .* differed from the leader's`)

// CheckReplicas returns an error if the replicas differ in their definitions or rows. It also returns an error if a
// replica has halted or been replaced by a copy since an earlier status.
func (c *Cluster) CheckReplicas(earlier Status) error {
	c.t.Helper()
	if _, err := c.Running()[0].TryOrder("slots", "--check"); err != nil {
		return err
	}
	for _, n := range c.Nodes {
		if line := overwrittenRow.FindString(n.Log()); line != "" {
			return fmt.Errorf("node %d: %s", n.Number, line)
		}
	}
	// After a restart, a shard transfers its leadership back to the preferred node, and has no leader for a moment.
	var now Status
	testenv.Await(c.t, "every shard to have a leader", func() bool {
		now = c.Status()
		return !slices.ContainsFunc(now.MySQL.Shards, func(s Shard) bool { return s.State == "no leader" })
	}, func() string { return fmt.Sprintf("%+v", now.MySQL.Shards) })
	for _, shard := range now.MySQL.Shards {
		if shard.State != "ok" {
			return fmt.Errorf("shard %d: %s", shard.Shard, shard.State)
		}
	}
	if n := now.Copies() - earlier.Copies(); n != 0 {
		return fmt.Errorf("%d replicas were replaced by copies", n)
	}
	return nil
}
