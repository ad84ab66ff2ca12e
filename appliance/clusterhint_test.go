package appliance

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/replica"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/slab"
)

// standing returns the node's view of its cluster.
func (p *clusterProcess) standing(t *testing.T) (s member.Status) {
	t.Helper()
	p.ask(t, member.PathStatus, &s)
	return s
}

// ask reads a page of the node's admin port.
func (p *clusterProcess) ask(t *testing.T, path string, into any) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+p.admin+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set(status.SnapshotHeader, status.ClusterValue)
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	if err := json.NewDecoder(reply.Body).Decode(into); err != nil {
		t.Fatal(err)
	}
}

// answersSoon checks that requests do not wait for a stalled node.
func (p *clusterProcess) answersSoon(t *testing.T) {
	t.Helper()
	asked := time.Now()
	p.ask(t, member.PathHints, new([]member.NodeReport))
	if took := time.Since(asked); took > time.Minute {
		t.Errorf("a request for the hints took %s", took)
	}
}

// living returns the number of members that the node sees as alive and not leaving.
func (p *clusterProcess) living(t *testing.T) (n int) {
	t.Helper()
	for _, m := range p.standing(t).Nodes {
		if m.Alive && m.Phase == "serving" {
			n++
		}
	}
	return n
}

// untilWhole waits until there are n live nodes that have all their copies.
func untilWhole(t *testing.T, asked *clusterProcess, n int) {
	t.Helper()
	testenv.Await(t, "all copies", func() bool {
		s := asked.standing(t)
		return s.Missing == 0 && len(s.Nodes) == n && asked.living(t) == n
	})
}

// untilEqual waits until all replicas match their owners. An owner acknowledges writes before they are replicated, and
// loses unreplicated writes if it dies or stalls; see level one in docs/cluster-guarantees.md.
func untilEqual(t *testing.T, asked *clusterProcess) {
	t.Helper()
	testenv.Await(t, "equal replicas", func() bool {
		var reports []member.NodeReport
		asked.ask(t, member.PathCheck, &reports)
		equal := 0
		for _, node := range reports {
			var c replica.Comparison
			if node.Error != "" || json.Unmarshal(node.Reply, &c) != nil {
				return false
			}
			equal += c.Equal
		}
		return equal == route.Slots*(asked.standing(t).Copies-1)
	})
}

func (p *clusterProcess) dial(t *testing.T) net.Conn {
	t.Helper()
	address, err := net.ResolveTCPAddr("tcp", p.clients)
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, address)
	c.SetDeadline(time.Now().Add(patience))
	return c
}

// TestHintsBringANodeUpToDate stalls a node during all kinds of changes. The node must catch up without a full copy,
// even if another node is killed while sending it hints. It must then have every write acknowledged at level quorum.
func TestHintsBringANodeUpToDate(t *testing.T) {
	testenv.Slow(t)
	nodes := launchThree(t, "3", "--set", "cluster.level=quorum")
	untilWhole(t, nodes[0], 3)
	testenv.Await(t, "three voters", func() bool { return strings.Count(nodes[1].order(t, "status", "--json"), `"voter": true`) == 3 })
	const keys, others = 300, 50_000
	c := nodes[1].dial(t)
	var set, change, changed, get, before, want, flushed, gone strings.Builder
	for i := range keys {
		fmt.Fprintf(&flushed, "set gone%d 0 0 1\r\nx\r\n", i)
		fmt.Fprintf(&gone, "get gone%d\r\n", i)
		fmt.Fprintf(&set, "set key%d 0 0 3\r\n100\r\n", i)
		fmt.Fprintf(&get, "get key%d\r\n", i)
		fmt.Fprintf(&before, "VALUE key%d 0 3\r\n100\r\nEND\r\n", i)
		switch i % 5 {
		case 0: // stays
			fmt.Fprintf(&want, "VALUE key%d 0 3\r\n100\r\nEND\r\n", i)
		case 1:
			fmt.Fprintf(&change, "set key%d 0 0 3\r\nnew\r\n", i)
			changed.WriteString("STORED\r\n")
			fmt.Fprintf(&want, "VALUE key%d 0 3\r\nnew\r\nEND\r\n", i)
		case 2:
			fmt.Fprintf(&change, "delete key%d\r\n", i)
			changed.WriteString("DELETED\r\n")
			fmt.Fprintf(&want, "END\r\n")
		case 3:
			fmt.Fprintf(&change, "incr key%d 5\r\nincr key%d 6\r\n", i, i)
			changed.WriteString("105\r\n111\r\n")
			fmt.Fprintf(&want, "VALUE key%d 0 3\r\n111\r\nEND\r\n", i)
		case 4:
			fmt.Fprintf(&change, "set key%d 0 0 1\r\nx\r\ndelete key%d\r\nadd key%d 0 0 1\r\ny\r\nappend key%d 0 0 1\r\nz\r\n", i, i, i, i)
			changed.WriteString("STORED\r\nDELETED\r\nSTORED\r\nSTORED\r\n")
			fmt.Fprintf(&want, "VALUE key%d 0 2\r\nyz\r\nEND\r\n", i)
		}
	}
	exchange(t, c, flushed.String()+set.String(), strings.Repeat("STORED\r\n", 2*keys))
	nodes[2].pause(t)
	nodes[1].answersSoon(t)
	// A write that is in flight to the dead node may fail, whereas a read is retried. So wait until the new owners
	// answer reads; from then on they receive the writes too.
	exchange(t, c, get.String(), before.String())
	testenv.Await(t, "the other nodes to take over the dead node's slots", func() bool { return nodes[1].standing(t).Nodes[2].Owned == 0 })
	exchange(t, c, "flush_all\r\n"+set.String()+change.String(), "OK\r\n"+strings.Repeat("STORED\r\n", keys)+changed.String())
	set.Reset()
	get.WriteString(gone.String())
	want.WriteString(strings.Repeat("END\r\n", keys))
	for i := range others {
		fmt.Fprintf(&set, "set other%d 0 0 100\r\n%0100d\r\n", i, i)
		fmt.Fprintf(&get, "get other%d\r\n", i)
		fmt.Fprintf(&want, "VALUE other%d 0 100\r\n%0100d\r\nEND\r\n", i, i)
	}
	exchange(t, c, set.String(), strings.Repeat("STORED\r\n", others))
	if err := nodes[2].Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	nodes[0].said(t, "a node is back, and gets the changes that it has missed")
	nodes[0].Process.Kill()
	// On a busy machine this failover can take longer than a read waits for it.
	testenv.Await(t, "the other nodes to take over the killed node's slots", func() bool { return nodes[1].standing(t).Nodes[0].Owned == 0 })
	exchange(t, c, get.String(), want.String())
	nodes[1].order(t, "leave", "1")
	untilWhole(t, nodes[1], 2)
	nodes[1].said(t, "a node is back, and gets the changes that it has missed")
	nodes[1].order(t, "leave") // the other node has all data by now
	untilWhole(t, nodes[2], 1)
	exchange(t, nodes[2].dial(t), get.String(), want.String())
}

