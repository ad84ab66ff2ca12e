package appliance

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/testenv"
)

// patience limits a test's waits. It allows for a race build on a busy machine.
const patience = time.Minute

// build makes a node from memcached's flags.
func build(t *testing.T, args string) (*Node, error) {
	t.Helper()
	c, exit := config.Memcached("memcached", strings.Fields(args))
	if exit != nil {
		t.Fatalf("%s: %v", args, exit)
	}
	return New(context.Background(), c, slog.New(slog.DiscardHandler), nil)
}

// start makes a node and lets it serve until the test ends.
func start(t *testing.T, args string) *Node {
	t.Helper()
	n, err := build(t, args)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(t, n) })
	return n
}

func stop(t *testing.T, n *Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if err := n.Stop(ctx); err != nil {
		t.Error(err)
	}
}

// dial connects to one of a node's addresses.
func dial(t *testing.T, a net.Addr) net.Conn {
	t.Helper()
	c, err := net.DialTimeout(a.Network(), a.String(), patience)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(patience))
	return c
}

// exchange sends text, and checks that the reply equals `want`.
func exchange(t *testing.T, c net.Conn, text, want string) {
	t.Helper()
	for rest := text; ; { // a long request may exceed `patience` as long as the server keeps reading it
		c.SetDeadline(time.Now().Add(patience))
		n, err := io.WriteString(c, rest)
		if err == nil {
			break
		}
		if rest = rest[n:]; n == 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("%d of %d bytes were not sent: %v", len(rest), len(text), err)
		}
	}
	got := make([]byte, len(want))
	n, err := io.ReadFull(patientReader{c}, got)
	if string(got[:n]) != want {
		t.Fatalf("%.2000q got the reply %.2000q (%d of %d bytes, %v), want %.2000q", text, got[:n], n, len(want), err, want)
	}
}

// A patientReader limits the wait for each read, so that a long reply may take longer than `patience` in total.
type patientReader struct{ net.Conn }

func (r patientReader) Read(p []byte) (int, error) {
	r.SetReadDeadline(time.Now().Add(patience))
	return r.Conn.Read(p)
}

func TestServesTCPOfBothFamilies(t *testing.T) {
	n := start(t, "-l localhost -p -1 -t 2")
	for _, a := range n.Addrs() {
		exchange(t, dial(t, a), "set a 0 0 1\r\nx\r\nget a\r\n", "STORED\r\nVALUE a 0 1\r\nx\r\nEND\r\n")
	}
	first := n.Addrs()[0].(*net.TCPAddr).Port
	for _, a := range n.Addrs() {
		if a.(*net.TCPAddr).Port != first {
			t.Errorf("IPv4 and IPv6 have the ports %v, want the same port", n.Addrs())
		}
	}
}

// TestListenersHaveProtocols checks that a listener's own protocol overrides -B.
func TestListenersHaveProtocols(t *testing.T) {
	n := start(t, "-p -1 -l proto[binary]:127.0.0.1,proto[ascii]:127.0.0.2,127.0.0.3")
	noop := "\x80\x0a" + strings.Repeat("\x00", 22)
	answer := "\x81" + noop[1:]
	binary, text, either := n.Addrs()[0], n.Addrs()[1], n.Addrs()[2]
	exchange(t, dial(t, binary), noop, answer)
	exchange(t, dial(t, text), "version\r\n", "VERSION 1.6.45\r\n")
	exchange(t, dial(t, text), noop+"\r\n", "CLIENT_ERROR")
	exchange(t, dial(t, either), noop, answer)
	exchange(t, dial(t, either), "version\r\n", "VERSION 1.6.45\r\n")
	c := dial(t, binary)
	io.WriteString(c, strings.Repeat("version\r\n", 3))
	if got, err := io.ReadAll(c); len(got) != 0 || err != nil {
		t.Errorf("text on a binary port: %q, %v", got, err)
	}
}

func TestServesUnixSocket(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	n := start(t, "-s "+path+" -a 0750")
	exchange(t, dial(t, n.Addrs()[0]), "version\r\n", "VERSION 1.6.45\r\n")
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o750 {
		t.Errorf("mode %v (%v), want 0750", info.Mode(), err)
	}
}

func TestSharesOneStoreBetweenLoops(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1 -t 3")
	for i := range 9 {
		exchange(t, dial(t, n.Addrs()[0]), fmt.Sprintf("set k%d 0 0 1\r\n%d\r\n", i, i), "STORED\r\n")
	}
	for range 6 {
		c := dial(t, n.Addrs()[0])
		for i := range 9 {
			exchange(t, c, fmt.Sprintf("get k%d\r\n", i), fmt.Sprintf("VALUE k%d 0 1\r\n%d\r\nEND\r\n", i, i))
		}
	}
}

