package appliance

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/redis/redistest"
)

// askDatagram sends a version request to an address.
func askDatagram(t *testing.T, address string) string {
	t.Helper()
	return sendDatagram(t, address, "version\r\n")
}

// sendDatagram repeats a request until there is an answer, because a datagram may be lost.
func sendDatagram(t *testing.T, address, request string) string {
	t.Helper()
	c, err := net.Dial("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	b := make([]byte, 2048)
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); {
		if _, err := c.Write([]byte("\x12\x34\x00\x00\x00\x01\x00\x00" + request)); err != nil {
			continue // the port was not bound yet
		}
		c.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		if n, err := c.Read(b); err == nil {
			return string(b[:n])
		}
	}
	t.Fatalf("%s does not answer", address)
	return ""
}

// datagramAddrs returns a node's UDP addresses.
func datagramAddrs(n *Node) (list []string) {
	for _, a := range n.Addrs() {
		if a.Network() == "udp" {
			list = append(list, a.String())
		}
	}
	return list
}

// TestDatagramsAreOffByDefault checks that UDP is off by default, and is bound only on loopback unless other clients
// are allowed.
func TestDatagramsAreOffByDefault(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"-l 127.0.0.1 -p -1", ""},
		{"-l 127.0.0.1 -p -1 -U -1", "127.0.0.1"},
		{"-l 0.0.0.0 -p -1 -U -1", "127.0.0.1"},
		{"-l 0.0.0.0 -p -1 -U -1 -o panda_udp_clients=10.0.0.0/8", "0.0.0.0"},
		{"-s " + filepath.Join(t.TempDir(), "s") + " -U -1", ""},
	} {
		n, err := build(t, c.args)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(datagramAddrs(n), " ")
		host, _, _ := strings.Cut(got, ":")
		if host != c.want {
			t.Errorf("%s: bound %s, want %s", c.args, got, c.want)
		}
		stop(t, n)
	}
}

// TestDatagramsAreAnswered checks that UDP binds loopback once, in place of the non-loopback addresses of -l, and that
// statistics show -l as given.
func TestDatagramsAreAnswered(t *testing.T) {
	port := ports.Free(t)
	n := start(t, "-p -1 -U "+port+" -l 0.0.0.0,127.0.0.1,127.0.0.2")
	if got, want := fmt.Sprint(datagramAddrs(n)), "[127.0.0.1:"+port+" 127.0.0.2:"+port+"]"; got != want {
		t.Errorf("bound %s, want %s", got, want)
	}
	if got, want := askDatagram(t, "127.0.0.1:"+port), "\x12\x34\x00\x00\x00\x01\x00\x00VERSION 1.6.45\r\n"; got != want {
		t.Errorf("answered %q, want %q", got, want)
	}
	if conns := talk("tcp", n.Addrs()[0].String(), "stats conns"); !strings.Contains(conns, ":addr udp:0.0.0.0:"+port+"\r\n") {
		t.Errorf("stats conns shows no udp:0.0.0.0:%s:\n%s", port, conns)
	}
	if read := n.net.Transport().Datagrams.Read; read == 0 {
		t.Error("no datagram was counted")
	}
}

func TestDatagramPortTaken(t *testing.T) {
	c, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, port, _ := net.SplitHostPort(c.LocalAddr().String())
	_, err = build(t, "-l 127.0.0.1 -p -1 -U "+port)
	if want := "failed to listen on one of interface(s) 127.0.0.1: Address already in use"; err == nil || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
}

