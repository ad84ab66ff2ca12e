package sqlcluster

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const patience = 3 * time.Minute

// A process is a node on loopback.
type process struct {
	*exec.Cmd
	admin, link, socket string
}

func startProcess(t *testing.T, number int) *process {
	dir, err := os.MkdirTemp("", "node-") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	p := &process{admin: ports.Address(t), link: ports.Address(t), socket: filepath.Join(dir, "socket")}
	p.Cmd = exec.Command(testenv.Binary(t), "serve", "--listen", ports.Address(t), "--redis-listen", "", "--admin", p.admin, "--memory", "64MB",
		"--mysql-datadir", filepath.Join(dir, "own"), "--mysql-listen", ports.Address(t), "--mysql-socket", p.socket,
		"--cluster-listen", p.link, "--cluster-dir", filepath.Join(dir, "cluster"), "--set", fmt.Sprint("cluster.host=host", number))
	var log strings.Builder
	p.Stderr = &log
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Process.Kill()
		if p.Wait(); t.Failed() {
			t.Logf("node %d:\n%s", number, log.String())
		}
		os.RemoveAll(dir)
	})
	return p
}

// eventually repeats a step until it succeeds, since a busy machine can cause an election at any time.
func eventually(t *testing.T, step func() error) {
	t.Helper()
	var err error
	testenv.Await(t, "a step to succeed", func() bool { err = step(); return err == nil }, func() string { return err.Error() })
}

// order runs a `panda cluster` command until it succeeds.
func (p *process) order(t *testing.T, args ...string) (output string) {
	t.Helper()
	eventually(t, func() error {
		out, err := exec.Command(p.Path, append([]string{"cluster", "--at", p.admin}, args...)...).CombinedOutput()
		if output = strings.TrimSpace(string(out)); err != nil && !strings.Contains(output, "in a cluster already") {
			return fmt.Errorf("panda cluster %s: %w: %s", args[0], err, out)
		}
		return nil
	})
	return output
}

// query runs statements, which must be idempotent, until they succeed. It returns the first column.
func (p *process) query(t *testing.T, statements string) (values []string) {
	t.Helper()
	eventually(t, func() error {
		conn, err := mysqld.Dial(p.socket, "root")
		if err != nil {
			return err
		}
		defer conn.Close()
		conn.Within(patience)
		values = nil
		return conn.Each(statements, func(row [][]byte) error { values = append(values, string(row[0])); return nil })
	})
	return values
}

func TestRowsSurviveTheLeader(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("MySQL in a cluster needs Linux")
	}
	cluster := []*process{startProcess(t, 1), startProcess(t, 2), startProcess(t, 3)}
	first := cluster[0]
	first.query(t, "CREATE DATABASE IF NOT EXISTS d; CREATE TABLE IF NOT EXISTS d.t (v CHAR(9) PRIMARY KEY); REPLACE d.t VALUES ('before')")
	first.order(t, "init")
	first.order(t, "enable-mysql")
	for _, p := range cluster[1:] {
		p.order(t, "join", first.link, first.order(t, "token"))
		p.order(t, "enable-mysql") // join has already enabled MySQL, unless it timed out halfway
	}
	first.query(t, "REPLACE d.t VALUES ('during')")

	var leader, survivor *process
	eventually(t, func() error {
		var s struct {
			Nodes []struct {
				ID      uint16
				Address string
			}
			MySQL Status
		}
		text := first.order(t, "status", "--json")
		if json.Unmarshal([]byte(text), &s) != nil || len(s.MySQL.Shards) == 0 || s.MySQL.Shards[0].State != "ok" {
			return fmt.Errorf("the cluster has not settled: %s", text)
		}
		for _, n := range s.Nodes {
			for _, p := range cluster {
				if p.link == n.Address && n.ID == uint16(s.MySQL.Shards[0].Leader) {
					leader = p
				} else if p.link == n.Address {
					survivor = p
				}
			}
		}
		return nil
	})
	first.query(t, "REPLACE d.t VALUES ('last')")
	leader.Process.Kill()
	if got := fmt.Sprint(survivor.query(t, "REPLACE d.t VALUES ('new'); SELECT v FROM d.t ORDER BY v")); got != "[before during last new]" {
		t.Errorf("the rows are %s", got)
	}
}
