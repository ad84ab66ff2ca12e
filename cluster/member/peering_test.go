package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

func openPeer(t *testing.T, dir, address, secret string, peers ...string) *Node {
	p, err := NewPeering(peers, strings.Repeat(secret, secretBytesMin))
	if err != nil {
		t.Fatal(err)
	}
	p.Copies, p.MayFound, p.MayAdmit = 2, func(context.Context) error { return nil }, func() error { return nil }
	none := func() string { return "" }
	n, err := Open(Config{Dir: dir, Address: address, Host: address, Clients: none, Redis: none, Capacity: 1 << 20, Secure: true, Empty: true, Peering: p, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func wantForm(t *testing.T, n *Node, want string) {
	t.Helper()
	if err := n.Form(t.Context()); !strings.Contains(fmt.Sprint(err), want) || (err == nil) != (n.Self() != 0) {
		t.Fatalf("node %d: %v; want %q", n.Self(), err, want)
	}
}

func TestPeersFormOneCluster(t *testing.T) {
	a, b := ports.Address(t), ports.Address(t)
	first := openPeer(t, t.TempDir(), a, "s", a, b)
	wantForm(t, first, "waiting for all")

	stranger := openPeer(t, t.TempDir(), b, "other", a, b)
	wantForm(t, first, errOtherSecret.Error())
	stranger.Close()
	rival := openPeer(t, t.TempDir(), b, "s", b, a)
	wantForm(t, first, "different cluster.peers")
	wantForm(t, rival, "different cluster.peers")
	rival.Close()

	second := openPeer(t, t.TempDir(), b, "s", a, b)
	defer second.Close()
	wantForm(t, second, "to create the cluster")
	wantForm(t, first, "<nil>")
	second.config.Empty = false
	wantForm(t, second, errHasKeys.Error())
	second.config.Empty = true

	if err := os.Remove(second.config.Dir); err != nil {
		t.Fatal(err)
	}
	wantForm(t, second, "cannot store a membership")
	wantForm(t, second, second.Form(t.Context()).Error())
	if err := os.Mkdir(second.config.Dir, 0o700); err != nil || len(first.State().Tokens) != 0 {
		t.Fatalf("a node that cannot write has taken %d tokens (%v)", len(first.State().Tokens), err)
	}

	p, _ := NewPeering(nil, strings.Repeat("other", secretBytesMin))
	p.tls.VerifyConnection = nil // only the member checks the secret
	if answer, err := p.askPeer(t.Context(), a, "?token="+b); err == nil {
		t.Fatalf("a node with another secret gets %v", answer)
	}
	wantForm(t, second, "<nil>")

	first.Close()
	emptied := openPeer(t, t.TempDir(), a, "s", a, b)
	defer emptied.Close()
	if answer, err := emptied.config.Peering.askPeer(t.Context(), b, ""); err != nil || !answer.Member {
		t.Fatalf("%v, %v", answer, err)
	}
	second.config.Peering.MayAdmit = func() error { return errors.New("not now") }
	wantForm(t, emptied, "not now")
	if err := second.becomeStandalone(); err != nil {
		t.Fatal(err)
	}
	wantForm(t, second, errHasLeft.Error())
	wantForm(t, emptied, "it has left a cluster")
}

func TestStartingMemberIsNotTakenForANewNode(t *testing.T) {
	a, b, dir := ports.Address(t), ports.Address(t), t.TempDir()
	second := openPeer(t, dir, b, "s", a, b)
	if err := errors.Join(second.Init(2), second.Close()); err != nil {
		t.Fatal(err)
	}
	state := filepath.Join(dir, stateFile) // as a pipe, it stops the start until it is written
	os.Remove(state)
	if err := syscall.Mkfifo(state, 0o600); err != nil {
		t.Fatal(err)
	}
	emptied := openPeer(t, t.TempDir(), a, "s", a, b)
	defer emptied.Close()
	go func() {
		pipe, _ := os.OpenFile(state, os.O_WRONLY, 0)
		defer pipe.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		defer cancel()
		emptied.Form(ctx)
		known, _ := second.State().MarshalBinary()
		os.Remove(state)
		pipe.Write(known)
	}()
	defer openPeer(t, dir, b, "s", a, b).Close()
	if emptied.Self() != 0 {
		t.Error("the first peer has created a second cluster")
	}
}

func TestEmptiedPeerWaitsWhileItHadTheOnlyCopy(t *testing.T) {
	a, b := ports.Address(t), ports.Address(t)
	first, second := openPeer(t, t.TempDir(), a, "s", a, b), openPeer(t, t.TempDir(), b, "s", a, b)
	defer first.Close()
	wantForm(t, first, "<nil>")
	wantForm(t, second, "<nil>")
	second.Close()
	if _, err := first.update(t.Context(), func(s *topology.State) error {
		s.Table = s.Table.With(s.Epoch+1, []uint16{7}, func(uint16) []route.NodeID { return []route.NodeID{2} })
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := first.Refresh(t.Context()); err != nil {
		t.Fatal(err)
	}
	emptied := openPeer(t, t.TempDir(), b, "s", a, b)
	defer emptied.Close()
	wantForm(t, emptied, "`panda cluster leave 2`")
	if tokens := first.State().Tokens; len(tokens) > 0 {
		t.Errorf("the refused node has left %d tokens", len(tokens))
	}
	if err := errors.Join(first.Leave(t.Context(), 2), first.Refresh(t.Context())); err != nil {
		t.Fatal(err)
	}
	wantForm(t, emptied, "<nil>")
}

func TestOnlyAFormingClusterWaitsForPeers(t *testing.T) {
	a, b, dir := ports.Address(t), ports.Address(t), t.TempDir()
	first, second := openPeer(t, dir, a, "s", a, b), openPeer(t, t.TempDir(), b, "s", a, b)
	wantForm(t, first, "<nil>")
	if err := first.CheckCaughtUp(); !strings.Contains(fmt.Sprint(err), "cluster.peers") {
		t.Errorf("before the second peer has joined: %v", err)
	}
	first.Close()
	second.Close()
	first = openPeer(t, dir, a, "s", a, b, ports.Address(t))
	defer first.Close()
	wantForm(t, first, "<nil>")
	testenv.Await(t, "the restarted member", func() bool { first.announceRestart(); return first.CheckCaughtUp() == nil })
}
