package compat

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// These tests cover clients in other languages. For each client, a program in testdata/clients exercises the client's
// typical uses and checks each answer. The program runs against both memcached and panda. The run against memcached
// validates the program itself. The test reads the items that the program writes, and writes the items that the program
// reads. For this, the test uses the protocol (text or binary) that the program does not use.

// A dialect is a client program and the way it is run.
type dialect struct {
	name     string
	command  func(t *testing.T) []string // returns the part of the command line that precedes the host and the port
	argument string                      // the argument after the host and the port: the protocol
	datagram bool                        // the client only writes, over UDP
	flags    uint32                      // client flags of the values that the program and the test exchange
	plain    bool                        // the client has neither append nor touch
	checks   int                         // number of checks that the program makes
}

// dialects lists all clients except those that use a password.
var dialects = []dialect{
	{name: "C libmemcached text", command: clientInC, argument: "text", flags: 305419896, checks: 87},
	{name: "C libmemcached binary", command: clientInC, argument: "binary", flags: 305419896, checks: 94},
	{name: "C libmemcached UDP text", command: clientInC, argument: "udp", datagram: true, checks: 10},
	{name: "C libmemcached UDP binary", command: clientInC, argument: "udp-binary", datagram: true, checks: 10},
	{name: "Java spymemcached text", command: clientInJava("Spy"), argument: "text", flags: 305419896, checks: 86},
	{name: "Java spymemcached binary", command: clientInJava("Spy"), argument: "binary", flags: 305419896, checks: 90},
	{name: "Java xmemcached text", command: clientInJava("XMem"), argument: "text", flags: 305419896, checks: 79},
	{name: "Java xmemcached binary", command: clientInJava("XMem"), argument: "binary", flags: 305419896, checks: 85},
	{name: "Python bmemcached", command: clientInPython, plain: true, checks: 88},
	{name: "Node memjs", command: clientInNode, checks: 64},
}

const (
	ownValue     = "'s own"
	crossingSize = 400_000 // more than memcached puts in one chunk of a slab
)

// The function `versus` runs a test against memcached, if it is installed, and against panda.
func versus(t *testing.T, test func(t *testing.T, p program)) {
	ours := subject(t, v1618)
	if original, err := findOracle(v1618); err == nil && !ours.original {
		t.Run("original", func(t *testing.T) { test(t, original) })
	}
	t.Run("ours", func(t *testing.T) { test(t, ours) })
}

// TestClients runs the clients that need no password.
func TestClients(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	for _, d := range dialects {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			command := d.command(t)
			versus(t, func(t *testing.T, p program) {
				args := []string(nil)
				port := ""
				if d.datagram {
					port = ports.Free(t)
					args = []string{"-U", port, "-t", "1"} // one thread, because with several threads the datagrams could be processed out of order
				}
				s := start(t, p, args...)
				if d.datagram {
					d.datagrams(t, s, command, port)
				} else {
					d.crossing(t, s, command)
				}
			})
		})
	}
}

// TestClientsSASL checks that one client can read what another has written, both with a password.
func TestClientsSASL(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	const user, password = "frodo", "baggins of the shire"
	python, node, java := clientInPython(t), clientInNode(t), clientInJava("Spy")(t)
	versus(t, func(t *testing.T, p program) {
		s := startSASL(t, p, user, password)
		runDialect(t, s, python, 80, user, password)
		runDialect(t, s, node, 52, user, password)
		runDialect(t, s, java, 78, "binary", user, password)
	})
}

// startSASL starts a server that requires a password. memcached reads the password from a SASL database, and panda
// reads it from a file.
func startSASL(t *testing.T, p program, user, password string) *server {
	t.Helper()
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	if !p.original {
		return start(t, p.with("MEMCACHED_SASL_PWDB="+file("passwords", user+":"+password+"\n")), "-S")
	}
	database := filepath.Join(dir, "sasldb")
	file("memcached.conf", "mech_list: plain\nsasldb_path: "+database+"\n")
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command(tool(t, "saslpasswd2"), "-f", database, "-a", "memcached", "-c", "-p", "-u", host, user)
	command.Stdin = strings.NewReader(password)
	if out, err := command.CombinedOutput(); err != nil {
		t.Skipf("saslpasswd2: %v: %s", err, out)
	}
	return start(t, p.with("SASL_CONF_PATH="+dir), "-S")
}