func TestConnectionsOverTheLimitGetAnError(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1 -t 1 -c 10") // 10 - 1 - 5 - 1 listener: 3 clients
	for range 3 {
		exchange(t, dial(t, n.Addrs()[0]), "mn\r\n", "MN\r\n")
	}
	c := dial(t, n.Addrs()[0])
	if got, _ := io.ReadAll(c); string(got) != reject {
		t.Errorf("the fourth connection got %q, want %q and then EOF", got, reject)
	}
}

func TestConnectionsOverTheLimitWait(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1 -t 1 -c 8 -o no_maxconns_fast") // 1 client
	first := dial(t, n.Addrs()[0])
	exchange(t, first, "mn\r\n", "MN\r\n")
	second := dial(t, n.Addrs()[0])
	if _, err := io.WriteString(second, "mn\r\n"); err != nil {
		t.Fatal(err)
	}
	exchange(t, first, "mn\r\n", "MN\r\n") // by now the loop would have served the second connection
	first.Close()
	exchange(t, second, "", "MN\r\n")
}

func TestIdleConnectionsAreClosed(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1 -o idle_timeout=1")
	testenv.Await(t, "a reply", func() bool { // on a busy machine, the timeout can come before the request
		c := dial(t, n.Addrs()[0])
		io.WriteString(c, "mn\r\n")
		got, err := io.ReadAll(c)
		if len(got) > 0 && string(got) != "MN\r\n" || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("an idle connection got %q, %v; want its reply and EOF", got, err)
		}
		return len(got) > 0
	})
}

func TestTwoNodesOnOnePort(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1")
	port := n.Addrs()[0].(*net.TCPAddr).Port
	_, err := build(t, fmt.Sprintf("-l 127.0.0.1 -p %d", port))
	if !errors.Is(err, ErrListen) {
		t.Errorf("the second node on port %d: %v, want ErrListen", port, err)
	}
}

// TestIPv4AddressInUse starts a node while another server listens on 127.0.0.1, so only ::1 is free. When run as
// memcached, the node binds ::1 and warns, as memcached would. `panda serve` must fail, because clients of 127.0.0.1
// would reach the other server.
func TestIPv4AddressInUse(t *testing.T) {
	taken := start(t, "-l 127.0.0.1 -p -1").Addrs()[0].(*net.TCPAddr).String()
	_, port, _ := net.SplitHostPort(taken)

	var log bytes.Buffer
	c, exit := config.Memcached("memcached", []string{"-l", "localhost", "-p", port})
	if exit != nil {
		t.Fatal(exit)
	}
	n, err := New(t.Context(), c, slog.New(slog.NewTextHandler(&log, nil)), nil)
	if err != nil {
		t.Skipf("skipped: this machine has no other address for localhost: %v", err)
	}
	stop(t, n)
	if !strings.Contains(log.String(), "level=WARN") || !strings.Contains(log.String(), taken) {
		t.Errorf("no warning of %s: %s", taken, log.String())
	}

	c = serveConfig(t, "memcache.port", port, "admin.address", "")
	_, err = New(t.Context(), c, slog.New(slog.DiscardHandler), nil)
	want := "failed to listen on one of interface(s) localhost: Address already in use\nAnother process has 127.0.0.1:" + port +
		": `ss -ltnp` shows which process. Stop that process, or choose another port."
	if !errors.Is(err, ErrListen) || err.Error() != want {
		t.Errorf("panda serve: %v, want %s", err, want)
	}
}

// TestNoAddressOfAnyKind checks that a normally tolerated bind error makes startup fail if it affects every address.
func TestNoAddressOfAnyKind(t *testing.T) {
	n, err := build(t, "-l 127.0.0.1 -p -1")
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, n)
	elsewhere := []string{"2001:db8::1", "2001:db8::2"} // reserved for documentation, so unassigned
	if err := n.listenHosts(elsewhere, 0, "tcp", n.bindTCP(config.Listener{})); err == nil {
		t.Error("no address could be bound, but there was no error")
	}
}

func TestNamesThatDoNotResolve(t *testing.T) {
	_, err := build(t, "-l 256.256.256.256")
	if !errors.Is(err, ErrListen) || !errors.Is(err, ErrResolve) {
		t.Errorf("%v, want ErrListen and ErrResolve", err)
	}
}

