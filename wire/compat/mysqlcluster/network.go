package mysqlcluster

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// insideNetwork is set in the environment of a test binary that Main has re-executed.
const insideNetwork = "PANDA_INSIDE_NETWORK"

// Main is the TestMain of a package that uses a Network. Except in the default tier (`make test`), it runs the tests in
// their own namespaces.
func Main(m *testing.M) {
	flag.Parse()
	// unshare has made all mounts private. Making them shared again propagates the unmounting of a Disk to the nodes,
	// but not to the host.
	const prepare = `mount --make-rshared / && mount -t tmpfs none /run && mkdir /run/netns && ip link set lo up && exec "$@"`
	wanted := (testenv.Long() || testenv.Bench()) && os.Getenv(insideNetwork) == "" && flag.Lookup("test.list").Value.String() == ""
	if !wanted || exec.Command("unshare", "-n", "-m", "sh", "-c", prepare, "sh", "ip", "link", "add", "br0", "type", "bridge").Run() != nil {
		os.Exit(m.Run())
	}
	// A PID namespace ends all servers even if the tests time out.
	words := []string{"-n", "-m", "-p", "--mount-proc", "--kill-child", "sh", "-c", prepare, "sh"}
	tests := exec.Command("unshare", append(words, os.Args...)...)
	tests.Env, tests.Stdout, tests.Stderr = append(os.Environ(), insideNetwork+"=1"), os.Stdout, os.Stderr
	if err := tests.Run(); err != nil {
		if !errors.As(err, new(*exec.ExitError)) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}

// A Network is a bridge to which the test and numbered hosts are connected.
type Network struct {
	t      testing.TB
	number int32
	undo   [][]string // the commands that end the current faults

	ports map[[2]int]string // the address for each host and port, if all nodes run on the local host
}

var networks atomic.Int32

// NewNetwork makes a bridge without hosts. It skips the test in the default tier (`make test`), and wherever namespaces
// cannot be made.
func NewNetwork(t testing.TB) *Network {
	t.Helper()
	if !testenv.Bench() {
		testenv.LongOnly(t)
	}
	if os.Getenv(insideNetwork) == "" {
		t.Skip("network namespaces need root, unshare and ip")
	}
	n := &Network{t: t, number: networks.Add(1)}
	n.ip("link", "add", n.bridge(), "address", "02:00:00:00:00:01", "up", "type", "bridge")
	n.ip("address", "add", fmt.Sprintf("10.77.%d.254/24", n.number), "dev", n.bridge())
	return n
}

func (n *Network) bridge() string            { return fmt.Sprint("br", n.number) }
func (n *Network) namespace(host int) string { return fmt.Sprintf("n%dh%d", n.number, host) }

// IP returns a host's address.
func (n *Network) IP(host int) string { return fmt.Sprintf("10.77.%d.%d", n.number, host) }

func (n *Network) ip(args ...string) {
	n.t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		n.t.Fatalf("ip %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

// AddHost connects a host. Numbers start at 1.
func (n *Network) AddHost(host int) {
	n.t.Helper()
	if n.ports != nil {
		for _, port := range []int{Port, ReadPort, clusterPort, adminPort, memcachePort} {
			n.ports[[2]int{host, port}] = ports.Address(n.t)
		}
		return
	}
	space := n.namespace(host)
	n.ip("netns", "add", space)
	n.ip("link", "add", space, "master", n.bridge(), "up", "type", "veth", "peer", "name", "eth0", "netns", space)
	n.ip("-n", space, "address", "add", n.IP(host)+"/24", "dev", "eth0")
	n.ip("-n", space, "link", "set", "eth0", "up")
	n.ip("-n", space, "link", "set", "lo", "up")
}

// Command returns a command that runs on a host. The command keeps the process ID that os/exec reports.
func (n *Network) Command(host int, program string, args ...string) *exec.Cmd {
	if n.ports != nil {
		return exec.Command(program, args...)
	}
	return exec.Command("ip", append([]string{"netns", "exec", n.namespace(host), program}, args...)...)
}

// Drop silently discards all packets from one host to another, until Heal. That stalls TCP in both directions.
func (n *Network) Drop(from, to int) {
	n.t.Helper()
	const unusedMAC = "02:00:00:00:00:ff"
	n.ip("-n", n.namespace(from), "neighbor", "replace", n.IP(to), "lladdr", unusedMAC, "dev", "eth0", "nud", "permanent")
	n.undo = append(n.undo, []string{"-n", n.namespace(from), "neighbor", "flush", "to", n.IP(to), "nud", "all"})
}

// Block acts as a firewall until Heal: the first host cannot connect to the second host's inter-node ports. The second
// host can still connect to the first.
func (n *Network) Block(from, to int) {
	n.t.Helper()
	rule := []string{"to", n.IP(to), "dport", fmt.Sprint(clusterPort, "-", clusterPort+1), "blackhole"}
	n.ip(append([]string{"-n", n.namespace(from), "rule", "add"}, rule...)...)
	n.undo = append(n.undo, append([]string{"-n", n.namespace(from), "rule", "del"}, rule...))
}

// Heal ends every Drop and Block.
func (n *Network) Heal() {
	n.t.Helper()
	for _, args := range n.undo {
		n.ip(args...)
	}
	n.undo = nil
}
