package member

import (
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A runningNode can be closed more than once.
type runningNode struct {
	*Node
	isClosed bool
}

func (n *runningNode) close(t *testing.T) {
	if !n.isClosed {
		if n.isClosed = true; n.Close() != nil {
			t.Error("the node did not close cleanly")
		}
	}
}

func openNode(t *testing.T, c Config) *runningNode {
	t.Helper()
	opened, err := Open(c)
	if err != nil {
		t.Fatal(err)
	}
	n := &runningNode{Node: opened}
	t.Cleanup(func() { n.close(t) })
	n.Serve()
	return n
}

// formCluster returns the members of a new cluster once all have stored its voters.
func formCluster(t *testing.T, size int, secure bool) (nodes []*runningNode) {
	t.Helper()
	for i := range size {
		c := configOf(t)
		c.Secure = secure
		nodes = append(nodes, openNode(t, c))
		var err error
		if token := ""; i == 0 {
			err = nodes[0].Init(1)
		} else if token, err = nodes[0].Token(t.Context()); err == nil {
			err = nodes[i].Join(t.Context(), nodes[0].config.Address, token)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range nodes {
		testenv.Await(t, "the stored state", func() bool {
			s, _ := readState(n.config.Dir)
			return s != nil && len(s.Members) == size && len(s.Voters) == voterCount(size)
		})
	}
	return nodes
}

func awaitRegistration(t *testing.T, n, seenBy *runningNode) {
	t.Helper()
	testenv.Await(t, "the registration", func() bool {
		m := seenBy.State().Member(n.Self())
		return m.Generation == n.Generation() && m.Address == n.config.Address
	})
}

// copyOf returns a node's configuration with a copy of its directory.
func copyOf(t *testing.T, n *runningNode) Config {
	t.Helper()
	c := n.config
	c.Dir = t.TempDir()
	if err := os.CopyFS(c.Dir, os.DirFS(n.config.Dir)); err != nil {
		t.Fatal(err)
	}
	return c
}

func wantRefusal(t *testing.T, c Config, text string) {
	t.Helper()
	n, err := Open(c)
	if err == nil {
		n.Close()
	}
	if !errors.As(err, new(Refusal)) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want a refusal with %q", err, text)
	}
}

func TestNodeRestartsRightAfterItsJoin(t *testing.T) {
	first, n := formCluster(t, 1, false)[0], openNode(t, configOf(t))
	close(n.stop) // the background work, which would store the state soon
	n.running.Wait()
	n.stop = make(chan struct{})
	token, err := first.Token(t.Context())
	if err == nil {
		err = n.Join(t.Context(), first.config.Address, token)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.close(t)
	os.Remove(filepath.Join(n.config.Dir, logFile)) // it may be empty after a kill
	stateless := copyOf(t, n)
	os.Remove(filepath.Join(stateless.Dir, stateFile))
	wantRefusal(t, stateless, "cannot find its cluster")
	awaitRegistration(t, openNode(t, n.config), first)
}

func TestCopiesOfADirectoryAreRefused(t *testing.T) {
	nodes := formCluster(t, 2, true)
	nodes[1].close(t)
	old := copyOf(t, nodes[1])
	second := openNode(t, nodes[1].config)
	awaitRegistration(t, second, nodes[0])

	clone := nodes[1].config
	clone.Address = ports.Address(t)
	wantRefusal(t, clone, "node 2 is already running")

	second.close(t)
	for range 2 {
		wantRefusal(t, old, errOutdated.Error())
	}
	if err := os.Remove(filepath.Join(old.Dir, startsFile)); err != nil {
		t.Fatal(err)
	}
	chosen := openNode(t, old)
	awaitRegistration(t, chosen, nodes[0])
	chosen.close(t)
	wantRefusal(t, nodes[1].config, errOutdated.Error())
}

// A process that has started while no member answered must stop as soon as it learns that it is outdated.
func TestOutdatedProcessStops(t *testing.T) {
	nodes := formCluster(t, 2, false)
	n := &Node{config: nodes[1].config, stateChanged: make(chan struct{})}
	n.self.Store(&identity{ID: 2, starts: startList{1, nodes[1].Generation() + 1}})
	known := nodes[1].State().Clone()
	known.Epoch = 0
	n.state.Store(known)
	c := &control{node: n, client: http.Client{Transport: n.transport()}}
	defer c.client.CloseIdleConnections()
	for name, learn := range map[string]func(){
		"a state":   func() { n.publish(nodes[0].State()) },
		"a refusal": func() { _, _ = c.call(t.Context(), http.MethodPost, nodes[0].config.Address, "/raft", nil) },
	} {
		func() {
			defer func() {
				if text, _ := recover().(string); !strings.HasPrefix(text, "FATAL: ") {
					t.Errorf("after %s: %q", name, text)
				}
			}()
			learn()
		}()
	}
}

func TestStartListOutlastsACrashLoop(t *testing.T) {
	list, registered := startList{1, 10}, &topology.Member{Generation: 10}
	for generation := range int64(2 * startsMax) {
		list = list.with(100+generation, registered)
	}
	if list[0] != 10 || len(list) != startsMax || list.lacks(registered) || !list.lacks(&topology.Member{Generation: 11}) {
		t.Errorf("the list is %v", list)
	}
}

// The voters may have registered any start of a crash loop without the node having stored that.
func TestNoStartOfACrashLoopLooksForeign(t *testing.T) {
	for _, stored := range []int64{10, 100, 101} {
		list := startList{10}
		for generation := range int64(2 * startsMax) {
			list = list.with(100+generation, &topology.Member{Generation: min(stored, list[len(list)-1])})
			for earlier := range generation + 1 {
				if list.lacks(&topology.Member{Generation: 100 + earlier}) {
					t.Fatalf("%v lacks %d", list, 100+earlier)
				}
			}
		}
	}
}

// After a process has run with a clock that was ahead, the time no longer orders the generations.
func TestConsentHoldsWithAClockSetBack(t *testing.T) {
	nodes := formCluster(t, 2, false)
	nodes[1].close(t)
	old, dir := copyOf(t, nodes[1]), nodes[1].config.Dir
	self, err := readIdentity(dir)
	if err != nil {
		t.Fatal(err)
	}
	if self.Generation += time.Hour.Milliseconds(); self.write(dir) != nil {
		t.Fatal("cannot write the identity")
	}
	ahead := openNode(t, nodes[1].config)
	awaitRegistration(t, ahead, nodes[0])
	ahead.close(t)
	wantRefusal(t, old, errOutdated.Error())
	if err := os.Remove(filepath.Join(old.Dir, startsFile)); err != nil {
		t.Fatal(err)
	}
	awaitRegistration(t, openNode(t, old), nodes[0])
}

func TestMemberServesAloneOnlyWithConsent(t *testing.T) {
	n := formCluster(t, 2, false)[1]
	n.close(t)
	dir := n.config.Dir
	if _, err := CheckAlone(dir); err == nil {
		t.Error("a member may serve alone")
	}
	if err := errors.Join(os.Remove(filepath.Join(dir, startsFile)), RecordAlone(dir)); err != nil {
		t.Fatal(err)
	}
	if hasOthers, err := CheckAlone(dir); !hasOthers || err != nil {
		t.Errorf("a directory as 1.0.0-rc1 leaves it: %v, %v", hasOthers, err)
	}
	wantRefusal(t, n.config, aloneFile)
	if err := os.Remove(filepath.Join(dir, aloneFile)); err != nil {
		t.Fatal(err)
	}
	openNode(t, n.config)
}

func TestVotersSwapAddresses(t *testing.T) {
	nodes := formCluster(t, 3, false)
	a, b := nodes[1].config, nodes[2].config
	a.Address, b.Address = b.Address, a.Address
	nodes[1].close(t)
	nodes[2].close(t)
	for _, n := range []*runningNode{openNode(t, a), openNode(t, b)} {
		awaitRegistration(t, n, nodes[0])
	}
}

func TestOwnerYields(t *testing.T) {
	nodes := formCluster(t, 2, false)
	first := nodes[0]
	links, err := net.Listen("tcp", first.config.Address) // otherwise the leader would take the process for dead
	if err != nil {
		t.Fatal(err)
	}
	defer links.Close()
	if _, err := first.update(t.Context(), func(s *topology.State) error {
		s.OneOwner, s.Table, s.Target, s.Copies, s.Members[1].Host = true, nil, nil, 2, "b"
		s.Rebalance()
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for range 2 { // a repeated request changes nothing
		if err := first.Yield(t.Context()); err != nil || first.State().Table.Owner(0) != 2 {
			t.Fatalf("the replicas are %v: %v", first.State().Table.Replicas(0), err)
		}
	}
	testenv.Await(t, "the node to be up again", func() bool { return !first.State().Member(1).Down })
}
