package backup_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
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
	testenv.Slow(t)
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

const library = "#!lua name=l\nredis.register_function('f', function() return 7 end)"

func (n *node) hasLibrary() bool { return string(n.dialRedis().Call("FCALL", "f", "0")) == ":7\r\n" }

// awaitFunctionRounds waits until the nodes have stopped fetching each other's functions after a change of the cluster.
func awaitFunctionRounds() { <-time.After(4 * time.Second) } // the rounds cannot be observed

// backUpLibrary returns a backup that has a library and the key k.
func backUpLibrary(t *testing.T) string {
	dir, n := filepath.Join(t.TempDir(), "backup"), startNode(t)
	n.dialRedis().Call("FUNCTION", "LOAD", library)
	n.dialRedis().Call("SET", "k", "1")
	panda(t, 0, "backup", dir, "--pid", n.id)
	return dir
}

func TestLiveRestoreSharesFunctions(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	dir, owner, replica := backUpLibrary(t), startMember(t), startMember(t)
	owner.order("init", "--one-owner")
	replica.join(owner)
	owner.dialRedis().Call("FUNCTION", "LOAD", library)
	owner.dialRedis().Call("FUNCTION", "FLUSH") // the restored library must be newer than this deletion
	awaitFunctionRounds()
	panda(t, 0, "restore", dir, "--live", "--pid", owner.id)
	owner.kill()
	if replica.leaveByForce(); !replica.hasLibrary() {
		t.Error("the replica lacks the library")
	}
}

// formCluster makes the node the one owner of a cluster in which all nodes vote.
func (n *node) formCluster(others []*node) {
	n.order("init", "--one-owner")
	for _, other := range others {
		other.join(n)
	}
	testenv.Await(n.t, "the voters", func() bool { return strings.Count(n.clusterStatus(), `"voter":true`) == len(others)+1 })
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
	dir, owner, replica := filepath.Join(t.TempDir(), "backup"), startMember(t, quorum, "--data", t.TempDir(), "--set=persist.fsync=no"), startMember(t, quorum)
	owner.dialRedis().Call("SET", "k", "1")
	panda(t, 0, "backup", dir, "--pid", owner.id)
	restore := []string{"restore", dir, "--live", "--overwrite", "--pid", owner.id}
	syncs := func() string {
		return regexp.MustCompile(`panda_persist_fsync_duration_seconds_count.*`).FindString(owner.get("/metrics"))
	}
	before := syncs()
	if panda(t, 0, restore...); syncs() == before { // outside a cluster
		t.Errorf("the restore has not synced the log: %q", before)
	}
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
	owner.formCluster(others)
	signal := func(s syscall.Signal) { must(t, others[0].cmd.Process.Signal(s), others[1].cmd.Process.Signal(s)) }
	owner.awaitArchived(time.Now())
	signal(syscall.SIGSTOP)
	owner.dialRedis().Call("SET", "k", "1")
	if out := panda(t, 0, "backup", at("backup"), "--pid", owner.id); !strings.Contains(out, "no majority") {
		t.Errorf("the backup says: %s", out)
	}
	if out := panda(t, 2, "backup", "--verify", at("backup")); !strings.Contains(out, "no majority") {
		t.Errorf("--verify says: %s", out)
	}
	wantRefusal(t, "no majority", "restore", at("backup"), "--data", at("refused"))
	live := []string{"restore", at("backup"), "--live", "--pid", startNode(t).id}
	wantRefusal(t, "no majority", live...)
	panda(t, 0, append(live, "--allow-inexact")...)

	owner.awaitStatus("confirms who owns the keys")
	wantUnconfirmed(t, at("archive"), 1)
	signal(syscall.SIGCONT)
	owner.awaitArchived(time.Now())
	if out := panda(t, 0, "restore", at("archive"), "--data", at("after"), "--until", "end"); !strings.Contains(out, "keys     1") {
		t.Errorf("the archive has not caught up: %s", out)
	}
}

func TestBackupWithoutALease(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	const quorum = "--set=cluster.level=quorum"
	dir, owner, others := filepath.Join(t.TempDir(), "backup"), startMember(t, quorum), []*node{startMember(t, quorum), startMember(t, quorum)}
	owner.dialRedis().Call("SET", "k", "1")
	owner.formCluster(others)
	must(t, others[0].cmd.Process.Signal(syscall.SIGSTOP), others[1].cmd.Process.Signal(syscall.SIGSTOP))
	defer func() {
		must(t, others[0].cmd.Process.Signal(syscall.SIGCONT), others[1].cmd.Process.Signal(syscall.SIGCONT))
	}()
	<-time.After(3 * time.Second) // twice the length of a lease
	if out := panda(t, 0, "backup", dir, "--pid", owner.id); !strings.Contains(out, "no majority") {
		t.Errorf("the backup says: %s", out)
	}
	if out := panda(t, 0, "restore", dir, "--data", filepath.Join(t.TempDir(), "data"), "--allow-inexact"); !strings.Contains(out, "keys     1") {
		t.Errorf("the restore says: %s", out)
	}
}

// wantUnconfirmed waits until the archive's end has a number of keys, and checks that it does not pass as exact.
func wantUnconfirmed(t *testing.T, archive string, keys int) {
	t.Helper()
	restore := func(flags ...string) []string {
		return append([]string{"restore", archive, "--data", filepath.Join(t.TempDir(), "data"), "--until", "end"}, flags...)
	}
	testenv.Await(t, "the unconfirmed keys", func() bool {
		out := panda(t, 0, restore("--allow-inexact")...)
		return strings.Contains(out, fmt.Sprint("keys     ", keys)) && strings.Contains(out, "no majority")
	})
	wantRefusal(t, "no majority", restore()...)
}

func TestSurvivorKeepsItsHistory(t *testing.T) {
	testenv.LongOnly(t)
	t.Parallel()
	dir, archive := backUpLibrary(t), filepath.Join(t.TempDir(), "archive")
	owner, others := startMember(t, "--data", t.TempDir(), "--archive", archive), []*node{startMember(t), startMember(t)}
	owner.formCluster(others)
	owner.awaitArchived(time.Now())
	signal := func(s syscall.Signal) { must(t, others[0].cmd.Process.Signal(s), others[1].cmd.Process.Signal(s)) }
	signal(syscall.SIGSTOP) // both at once, so that neither is marked as down
	signal(syscall.SIGKILL)
	if out := panda(t, 0, "restore", dir, "--live", "--pid", owner.id); !strings.Contains(out, "has not received the functions") || !owner.hasLibrary() {
		t.Errorf("the restore says: %s", out)
	}
	wantUnconfirmed(t, archive, 1)
	owner.dialRedis().Call("SET", "last", "1")
	second := time.Now().Truncate(time.Second).Add(time.Second)
	<-time.After(time.Until(second)) // --until takes whole seconds
	owner.leaveByForce()
	owner.awaitArchived(time.Now())
	restore := []string{"restore", archive, "--data", filepath.Join(t.TempDir(), "data"), "--until", second.Format(time.RFC3339)}
	wantRefusal(t, "no majority", restore...)
	if out := panda(t, 0, append(restore, "--allow-inexact")...); !strings.Contains(out, "keys     2") {
		t.Errorf("the outage's last second has: %s", out)
	}
	if out := panda(t, 2, "backup", "--verify", archive); !strings.Contains(out, "no majority") {
		t.Errorf("--verify says: %s", out)
	}
}
