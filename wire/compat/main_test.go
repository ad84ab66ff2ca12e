package compat

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the transcripts from the originals")

// buildDir is where client programs are built.
var buildDir string

// parallel is the number of tests that run in parallel. Most of them wait for an item to expire or for a memcached
// thread, and some keep a core busy.
const parallel = 4

func TestMain(m *testing.M) {
	flag.Set("test.parallel", strconv.Itoa(parallel)) // an explicit -parallel overrides this
	var err error
	if buildDir, err = os.MkdirTemp("", "panda-compat-"); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(buildDir)
	m.Run()
}

// A version is a memcached release, and names the panda mode that imitates it.
type version string

const (
	v1618 version = "1.6.18"
	v1645 version = "1.6.45"
)

// A program is a server for memcached's protocol: panda in one of its modes, or an original memcached.
type program struct {
	path     string
	prefix   []string // arguments before memcached's own
	original bool     // not panda
}

// command returns the program's command with memcached's arguments args.
func (p program) command(args ...string) *exec.Cmd {
	return exec.Command(p.path, append(p.prefix[:len(p.prefix):len(p.prefix)], args...)...)
}

// The method `with` returns the program with additional environment variables, each given as NAME=value.
func (p program) with(variables ...string) program {
	p.prefix = append(append(variables, p.path), p.prefix...)
	p.path = "env"
	return p
}

// subject returns the program under test, in the mode for a version.
func subject(t testing.TB, v version) program {
	t.Helper()
	overrides := map[version]string{v1618: os.Getenv("PANDA_COMPAT_BINARY"), v1645: os.Getenv("PANDA_COMPAT_BINARY_1645")}
	if overrides[v] != "" {
		return program{path: overrides[v], original: true}
	}
	if overrides[v1618]+overrides[v1645] != "" {
		t.Skipf("a substitute binary is set for the other mode, but not for %s", v)
	}
	return program{path: testenv.Binary(t), prefix: []string{"memcached", "--compat=" + string(v)}}
}

// oracle returns the original memcached of a version. It skips the test if that version is not installed.
func oracle(t testing.TB, v version) program {
	t.Helper()
	p, err := findOracle(v)
	if err != nil {
		t.Skipf("no memcached %s to compare with: %v", v, err)
	}
	return p
}

func findOracle(v version) (program, error) {
	path := os.Getenv("PANDA_COMPAT_ORACLE_1645")
	if v == v1645 && path == "" {
		return program{}, errors.New("PANDA_COMPAT_ORACLE_1645 is not set")
	}
	if v == v1618 {
		found, err := exec.LookPath("memcached")
		if err != nil {
			return program{}, err
		}
		path = found
	}
	p := program{path: path, original: true}
	out, err := p.command("-V").CombinedOutput()
	if err != nil || strings.TrimSpace(string(out)) != "memcached "+string(v) {
		return program{}, fmt.Errorf("%s -V says %q (%v)", path, bytes.TrimSpace(out), err)
	}
	return p, nil
}

// peer returns the path of a file that install-peers.sh has installed under .cache/peers. It skips the test if the file
// is missing.
func peer(t testing.TB, elements ...string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(append([]string{"..", "..", ".cache", "peers"}, elements...)...))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); err != nil {
		t.Skipf("not installed (wire/compat/install-peers.sh says why): %s", filepath.Join(elements...))
	}
	return path
}

// tool returns the path of a program in PATH. It skips the test if the program is missing.
func tool(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("not installed (wire/compat/install-peers.sh says why): %s", name)
	}
	return path
}

// loopbackUp is a Perl program that enables the loopback interface, which is down in a new network namespace. The
// program then executes the command in its arguments.
const loopbackUp = `use Socket; socket(my $s, PF_INET, SOCK_DGRAM, 0) or die $!;
my ($set, $up, $running) = (0x8914, 0x1, 0x40); # SIOCSIFFLAGS, IFF_UP, IFF_RUNNING
ioctl($s, $set, pack("a16 s x22", "lo", $up | $running)) or die "lo: $!";
exec @ARGV or die "$ARGV[0]: $!";`

// ownNetwork returns the command prefix that runs a command in its own network namespace, where all ports are free.
func ownNetwork(perl string) (words []string, err error) {
	for _, flag := range []string{"-n", "-rn"} { // as root, or as root of a user namespace
		words = []string{"unshare", flag, "--", perl, "-e", loopbackUp, "--"}
		out, tried := exec.Command(words[0], append(words[1:len(words):len(words)], "true")...).CombinedOutput()
		if tried == nil {
			return words, nil
		}
		err = fmt.Errorf("unshare cannot create a namespace: %w: %.200s", tried, out)
	}
	return nil, err
}
