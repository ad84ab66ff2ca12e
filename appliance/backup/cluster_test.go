package backup_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// startMember starts a node that can enter a cluster.
func startMember(t *testing.T, args ...string) *node {
	address := ports.Address(t)
	n := startNode(t, append(args, "--memory", "64MB", "--cluster-listen", address, "--cluster-dir", t.TempDir(), "--set", "cluster.host="+filepath.Base(t.TempDir()))...)
	n.cluster = address
	return n
}

func (n *node) order(args ...string) string {
	n.t.Helper()
	return panda(n.t, 0, append(append([]string{"cluster"}, args...), "--at", n.admin)...)
}

// clusterStatus returns the status as JSON without spaces.
func (n *node) clusterStatus() string {
	return strings.ReplaceAll(n.order("status", "--json"), " ", "")
}

func (n *node) join(member *node) {
	n.t.Helper()
	n.order("join", member.cluster, strings.Fields(member.order("token"))[0], "--wait")
}

func (n *node) awaitStatus(text string) {
	n.t.Helper()
	testenv.Await(n.t, fmt.Sprintf("%q in the status", text), func() bool {
		<-time.After(90 * time.Millisecond) // reading the status is expensive
		return strings.Contains(n.get("/status"), text)
	})
}

func TestNodeThatHasLeftArchivesNoKeys(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	first, n := startMember(t), startMember(t, "--data", at("data"), "--archive", at("archive"))
	first.order("init")
	n.join(first)
	n.order("leave", "--wait")
	n.awaitStatus("has none of its keys")
	wantRefusal(t, "has left its cluster", "backup", at("refused"), "--pid", n.id)

	n.stop()
	n.start()
	n.awaitStatus("has left the cluster whose keys")
	panda(t, 0, "backup", at("own"), "--pid", n.id) // it is an ordinary node again
	if testenv.Long() {
		n.join(first)
		n.awaitArchived(time.Now())
	}
}

func TestLiveRestoreSharesFunctions(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	dir, owner, replica := filepath.Join(t.TempDir(), "backup"), startMember(t), startMember(t)
	owner.order("init", "--one-owner")
	replica.join(owner)
	r := owner.dialRedis()
	r.Call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)")
	panda(t, 0, "backup", dir, "--pid", owner.id)
	r.Call("FUNCTION", "FLUSH") // the restored library must be newer than this deletion
	panda(t, 0, "restore", dir, "--live", "--pid", owner.id)
	owner.kill()
	replica.leaveByForce()
	if got := string(replica.dialRedis().Call("FCALL", "f", "0")); got != ":7\r\n" {
		t.Errorf("the replica answers %q", got)
	}
}

// leaveByForce makes the survivor of a cluster serve what it has.
func (n *node) leaveByForce() {
	testenv.Await(n.t, "leave --force", func() bool {
		return exec.Command(testenv.Binary(n.t), "cluster", "leave", "--force", "--at", n.admin).Run() == nil
	})
}

func TestLiveRestoreWaitsForReplicas(t *testing.T) {
	testenv.LongOnly(t) // a silent replica is awaited for some seconds
	t.Parallel()
	const quorum = "--set=cluster.level=quorum"
	dir, owner, replica := filepath.Join(t.TempDir(), "backup"), startMember(t, quorum), startMember(t, quorum)
	owner.dialRedis().Call("SET", "k", "1")
	panda(t, 0, "backup", dir, "--pid", owner.id)
	restore := []string{"restore", dir, "--live", "--overwrite", "--pid", owner.id}
	panda(t, 0, restore...) // outside a cluster
	owner.order("init", "--one-owner")
	panda(t, 0, restore...) // without replicas
	replica.join(owner)
	panda(t, 0, restore...)
	must(t, replica.cmd.Process.Signal(syscall.SIGSTOP))
	panda(t, 0, restore...)
	if !strings.Contains(owner.clusterStatus(), `"alive":false`) {
		t.Error("the restore has ended while a replica without the keys still counted")
	}
}

// An owner cannot tell dead voters from a partition behind which they have replaced it.
func TestOwnerWithoutAMajority(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	owner, others := startMember(t, "--data", at("data"), "--archive", at("archive")), []*node{startMember(t), startMember(t)}
	owner.order("init", "--one-owner")
	signal := func(s syscall.Signal) { must(t, others[0].cmd.Process.Signal(s), others[1].cmd.Process.Signal(s)) }
	for _, n := range others {
		n.join(owner)
	}
	testenv.Await(t, "three voters", func() bool { return strings.Count(owner.clusterStatus(), `"voter":true`) == 3 })
	owner.awaitArchived(time.Now())
	signal(syscall.SIGSTOP)
	owner.dialRedis().Call("SET", "k", "1")
	if out := panda(t, 0, "backup", at("backup"), "--pid", owner.id); !strings.Contains(out, "no majority") {
		t.Errorf("the backup says: %s", out)
	}
	wantRefusal(t, "no majority", "restore", at("backup"), "--data", at("refused"))
	live := []string{"restore", at("backup"), "--live", "--pid", startNode(t).id}
	wantRefusal(t, "no majority", live...)
	panda(t, 0, append(live, "--allow-inexact")...)

	owner.awaitStatus("confirms who owns the keys")
	if out := panda(t, 0, "restore", at("archive"), "--data", at("before"), "--until", "end"); strings.Contains(out, "keys     1") {
		t.Errorf("the archive has advanced: %s", out)
	}
	signal(syscall.SIGCONT)
	owner.awaitArchived(time.Now())
	if out := panda(t, 0, "restore", at("archive"), "--data", at("after"), "--until", "end"); !strings.Contains(out, "keys     1") {
		t.Errorf("the archive has not caught up: %s", out)
	}
}