// TestPortFile checks that the port file is empty with -p 0 and absent with -s, as in memcached.
func TestPortFile(t *testing.T) {
	folder := t.TempDir()
	for flags, want := range map[string]string{
		"-l 127.0.0.1 -p -1":               "TCP INET: PORT\n",
		"-l 127.0.0.1 -p -1 -U -1":         "TCP INET: PORT\nUDP INET: PORT\n",
		"-l 127.0.0.1 -p 0 -U -1":          "UDP INET: PORT\n",
		"-l 127.0.0.1 -p 0":                "",
		"-s " + filepath.Join(folder, "s"): "No such file or directory",
	} {
		name := filepath.Join(folder, "ports")
		t.Setenv("MEMCACHED_PORT_FILENAME", name)
		n := start(t, flags)
		p := &process{config: n.config, node: n, stderr: new(safeBuffer)}
		p.writePortFile()
		text, err := os.ReadFile(name)
		got := string(text)
		if err != nil {
			got = reasonText(err)
		}
		for _, a := range n.Addrs() {
			_, port, _ := net.SplitHostPort(a.String())
			got = strings.Replace(got, port+"\n", "PORT\n", 1)
		}
		if got != want {
			t.Errorf("%s: %q, want %q", flags, got, want)
		}
		os.Remove(name)
	}
}

// TestSmallGrowthFactors checks values of -f just above 1, which memcached accepts. Several classes then have the same
// size, and each item belongs to the first class that fits.
func TestSmallGrowthFactors(t *testing.T) {
	for flags, class := range map[string]int{"-f 1.01 -n 1": 63, "-f 1.0001": 1, "-f 1000000": 1, "-n 2000000": 1, "-f 1.01 -I 2k -o slab_chunk_max=2": 1} {
		n := start(t, "-m 16 -l 127.0.0.1 -p -1 "+flags)
		exchange(t, dial(t, n.Addrs()[0]), "set k 0 0 1\r\nv\r\nget k\r\nstats items\r\nquit\r\n",
			fmt.Sprintf("STORED\r\nVALUE k 0 1\r\nv\r\nEND\r\nSTAT items:%d:number 1\r\n", class))
	}
}

// TestClusterProbeSeesOneServer checks that a client probing for a cluster sees a single server.
func TestClusterProbeSeesOneServer(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1")
	exchange(t, dial(t, n.Addrs()[0]), "config get cluster\r\nget AmazonElastiCache:cluster\r\nquit\r\n", "ERROR\r\nEND\r\n")
}

func TestShutdownCommandRequestsStop(t *testing.T) {
	n := start(t, "-l 127.0.0.1 -p -1 -A")
	c := dial(t, n.Addrs()[0])
	io.WriteString(c, "shutdown graceful\r\n")
	if got, _ := io.ReadAll(c); len(got) != 0 {
		t.Errorf("shutdown got the reply %q, want the connection to close", got)
	}
	if graceful := <-n.ShutdownRequested(); !graceful {
		t.Error("shutdown graceful did not arrive as graceful")
	}
}

func TestStopAnswersWhatWasRead(t *testing.T) {
	n, err := build(t, "-l 127.0.0.1 -p -1 -t 2")
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	const requests = 2000
	c := dial(t, n.Addrs()[0])
	io.WriteString(c, strings.Repeat("mn\r\n", requests))
	r := bufio.NewReader(c)
	if line, err := r.ReadString('\n'); line != "MN\r\n" {
		t.Fatalf("%q %v", line, err)
	}
	stop(t, n) // the server has read the pipeline by now, or at least its first segment
	rest, err := io.ReadAll(r)
	if whole := strings.Repeat("MN\r\n", len(rest)/4); string(rest) != whole || err != nil {
		t.Errorf("after the stop, %d bytes arrived that are not whole replies (%v)", len(rest), err)
	}
}

// serveConfig returns the Config of `panda serve` with the given settings, as alternating names and values.
func serveConfig(t *testing.T, set ...string) config.Config {
	t.Helper()
	overrides := []config.Override{{Spelling: "none", Setting: "redis.listen", Text: ""}} // its default port would be the same for all tests
	for i := 0; i < len(set); i += 2 {
		overrides = append(overrides, config.Override{Spelling: set[i], Setting: set[i], Text: set[i+1]})
	}
	s, exit := config.ReadSettings(config.File{}, overrides)
	if exit != nil {
		t.Fatal(exit)
	}
	c, exit := config.Serve(s)
	if exit != nil {
		t.Fatal(exit)
	}
	return c
}