var checksMade = regexp.MustCompile(`(?m)^(\d+) passed, 0 failed$`)

// runDialect runs a client program, which must pass all its checks.
func runDialect(t *testing.T, s *server, program []string, checks int, args ...string) {
	t.Helper()
	host, port, err := net.SplitHostPort(s.address)
	if err != nil {
		t.Fatal(err)
	}
	runDialectAt(t, host, port, program, checks, args...)
}

func runDialectAt(t *testing.T, host, port string, program []string, checks int, args ...string) {
	t.Helper()
	command := exec.Command(program[0], append(append(program[1:len(program):len(program)], host, port), args...)...)
	command.Env = append(os.Environ(), "NODE_PATH="+filepath.Join("..", "..", ".cache", "peers", "node", "node_modules"))
	out, err := run(t, command, clientLimit)
	m := checksMade.FindStringSubmatch(out)
	if err != nil || m == nil || m[1] != strconv.Itoa(checks) {
		t.Errorf("%v; wanted %d passed, 0 failed\n%s", err, checks, failures(out))
	}
}

// failures returns a client's output without the lines of passed checks.
func failures(out string) string {
	var kept strings.Builder
	for line := range strings.Lines(out) {
		if !strings.HasPrefix(line, "ok - ") {
			kept.WriteString(line)
		}
	}
	return clip(kept.String())
}

// crossing runs a client that exchanges items with a driver.
func (d dialect) crossing(t *testing.T, s *server, program []string) {
	ended := make(chan struct{})
	var wait sync.WaitGroup
	wait.Go(func() { d.meet(t, s, ended) })
	runDialect(t, s, program, d.checks, strings.Fields(d.argument)...)
	close(ended)
	wait.Wait()
	if !t.Failed() {
		d.look(t, s)
	}
}

// text reports whether the client uses the text protocol.
func (d dialect) text() bool { return d.argument == "text" || d.argument == "udp" }

// largeFlags returns the client flags of the large values.
func (d dialect) largeFlags() uint32 {
	if d.plain {
		return 0 // this client interprets the flags
	}
	return 9
}

// meet waits for the client's signal, and then stores the items that the client will read.
func (d dialect) meet(t *testing.T, s *server, ended chan struct{}) {
	c, err := s.drive(d.text())
	if err != nil {
		t.Error(err)
		return
	}
	defer c.Close()
	for {
		if _, _, err = c.get("client:ready"); err == nil {
			break
		}
		if !errors.Is(err, errAbsent) {
			t.Error(err)
			return
		}
		select {
		case <-ended:
			return
		case <-time.After(5 * time.Millisecond):
		}
	}
	set := func(key, value string, flags uint32, ttl int) {
		if err := c.set("driver:"+key, value, flags, ttl); err != nil {
			t.Error(err)
		}
	}
	set("value", "driver"+ownValue, d.flags, 0)
	set("large", crossingPattern(crossingSize), d.largeFlags(), 0)
	set("counter", "41", 0, 0)
	set("appended", "driver"+ownValue, 0, 0)
	set("touched", "x", 0, 100)
	set("deleted", "x", 0, 0)
	set("ready", "x", 0, 0)
}

// look reads the items that the client wrote.
func (d dialect) look(t *testing.T, s *server) {
	t.Helper()
	c, err := s.drive(d.text())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	large := d.largeFlags()
	if d.flags == 0 {
		large = 0 // memjs sets no flags
	}
	c.holds(t, "client:value", "client"+ownValue, d.flags)
	c.holds(t, "client:counter", "100", 0)
	c.holds(t, "client:large", crossingPattern(crossingSize), large)
	c.holds(t, "driver:counter", "42", 0)
	c.misses(t, "driver:deleted")
	s.lives(t, "client:expiring", 500)
	if d.plain {
		c.holds(t, "client:typed", "4711", 2)
		return
	}
	c.holds(t, "driver:appended", "driver"+ownValue+", and the client"+"'s", 0)
	s.lives(t, "driver:touched", 700)
}

// The helper `lives` checks that an item's TTL is at most the given number of seconds, and not much less. Only meta
// commands report the TTL.
func (s *server) lives(t *testing.T, key string, most int) {
	t.Helper()
	c := s.client(t)
	c.send("mg " + key + " t\r\n")
	c.SetReadDeadline(time.Now().Add(replyLimit))
	line, err := c.reader.ReadString('\n')
	ttl := 0
	if _, scanErr := fmt.Sscanf(line, "HD t%d\r\n", &ttl); err != nil || scanErr != nil || ttl > most || ttl < most-60 {
		t.Errorf("%s: %q (%v), wanted about %d seconds", key, line, errors.Join(err, scanErr), most)
	}
}

