package backup_test

import (
	"fmt"
	"path/filepath"
	"strings"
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