// TestDatagramSocketOfSystemd checks that systemd's socket replaces the configured addresses.
func TestDatagramSocketOfSystemd(t *testing.T) {
	c, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	raw, err := c.(*net.UDPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	fd := -1
	raw.Control(func(own uintptr) { fd, err = unix.FcntlInt(own, unix.F_DUPFD_CLOEXEC, 0) })
	if err != nil {
		t.Fatal(err)
	}
	given := inheritance{{fd: fd, foreign: true}}
	if err := given[0].identify(); err != nil {
		t.Fatal(err)
	}
	config := serveConfig(t, "memcache.listen", "127.0.0.1", "memcache.port", "-1", "memcache.udp_port", "-1", "admin.address", "")
	log, _ := newLog(new(safeBuffer), "text", 0)
	n, err := newNode(t.Context(), config, log, nil, given)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	if got, want := fmt.Sprint(datagramAddrs(n)), "["+c.LocalAddr().String()+"]"; got != want {
		t.Errorf("bound %s, want %s", got, want)
	}
	if got := askDatagram(t, c.LocalAddr().String()); !strings.HasSuffix(got, "VERSION 1.6.45\r\n") {
		t.Errorf("answered %q", got)
	}
}

// TestUpgradeKeepsDatagrams checks that the next process answers on the same UDP port.
func TestUpgradeKeepsDatagrams(t *testing.T) {
	needUpgrades(t)
	r, folder, address := startNodeProcess(t, "--udp-port", "-1")
	text, err := os.ReadFile(filepath.Join(folder, "ports"))
	_, rest, found := strings.Cut(string(text), "UDP INET: ")
	if err != nil || !found {
		t.Fatalf("the port file contains %q (%v)", text, err)
	}
	port, _, _ := strings.Cut(rest, "\n")
	testenv.Await(t, "a server", func() bool { return serverPID("tcp", address) == r.Process.Pid })
	askDatagram(t, "127.0.0.1:"+port)
	upgradeTo(t, r.Process.Pid)
	if got := askDatagram(t, "127.0.0.1:"+port); !strings.HasSuffix(got, "VERSION 1.6.45\r\n") {
		t.Errorf("answered %q", got)
	}
}

// A write on a replica would be lost, and the replica would then discard the owner's next changes.
func TestDatagramsChangeOnlyOwnKeys(t *testing.T) {
	nodes := startCluster(t, 2, "memcache.udp_port", "-1")
	owner, replica := nodes[0], nodes[1]
	if owner.member.Router.Load().Owner(route.Slot([]byte("k"))) != owner.member.Self() {
		owner, replica = replica, owner
	}
	answers := func(n *Node, request, want string) bool {
		return strings.Contains(sendDatagram(t, datagramAddrs(n)[0], request), want)
	}
	testenv.Await(t, "a write on the owner", func() bool { return answers(owner, "set k 0 0 3\r\nold\r\n", "STORED") })
	binaryDelete := "\x80\x04\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01" + string(make([]byte, 12)) + "k"
	for _, write := range []string{"set k 0 0 1\r\nx\r\n", "delete k\r\n", "gat 1 k\r\n", "mg k T1\r\n", "md aw== b\r\n", "flush_all\r\n", binaryDelete} {
		if !answers(replica, write, "use TCP") {
			t.Errorf("%q is not refused", write)
		}
	}
	exchange(t, dial(t, replica.Addrs()[0]), "set k 0 0 3\r\nnew\r\n", "STORED\r\n")
	testenv.Await(t, "the owner's change on the replica", func() bool { return answers(replica, "get k\r\n", "new") })
}

func TestDatagramFlushesOnTheOnlyOwner(t *testing.T) {
	testenv.Slow(t)
	nodes := startOneOwner(t, "", func(c *redistest.Client) { c.Call("set", "k", "1") }, "memcache.udp_port", "-1")
	ask := func(n *Node, request string) string { return sendDatagram(t, datagramAddrs(n)[0], request) }
	testenv.Await(t, "the key on the replica", func() bool { return strings.Contains(ask(nodes[1], "get k\r\n"), "VALUE") })
	if got := ask(nodes[1], "flush_all\r\n"); !strings.Contains(got, "use TCP") {
		t.Errorf("the replica answers %q", got)
	}
	if got := ask(nodes[0], "flush_all\r\n"); !strings.Contains(got, "OK") {
		t.Fatalf("the owner answers %q", got)
	}
	testenv.Await(t, "the flush on the replica", func() bool { return !strings.Contains(ask(nodes[1], "get k\r\n"), "VALUE") })
}
