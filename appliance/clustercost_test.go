package appliance

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// TestCostBesideProxy compares the processor time of a cluster with that of memcached behind a proxy, nutcracker.
func TestCostBesideProxy(t *testing.T) {
	testenv.BenchOnly(t)
	proxy, absent := exec.LookPath("nutcracker")
	if absent != nil {
		t.Skip("not installed: nutcracker")
	}
	nodes := launchThree(t, "1")
	untilWhole(t, nodes[0], 3)
	ours := &served{t: t, address: nodes[0].clients}
	for _, n := range nodes {
		ours.pids = append(ours.pids, n.Process.Pid)
	}
	theirs := launchProxy(t, proxy)
	for _, load := range []struct {
		name  string
		batch func(n int) (request, reply string)
	}{
		{"16 gets at once", func(n int) (request, reply string) {
			for i := range 16 {
				key := (n*16 + i) % costKeys
				request += fmt.Sprintf("get key%04d\r\n", key)
				reply += fmt.Sprintf("VALUE key%04d 0 100\r\n%0100d\r\nEND\r\n", key, key)
			}
			return request, reply
		}},
		{"16 sets at once", func(n int) (request, reply string) {
			for i := range 16 {
				key := (n*16 + i) % costKeys
				request += fmt.Sprintf("set key%04d 0 0 100\r\n%0100d\r\n", key, key)
			}
			return request, strings.Repeat("STORED\r\n", 16)
		}},
		{"a get of 16 keys", func(n int) (request, reply string) {
			request = "get"
			for i := range 16 {
				key := (n*16 + i) % costKeys
				request += fmt.Sprintf(" key%04d", key)
				reply += fmt.Sprintf("VALUE key%04d 0 100\r\n%0100d\r\n", key, key)
			}
			return request + "\r\n", reply + "END\r\n"
		}},
	} {
		for _, clients := range []int{1, 16} {
			var took [2]time.Duration
			for range 5 {
				took[0] += ours.cost(clients, load.batch)
				took[1] += theirs.cost(clients, load.batch)
			}
			t.Logf("%s, %d clients: %v per key, with the proxy %v: ratio %.2f", load.name, clients, took[0]/5, took[1]/5, float64(took[0])/float64(took[1]))
		}
	}
}

const costKeys = 4096

// The type `served` holds an address and the processes that serve it.
type served struct {
	t       *testing.T
	address string
	pids    []int
}

// launchProxy starts three memcached servers, and a proxy that distributes keys over them.
func launchProxy(t *testing.T, proxy string) *served {
	s := &served{t: t, address: ports.Address(t)}
	config := fmt.Sprintf("all:\n  listen: %s\n  hash: fnv1a_64\n  distribution: ketama\n  auto_eject_hosts: false\n  servers:\n", s.address)
	for range 3 {
		address := ports.Address(t)
		_, port, _ := strings.Cut(address, ":")
		p := launchProgram(t, exec.Command("memcached", append([]string{"-l", "127.0.0.1", "-p", port, "-U", "0", "-t", "2"}, asRoot()...)...))
		s.pids = append(s.pids, p.Process.Pid)
		config += "   - " + address + ":1\n"
	}
	file := filepath.Join(t.TempDir(), "proxy.yml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	_, statistics, _ := strings.Cut(ports.Address(t), ":")
	p := launchProgram(t, exec.Command(proxy, "-c", file, "-a", "127.0.0.1", "-s", statistics, "-o", file+".log", "-p", file+".pid"))
	s.pids = append(s.pids, p.Process.Pid)
	testenv.Await(t, "the proxy to start serving", func() bool { return strings.HasPrefix(talk("tcp", s.address, "get none\r\nquit\r\n"), "END") })
	return s
}

// The method `cost` makes clients send requests of 16 keys each for a second, and returns the processes' CPU time per
// key.
func (s *served) cost(clients int, batch func(n int) (request, reply string)) time.Duration {
	s.t.Helper()
	c := s.dial()
	defer c.Close()
	for key := range costKeys {
		exchange(s.t, c, fmt.Sprintf("set key%04d 0 0 100\r\n%0100d\r\n", key, key), "STORED\r\n")
	}
	var requests, replies [costKeys / 16]string
	for n := range requests {
		requests[n], replies[n] = batch(n)
	}
	var running sync.WaitGroup
	var keys atomic.Int64
	before, from := s.used(), time.Now()
	for i := range clients {
		running.Go(func() {
			c, got := s.dial(), make([]byte, 64<<10)
			defer c.Close()
			for n := i * len(requests) / clients; time.Since(from) < time.Second; n = (n + 1) % len(requests) {
				got = got[:len(replies[n])]
				_, err := io.WriteString(c, requests[n])
				if err == nil {
					_, err = io.ReadFull(c, got)
				}
				if err != nil || string(got) != replies[n] {
					s.t.Errorf("%q is answered %q: %v", requests[n], got, err)
					return
				}
				keys.Add(16)
			}
		})
	}
	running.Wait()
	return (s.used() - before) / time.Duration(keys.Load())
}

func (s *served) dial() net.Conn {
	c, err := net.Dial("tcp", s.address)
	if err != nil {
		s.t.Fatal(err)
	}
	c.SetDeadline(time.Now().Add(patience))
	return c
}

// The method `used` returns the CPU time of the processes.
func (s *served) used() (sum time.Duration) {
	for _, pid := range s.pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
		for _, name := range threads {
			var ran time.Duration
			text, _ := os.ReadFile(name) // the thread may have ended
			fmt.Sscan(string(text), &ran)
			sum += ran
		}
	}
	return sum
}
