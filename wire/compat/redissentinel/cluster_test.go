package redissentinel

import (
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

const (
	redisPort    = 6379
	sentinelPort = 26379
	appHost      = 9
	script       = "../redis-clients.sh"
)

// The test's network namespaces cannot reach a package registry, so TestMain installs the clients before it enters
// those namespaces.
func TestMain(m *testing.M) {
	if testenv.Long() && os.Getenv("PANDA_CLIENTS_INSTALLED") == "" {
		exec.Command("sh", script, "install").Run() // an application that is missing fails its test
		os.Setenv("PANDA_CLIENTS_INSTALLED", "1")
	}
	mysqlcluster.Main(m)
}

// A cluster has three nodes at the level "quorum". The first node is the initial owner.
type cluster struct {
	*mysqlcluster.Cluster
	t        *testing.T
	password string
	env      []string
}

func startCluster(t *testing.T, passwords bool) *cluster {
	t.Helper()
	c, dir := &cluster{t: t}, t.TempDir()
	conf, secret := filepath.Join(dir, "redis.conf"), filepath.Join(dir, "secret")
	args := []string{"--memory", "256MB", "--redis-listen", "*", "--set", "cluster.level=quorum", "--set", "redis.config=" + conf, "--set", "cluster.sentinel_listen=0.0.0.0:26379"}
	text := "maxmemory-policy noeviction\nprotected-mode no\n"
	if passwords {
		c.password, c.env = "data", []string{"PASSWORD=data", "SENTINEL_PASSWORD=watch"}
		text, args = text+"requirepass data\n", append(args, "--set", "cluster.sentinel_password_file="+secret)
	}
	for name, content := range map[string]string{conf: text, secret: "watch"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.Cluster = mysqlcluster.New(t, mysqlcluster.Options{Args: func(int) []string { return args }})
	c.AddHost(appHost)
	var sentinels []string
	for i := range 3 {
		n := c.Add()
		if n.Start(); i == 0 {
			n.Order("init", "--one-owner")
		} else {
			c.Join(n)
		}
		sentinels = append(sentinels, n.Address(sentinelPort))
	}
	c.env = append(c.env, "SENTINELS="+strings.Join(sentinels, ","))
	c.awaitWhole()
	return c
}

// awaitWhole returns the owner, once every node sees three voters that have all slots.
func (c *cluster) awaitWhole() (owner *mysqlcluster.Node) {
	c.t.Helper()
	testenv.Await(c.t, "three copies", func() bool {
		return !slices.ContainsFunc(c.Nodes, func(n *mysqlcluster.Node) bool {
			whole, o := c.view(n)
			owner = o
			return whole < 3
		})
	})
	return owner
}

// view returns the number of voters that have all slots, and the owner, according to one node.
func (c *cluster) view(asked *mysqlcluster.Node) (whole int, owner *mysqlcluster.Node) {
	var status struct {
		Nodes []struct {
			Address  string
			Owned    int `json:"owned_slots"`
			Replicas int
			Voter    bool
		}
	}
	text, _ := asked.TryOrder("status", "--json") // the exit code also reports the cluster's health
	json.Unmarshal([]byte(text), &status)
	for _, m := range status.Nodes {
		if m.Voter && m.Replicas == 16384 {
			whole++
		}
		host, _, _ := net.SplitHostPort(m.Address)
		if number, _ := strconv.Atoi(host[strings.LastIndex(host, ".")+1:]); m.Owned > 0 {
			owner = c.Nodes[number-1]
		}
	}
	return whole, owner
}

// awaitFailover waits for the successor of an owner, and returns it.
func (c *cluster) awaitFailover(old *mysqlcluster.Node) (owner *mysqlcluster.Node) {
	c.t.Helper()
	testenv.Await(c.t, "a failover", func() bool {
		_, owner = c.view(c.Others(old)[0])
		return owner != nil && owner != old
	})
	return owner
}

func (c *cluster) connect(n *mysqlcluster.Node) *redistest.Client {
	c.t.Helper()
	client := redistest.Connect(c.t, "tcp", n.Address(redisPort))
	if c.password != "" {
		client.Call("auth", c.password)
	}
	return client
}

// The helper `separate` drops all packets between a host and others, until Heal.
func (c *cluster) separate(host int, others ...int) {
	for _, other := range others {
		c.Drop(host, other)
		c.Drop(other, host)
	}
}

// startApp runs an application until the test ends, and returns its JOBS_DIR.
func (c *cluster) startApp(args ...string) (dir string) {
	c.t.Helper()
	dir = c.t.TempDir()
	log, err := os.Create(filepath.Join(dir, "log"))
	if err == nil {
		defer log.Close()
		err = os.WriteFile(filepath.Join(dir, "wanted"), nil, 0o600)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	app := c.Command(appHost, "sh", append([]string{script, "app"}, args...)...)
	app.Env = append(append(os.Environ(), c.env...), "JOBS_DIR="+dir, "C_FORCE_ROOT=1", "PYTHONUNBUFFERED=1")
	app.Stdout, app.Stderr, app.SysProcAttr = log, log, &syscall.SysProcAttr{Setpgid: true}
	if err := app.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		syscall.Kill(-app.Process.Pid, syscall.SIGKILL)
		app.Wait()
		if text, _ := os.ReadFile(log.Name()); c.t.Failed() {
			c.t.Logf("%s:\n%s", args, text[max(0, len(text)-3000):])
		}
	})
	return dir
}
