package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/cluster/member"
	"github.com/pandabeardb/panda/cluster/route"
)

// TestClusterWaits checks `panda cluster` while a node is down. The command says that it is waiting, and does not wait
// for copies whose only possible destination is the down node.
func TestClusterWaits(t *testing.T) {
	for name, c := range map[string]struct {
		order  []string
		phases []string // the live node's phase, one for each request
		says   string
		code   int
	}{
		"a node joins":        {[]string{"join", "127.0.0.1:1", "token"}, []string{"serving"}, "3 copies wait for a node that is down", 0},
		"a node leaves":       {[]string{"leave"}, []string{"leaving", "leaving", "gone"}, "if it is permanently lost, remove it", 0},
		"it resumes":          {[]string{"leave"}, []string{"leaving", "serving"}, "node 1 stays", 1},
		"it is drained":       {[]string{"leave", "1"}, []string{"leaving", "draining"}, "node 1 stays", 1},
		"another one resumes": {[]string{"leave", "3"}, []string{"leaving", "serving"}, "3 copies wait", 0},
	} {
		asked := 0
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost {
				w.Write([]byte("{}"))
				return
			}
			s := member.Status{Self: 1, Missing: 3, Waiting: 3, Nodes: []member.NodeStatus{{ID: 1, Alive: true, Phase: c.phases[min(asked, len(c.phases)-1)]}, {ID: 2}}}
			if s.Nodes[0].Phase == "gone" {
				s.Nodes = s.Nodes[1:]
			}
			asked++
			json.NewEncoder(w).Encode(s)
		}))
		code, _, stderr := run(t, append(append([]string{"cluster"}, c.order...), "--wait", "--at", strings.TrimPrefix(node.URL, "http://"))...)
		node.Close()
		if code != c.code || strings.Count(stderr, c.says) != 1 || asked != len(c.phases) {
			t.Errorf("%s: exit code %d after %d requests: %s", name, code, asked, stderr)
		}
	}
}

// TestClusterHosts checks the warning for machines that share an id, and so look like one host. The number of copies
// does not reveal this problem.
func TestClusterHosts(t *testing.T) {
	for hosts, want := range map[string]string{"a a a": "Each key is on only 1 of the nodes", "a a b": "", "a": ""} {
		s := member.Status{Cluster: "c", Copies: 2}
		for i, host := range strings.Fields(hosts) {
			s.Nodes = append(s.Nodes, member.NodeStatus{ID: route.NodeID(i + 1), Alive: true, Phase: "serving", Host: host})
		}
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(s) }))
		code, stdout, _ := run(t, "cluster", "status", "--at", strings.TrimPrefix(node.URL, "http://"))
		node.Close()
		if code != 0 || strings.Contains(stdout, "Each key is on") != (want != "") || !strings.Contains(stdout, want) {
			t.Errorf("%s: %d, %s", hosts, code, stdout)
		}
	}
}

func TestReplicasWithLessMemoryThanTheOwner(t *testing.T) {
	s := &member.Status{Owner: 2, Nodes: []member.NodeStatus{
		{ID: 1, Capacity: 16, Replicas: 9}, {ID: 2, Capacity: 64}, {ID: 3, Capacity: 64, Replicas: 9}, {ID: 4, Capacity: 16},
	}}
	if got := smallerReplicas(s); len(got) != 1 || got[0] != 1 {
		t.Errorf("got the nodes %v", got)
	}
}

func TestClusterStatusNamesReplicaThatHasEvicted(t *testing.T) {
	s := member.Status{Cluster: "c", Owner: 1, Nodes: []member.NodeStatus{
		{ID: 1, Capacity: 64}, {ID: 2, Capacity: 16, Replicas: 9, TooSmall: true}, {ID: 3, Capacity: 16, Replicas: 9}, {ID: 4, Capacity: 64, Replicas: 9},
	}}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(s) }))
	defer node.Close()
	_, stdout, _ := run(t, "cluster", "status", "--at", strings.TrimPrefix(node.URL, "http://"))
	if !strings.Contains(stdout, "Node 2 has less memory than the owner and has evicted") ||
		!strings.Contains(stdout, "Node 3 has less memory than the owner. If it takes over") || strings.Count(stdout, "less memory") != 2 {
		t.Error(stdout)
	}
}

func TestClusterStatusNamesUnavailableKeys(t *testing.T) {
	s := member.Status{Cluster: "c", Nodes: []member.NodeStatus{{ID: 1, Alive: true, Owned: 5}, {ID: 2}, {ID: 3, Owned: 7}}}
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { json.NewEncoder(w).Encode(s) }))
	defer node.Close()
	_, stdout, _ := run(t, "cluster", "status", "--at", strings.TrimPrefix(node.URL, "http://"))
	if strings.Count(stdout, "unavailable") != 1 || !strings.Contains(stdout, "7 slots are unavailable") || !strings.Contains(stdout, "leave 3") {
		t.Error(stdout)
	}
}

func TestLongRefusalIsPrintedWhole(t *testing.T) {
	refusal := strings.Repeat("ALTER TABLE `shop`.`orders` ENGINE=InnoDB;\n", 100)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, refusal, http.StatusConflict) }))
	defer node.Close()
	if _, _, stderr := run(t, "cluster", "init", "--mysql", "--at", strings.TrimPrefix(node.URL, "http://")); !strings.Contains(stderr, refusal) {
		t.Error(stderr)
	}
}
