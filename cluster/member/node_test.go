package member

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/ports"
)

func TestStartingMemberRefersToOtherVoters(t *testing.T) {
	n := new(Node)
	for _, want := range []error{ErrAlone, topology.ErrNotVoter} {
		for _, name := range []string{"confirm", "copied"} {
			if _, err := n.execute(t.Context(), voterRPC{name, []byte("{}")}); !errors.Is(err, want) {
				t.Errorf("%s: %v; want %v", name, err, want)
			}
		}
		n.self.Store(&identity{ID: 1})
	}
}

func TestLeavingNodeMayAnswerBeforeItsLinksClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		left := make(chan route.NodeID, 3)
		n := &Node{config: Config{Left: func(id route.NodeID) { left <- id }}, stateChanged: make(chan struct{})}
		n.state.Store(&topology.State{Members: []topology.Member{
			{ID: 1, Phase: topology.Leaving}, {ID: 2, Phase: topology.Leaving, Down: true}, {ID: 3, Phase: topology.Serving},
		}})
		n.publish(&topology.State{Epoch: 1})
		if synctest.Wait(); len(left) != 2 || <-left == 1 || <-left == 1 {
			t.Fatal("the links to the dead and the replaced node, and only those, must close at once")
		}
		if id := <-left; id != 1 {
			t.Errorf("the links to node %d were closed", id)
		}
	})
}

func TestLogStaysAsLongAsTheIdentity(t *testing.T) {
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir, Address: ports.Address(t), Capacity: 1 << 20, Clients: noAddress, Redis: noAddress, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	if err := n.Init(1); err != nil {
		t.Fatal(err)
	}
	identity := filepath.Join(dir, identityFile)
	if err := errors.Join(os.Remove(identity), os.MkdirAll(filepath.Join(identity, "blocks the removal"), 0o700), n.Leave(t.Context(), 1)); err != nil {
		t.Fatal(err)
	}
	if err := n.Init(1); err == nil {
		t.Error("the node has entered a cluster beside its former identity")
	}
	for _, name := range []string{logFile, startsFile} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
}

// The name in cluster.listen was resolved when the ports were bound. Init and Join must not look it up again, because
// DNS may fail later.
func TestEnteringNeedsNoNameLookup(t *testing.T) {
	n := openStandalone(t, t.TempDir(), func() {})
	address := n.config.Address
	n.membership.Lock()
	n.config.Address = strings.Replace(address, "127.0.0.1", "no..name", 1) // malformed, so no name server is asked
	n.membership.Unlock()
	if n.config.Address == address {
		t.Fatalf("%s is not on 127.0.0.1", address)
	}
	if err := n.Init(1); err != nil {
		t.Fatal(err)
	}
	if !n.Peers()[1].Alive {
		t.Error("gossip does not see this node")
	}
}

// openStandalone opens a standalone node that calls onState for each new state.
func openStandalone(t *testing.T, dir string, onState func()) *Node {
	n, err := Open(Config{
		Dir: dir, Address: ports.Address(t), Capacity: 1 << 20, Clients: noAddress, Redis: noAddress, Log: slog.New(slog.DiscardHandler),
		Opened: func(*Node) func(*topology.State) func() { return func(*topology.State) func() { return onState } },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

// joinNewCluster makes n join a new cluster, and returns that cluster's first node.
func joinNewCluster(t *testing.T, n *Node) (*Node, error) {
	first := openStandalone(t, t.TempDir(), func() {})
	if err := first.Init(1); err != nil {
		t.Fatal(err)
	}
	token, err := first.Token(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return first, n.Join(t.Context(), first.config.Address, token)
}

func TestNodeThatCannotWriteIsNotAdmitted(t *testing.T) {
	n := openStandalone(t, t.TempDir(), func() { t.Error("the node has seen the cluster's state, so it discards its keys") })
	if err := os.Remove(n.config.Dir); err != nil {
		t.Fatal(err)
	}
	if first, err := joinNewCluster(t, n); !errors.Is(err, os.ErrNotExist) || first.State().Last != 1 {
		t.Errorf("the cluster's last ID is %d after the error %v", first.State().Last, err)
	}
}

// A directory in the place of a file makes the write of that file fail.
func TestFailedEntryLeavesTheNodeStandalone(t *testing.T) {
	join := func(t *testing.T, n *Node) error {
		_, err := joinNewCluster(t, n)
		return err
	}
	for _, c := range []struct {
		name, blocked string
		enter         func(*testing.T, *Node) error
	}{
		{"init", identityFile, func(_ *testing.T, n *Node) error { return n.Init(1) }},
		{"join", logFile, join}, {"join", identityFile, join}, {"join", startsFile, join},
	} {
		t.Run(c.name+" without "+c.blocked, func(t *testing.T) {
			dir := t.TempDir()
			blocked := filepath.Join(dir, c.blocked)
			n := openStandalone(t, dir, sync.OnceFunc(func() { os.Mkdir(blocked, 0o700) }))
			if err := c.enter(t, n); err == nil || !strings.Contains(err.Error(), blocked) || strings.Contains(err.Error(), "discarded") != (c.name == "join") {
				t.Fatalf("the error is %v", err)
			}
			if self, err := readIdentity(dir); self != nil || err != nil || n.Self() != 0 || n.State().Epoch != 0 || n.Router.Load() != nil {
				t.Fatalf("node %d has epoch %d, and a stored identity: %v (%v)", n.Self(), n.State().Epoch, self != nil, err)
			}
			if err := c.enter(t, n); err != nil || n.State().Member(n.Self()) == nil {
				t.Errorf("the second attempt: node %d, %v", n.Self(), err)
			}
		})
	}
}

func noAddress() string { return "" }

func TestHandshakeWaitsForTheEndOfAJoin(t *testing.T) {
	ca, key, err := newAuthority()
	if err != nil {
		t.Fatal(err)
	}
	admit := func(n *Node) { n.self.Store(&identity{ID: 1, Certificate: ca, Key: key, CA: ca}) }
	for _, c := range []struct {
		name     string
		end      func(*Node)
		admitted bool
		waited   time.Duration
	}{
		{"admitted", admit, true, identityPollEvery},
		{"refused", func(n *Node) { n.joining.Store(false) }, false, identityPollEvery},
		{"unanswered", func(*Node) {}, false, dialMax},
	} {
		synctest.Test(t, func(t *testing.T) {
			n, from := &Node{config: Config{Secure: true}}, time.Now()
			n.joining.Store(true)
			defer time.AfterFunc(identityPollEvery/2, func() { c.end(n) }).Stop()
			if _, err := n.ServerTLS().GetConfigForClient(nil); (err == nil) != c.admitted || time.Since(from) != c.waited {
				t.Errorf("%s: error %v after %v", c.name, err, time.Since(from))
			}
		})
	}
}