// TestDifferentReplicasAreCopied checks that data missing from a replica is detected and repaired.
func TestDifferentReplicasAreCopied(t *testing.T) {
	testenv.Slow(t)
	nodes := startCluster(t, 2)
	c := dial(t, nodes[0].Addrs()[0])
	var set strings.Builder
	for i := range 100 {
		fmt.Fprintf(&set, "set key%d 0 0 1\r\nx\r\n", i)
	}
	exchange(t, c, set.String(), strings.Repeat("STORED\r\n", 100))
	owner := int(nodes[0].member.Router.Load().Owner(route.Slot([]byte("key1")))) - 1
	compare := func() (sum replica.Comparison) {
		t.Helper()
		sum, err := nodes[owner].replica.Check(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return sum
	}
	testenv.Await(t, "equal replicas", func() bool { sum := compare(); return sum.Changing == 0 && sum.Different == 0 && sum.Equal > 8000 })
	h := nodes[1-owner].store.Handle(0)
	k := h.Key(0, []byte("key1"))
	removed := make(chan struct{})
	nodes[1-owner].net.Post(0, func() { // only its loop may change the store through h
		defer close(removed)
		l := h.Lock(&k)
		defer l.Unlock()
		if it, found := l.Find(1); found == slab.Hit {
			l.Remove(it)
		}
	})
	<-removed
	if sum := compare(); sum.Different != 1 || sum.Changing != 0 {
		t.Errorf("%+v", sum)
	}
	testenv.Await(t, "the missing data to be copied", func() (there bool) {
		h.Look(&k, 1, func(slab.Item) { there = true })
		return there
	})
	if sum := compare(); sum.Different != 0 {
		t.Errorf("after the copy: %+v", sum)
	}
}

// TestPageReceivesClusterEvents checks that an admin page receives the cluster's changes as events until the page is
// closed.
func TestPageReceivesClusterEvents(t *testing.T) {
	n := startMember(t, "host", "admin.address", ports.Address(t), "cluster.rack", "<b>&")
	if err := n.member.Init(1); err != nil {
		t.Fatal(err)
	}
	r, err := http.Get("http://" + n.AdminAddr().String() + member.PathEvents)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	events := bufio.NewReader(r.Body)
	for range 2 {
		line, err := events.ReadString('\n')
		if err != nil {
			t.Fatal(err)
		}
		var s struct {
			member.Status
			Hints []member.NodeReport `json:"hints"`
		}
		if err := json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &s); err != nil || len(s.Nodes) != 1 || s.Nodes[0].Rack != "<b>&" || len(s.Hints) != 1 {
			t.Errorf("%q: %v", line, err)
		}
		if empty, err := events.ReadString('\n'); empty != "\n" || err != nil {
			t.Errorf("after an event: %q, %v", empty, err)
		}
	}
}
