package mysqlcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// releases has the commits of the earlier releases that tests run.
var releases = map[string]string{"0.3.0": "a3e61cbd", "1.0.0-rc1": "e8571ba0"}

// fetchReleases downloads the modules of the releases, which the tests cannot do from their network namespace. If it
// fails, their builds report what is missing.
func fetchReleases() {
	const script = `cd "$1" && git -C "$(git -C "$3" rev-parse --show-toplevel)" archive "$2" go.mod go.sum | tar -x && go mod download`
	here, _ := os.Getwd()
	for _, commit := range releases {
		if folder, err := os.MkdirTemp("", "release-"); err == nil {
			exec.Command("sh", "-c", script, "sh", folder, commit, here).Run()
			os.RemoveAll(folder)
		}
	}
}

// buildRelease compiles panda from the repository's history, and keeps the binary in .cache.
func buildRelease(t *testing.T, release string) string {
	binary, commit := filepath.Join(testenv.Root(t), ".cache", "releases", "panda-"+release), releases[release]
	if _, err := os.Stat(binary); err == nil {
		return binary
	}
	if err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run(); err != nil {
		t.Skipf("there is no git, or the clone has no commit %s: %v", commit, err)
	}
	const script = `git -C "$1" archive "$2" | tar -x && CGO_ENABLED=0 go build -trimpath -o "$3.new" ./appliance/cmd/panda && mv "$3.new" "$3"`
	build := exec.Command("sh", "-c", script, "sh", testenv.Root(t), commit, binary)
	build.Dir = t.TempDir()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return binary
}

// TestUpgradeUnderLoad upgrades a cluster of 1.0.0-rc1 node by node, beside transfers, DDL and cascades.
func TestUpgradeUnderLoad(t *testing.T) {
	testenv.LongOnly(t)
	old := buildRelease(t, "1.0.0-rc1")
	c := Start(t, Options{Binary: old})
	bank := NewBank(t, c.Nodes[0], "bank")
	c.Nodes[0].Must(`CREATE TABLE bank.parent (id INT PRIMARY KEY); INSERT INTO bank.parent VALUES (0);
		CREATE TABLE bank.child (id INT, FOREIGN KEY (id) REFERENCES bank.parent (id) ON UPDATE CASCADE); INSERT INTO bank.child VALUES (0), (0)`)
	for _, n := range c.Nodes {
		bank.AddTeller(n, 50*time.Millisecond)
		bank.Go(n, Port, 100*time.Millisecond, func(conn *mysqld.Conn) error { return conn.Each("UPDATE bank.parent SET id = id + 1", nil) })
	}
	changeSchema(bank, c.Nodes[1])
	sendsResults := func() bool {
		c.Leader(0).Must("CREATE TABLE bank.brief (a INT); DROP TABLE bank.brief") // DDL writes the state file
		files, _ := filepath.Glob(filepath.Join(c.Leader(0).ShardsDir(), "shard-0-*", "data", "panda-replica"))
		state, _ := os.ReadFile(files[0])
		return strings.Contains(string(state), `"results":true`)
	}
	restart := func(n *Node) {
		n.Stop()
		n.Start()
		before := bank.Transfers()
		Await(t, "transfers", func() bool { return bank.Transfers() > before+50 })
		c.AwaitSettled()
	}
	for i, n := range c.Nodes {
		if i == 2 { // an upgraded leader with a follower that is not
			for c.Leader(0) == n {
				restart(n)
			}
		}
		if sendsResults() {
			t.Fatal("entries have results before all nodes can read them")
		}
		n.Binary = testenv.Binary(t)
		restart(n)
	}
	Await(t, "entries with results", sendsResults)
	restart(c.Leader(0))
	bank.Stop()
	t.Logf("%+v", bank.Check(c.Nodes...))
	checkReplicasEqual(t, c, "SELECT * FROM bank.parent JOIN bank.child USING (id)")
	expect(t, c.Nodes[0], "SELECT COUNT(*) FROM bank.parent JOIN bank.child USING (id)", "2")
	for _, n := range c.Nodes {
		if log := n.Log(); strings.Contains(log, "until a copy replaces it") || strings.Contains(log, "copied anew") { // the second is 1.0.0-rc1's
			t.Errorf("node %d could not apply an entry", n.Number)
		}
	}

	late := c.Add()
	late.Binary = old
	late.Start()
	refuses(t, late, "upgrade it first", "join", c.Nodes[0].Address(clusterPort), c.Nodes[0].Order("token"))
}