// The helper `datagrams` runs a client that only writes, by UDP, and reads the results over the other protocol. The
// server must already be receiving datagrams. If a client's first datagram finds no listener, its second one is
// refused.
func (d dialect) datagrams(t *testing.T, s *server, program []string, port string) {
	c, err := s.drive(d.text())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := errors.Join(c.set("udp:counter", "5", 0, 0), c.set("udp:deleted", "x", 0, 0)); err != nil {
		t.Fatal(err)
	}
	host, _, err := net.SplitHostPort(s.address)
	if err != nil {
		t.Fatal(err)
	}
	runDialectAt(t, host, port, program, d.checks, d.argument)
	// Local datagrams to one socket keep their order, but may still be in the socket's buffer.
	for deadline := time.Now().Add(replyLimit); ; {
		if _, _, err = c.get("udp:last"); err == nil {
			break
		}
		if !errors.Is(err, errAbsent) || time.Now().After(deadline) {
			t.Fatalf("the last datagram's value is not there: %v", err)
		}
	}
	c.holds(t, "udp:last", "end", 0)
	c.holds(t, "udp:value", "by datagram", 77)
	c.holds(t, "udp:added", "one tail", 0)
	c.holds(t, "udp:counter", "7", 0)
	c.holds(t, "udp:large", crossingPattern(1300), 0)
	c.misses(t, "udp:deleted")
}

// crossingPattern returns a value that the client programs also generate.
func crossingPattern(n int) string {
	const letters = "abcdefghijklmnopqrstuvw"
	return strings.Repeat(letters, n/len(letters)+1)[:n]
}

// --- the programs ---------------------------------------------------------------

// clientSource is the path of a program's source.
func clientSource(elements ...string) string {
	return filepath.Join(append([]string{"testdata", "clients"}, elements...)...)
}

var buildClientInC = sync.OnceValues(func() (string, error) {
	path := filepath.Join(buildDir, "client")
	out, err := exec.Command("cc", "-O1", "-Wall", "-o", path, clientSource("c", "client.c"), "-lmemcached").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("building the client in C: %w\n%s", err, out)
	}
	return path, nil
})

func clientInC(t *testing.T) []string {
	t.Helper()
	tool(t, "cc")
	if _, err := os.Stat("/usr/include/libmemcached/memcached.h"); err != nil {
		t.Skipf("not installed (wire/compat/install-peers.sh says why): %v", err)
	}
	path, err := buildClientInC()
	if err != nil {
		t.Fatal(err)
	}
	return []string{path}
}

var buildClientsInJava = sync.OnceValues(func() (string, error) {
	classes := filepath.Join(buildDir, "classes")
	sources, err := filepath.Glob(clientSource("java", "*.java"))
	if err != nil {
		return "", err
	}
	jars := filepath.Join("..", "..", ".cache", "peers", "java", "*")
	args := append([]string{"-Xlint:-options", "-d", classes, "-cp", jars}, sources...)
	if out, err := exec.Command("javac", args...).CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the clients in Java: %w\n%s", err, out)
	}
	return classes + string(os.PathListSeparator) + jars, nil
})

func clientInJava(class string) func(t *testing.T) []string {
	return func(t *testing.T) []string {
		t.Helper()
		peer(t, "java", "complete")
		tool(t, "javac")
		path, err := buildClientsInJava()
		if err != nil {
			t.Fatal(err)
		}
		return []string{tool(t, "java"), "-XX:TieredStopAtLevel=1", "-Xshare:auto", "-cp", path, class}
	}
}

func clientInPython(t *testing.T) []string {
	t.Helper()
	python := peer(t, "python", "bin", "python")
	if err := exec.Command(python, "-c", "import bmemcached").Run(); err != nil {
		t.Skipf("not installed (wire/compat/install-peers.sh says why): bmemcached: %v", err)
	}
	return []string{python, clientSource("python", "client.py")}
}

func clientInNode(t *testing.T) []string {
	t.Helper()
	peer(t, "node", "node_modules", "memjs")
	return []string{tool(t, "node"), clientSource("node", "client.js")}
}
