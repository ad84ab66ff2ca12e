package member

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/gossip"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// Status is one node's view of the cluster, for operators.
type Status struct {
	Cluster string       `json:"cluster"` // empty if the node is not in a cluster
	Self    route.NodeID `json:"self"`
	Leader  route.NodeID `json:"leader"` // as far as this node knows
	Epoch   uint64       `json:"epoch"`
	Copies  int          `json:"copies"`
	TLS     bool         `json:"tls"`
	Owner   route.NodeID `json:"one_owner,omitempty"` // owner of all slots, in a single-owner cluster
	Missing int          `json:"missing_replicas"`    // replicas that are being copied, or are waiting for a dead or restarted node
	Waiting int          `json:"waiting_replicas"`    // the missing replicas whose node or whose slot's owner is dead
	PauseMS float64      `json:"longest_pause_ms"`    // longest pause of a slot during a handover from a live node
	Copied  int64        `json:"copied_bytes"`        // sent by this node in full syncs
	Lost    int64        `json:"lost_changes"`        // changes rejected because this node already owned their slots
	Nodes   []NodeStatus `json:"nodes"`

	StalledS    float64 `json:"stalled_seconds,omitempty"` // how long this node's replies have been waiting for replicas
	LacksCopies bool    `json:"lacks_copies,omitempty"`    // this node refuses writes: see cluster.min_copies
	NoMajority  bool    `json:"no_majority,omitempty"`     // at level quorum: this node cannot reach a majority of the voters, so it serves no keys

	MySQL json.RawMessage `json:"mysql,omitempty"` // from Config.MySQLStatus; only in Handler's replies
}

// NodeStatus is the status of one member.
type NodeStatus struct {
	ID         route.NodeID `json:"id"`
	Address    string       `json:"address"`
	Clients    string       `json:"clients"`
	Redis      string       `json:"redis,omitempty"`
	Host       string       `json:"host"`
	Rack       string       `json:"rack"`
	DataCenter string       `json:"data_center"`
	Capacity   int64        `json:"capacity_bytes"`
	Phase      string       `json:"phase"`
	Alive      bool         `json:"alive"`
	SinceS     int64        `json:"since_seconds"` // seconds since the node became alive or dead
	Voter      bool         `json:"voter"`
	Owned      int          `json:"owned_slots"`
	Replicas   int          `json:"replicas"`
	Epoch      uint64       `json:"epoch"`
	Release    string       `json:"release"`
	Items      int64        `json:"items"`
	Bytes      int64        `json:"bytes"`
	PerS       int64        `json:"requests_per_second"`
	TooSmall   bool         `json:"too_small,omitempty"` // the node has less memory than the single owner, and has evicted keys on its own
}

// Status returns the cluster's state as this node sees it. It does not block.
func (n *Node) Status() Status { return n.status(nil) }

// status is Status, with the results of probeProcesses.
func (n *Node) status(probed map[route.NodeID]probedProcess) Status {
	s, g, l := n.State(), n.gossip.Load(), n.log.Load()
	if n.Self() == 0 || g == nil || l == nil {
		st := Status{Nodes: []NodeStatus{}}
		if n.config.Writes != nil {
			_, st.LacksCopies = n.config.Writes()
		}
		return st
	}
	st := Status{Cluster: s.Cluster, Self: n.Self(), Leader: leaderOf(s, n.Self(), l.Leader(), g.Peers()), Epoch: s.Epoch, Copies: s.Copies, TLS: s.Secure}
	if s.Table != nil && s.Target != nil {
		st.Missing, st.Waiting = s.Target.Moved(s.Table), countWaitingReplicas(s)
		if s.OneOwner {
			st.Owner = s.Table.Owner(0)
		}
	}
	if n.config.Pause != nil {
		st.PauseMS = n.config.Pause().Seconds() * 1000
	}
	if n.config.Copied != nil {
		st.Copied = n.config.Copied()
	}
	if n.config.Lost != nil {
		st.Lost = n.config.Lost()
	}
	st.NoMajority = n.hasLostLease()
	if n.config.Writes != nil {
		stalled, lacks := n.config.Writes()
		st.StalledS, st.LacksCopies = stalled.Seconds(), lacks
	}
	peers := g.Peers()
	for _, m := range s.Members {
		p, seen := peers[int(m.ID)]
		r := NodeStatus{
			ID: m.ID, Address: m.Address, Clients: m.Clients, Redis: m.Redis, Host: m.Host, Rack: m.Rack, DataCenter: m.DataCenter, Capacity: m.Capacity,
			Phase: string(m.Phase), Alive: p.Alive && !m.Refuses, Epoch: p.State.Epoch, Release: p.State.Release, Items: p.State.Items, Bytes: p.State.Bytes,
			PerS: p.State.LoadPerS, TooSmall: isTooSmall(&m, s.Member(st.Owner), peers),
		}
		if seen && r.Alive == p.Alive {
			r.SinceS = int64(time.Since(p.Since).Seconds())
		}
		r.Voter = slices.Contains(s.Voters, m.ID)
		if s.Table != nil {
			r.Owned, r.Replicas = s.Table.Count(m.ID)
		}
		// The table lists the replicas of a process that has ended until the voters record that, which takes a majority.
		switch found := probed[m.ID]; {
		case m.ID == n.Self() && n.isUnregisteredIn(s), p.Alive && p.State.Generation > m.Generation, found.generation > m.Generation:
			st.Missing += r.Replicas
		case m.Down: // recorded
		case found.hasExited && found.generation == m.Generation, seen && !p.Alive && p.State.Generation >= m.Generation:
			st.Missing, st.Waiting = st.Missing+r.Replicas, st.Waiting+r.Replicas
		}
		st.Nodes = append(st.Nodes, r)
	}
	return st
}

// WriteProblem returns the reason why this node acknowledges no writes, or "" if writes work.
func (s *Status) WriteProblem() string {
	switch {
	case s.LacksCopies && s.Self == 0:
		return "this node refuses writes until it is in a cluster, because of cluster.peers, cluster.sentinel_listen or cluster.min_copies, or because it has left one and has not been restarted"
	case s.LacksCopies:
		return fmt.Sprintf("node %d refuses writes: its keys have fewer copies than cluster.min_copies", s.Self)
	case s.StalledS > 0:
		return fmt.Sprintf("writes on node %d have waited %.0f s for replicas", s.Self, s.StalledS)
	case s.NoMajority:
		return fmt.Sprintf("node %d serves no keys: it cannot reach a majority of the voters", s.Self)
	}
	return ""
}

// AbsentOwners returns the nodes that are down and still own slots. The keys of those slots are unavailable.
func (s *Status) AbsentOwners() []NodeStatus {
	return slices.DeleteFunc(slices.Clone(s.Nodes), func(n NodeStatus) bool { return n.Alive || n.Owned == 0 })
}

// countWaitingReplicas counts the missing replicas that cannot be copied, because their node or the slot's owner is
// dead.
func countWaitingReplicas(s *topology.State) (n int) {
	isDown := func(id route.NodeID) bool {
		m := s.Member(id)
		return m != nil && m.Down
	}
	for slot := range uint16(route.Slots) {
		for _, id := range s.Target.Replicas(slot) {
			if !s.Table.Has(slot, id) && (isDown(id) || isDown(s.Table.Owner(slot))) {
				n++
			}
		}
	}
	return n
}

// leaderOf returns the Raft leader. A node that is not a voter learns from gossip which node leads.
func leaderOf(s *topology.State, self, known route.NodeID, peers map[int]gossip.Peer) route.NodeID {
	if slices.Contains(s.Voters, self) {
		return known
	}
	for _, id := range s.Voters {
		if p := peers[int(id)]; p.Alive && p.State.Leads {
			return id
		}
	}
	return 0
}

// Paths of Handler, on the admin port.
const (
	PathStatus = "/cluster"
	PathSlots  = "/cluster/slots"
	PathHints  = "/cluster/hints"
	PathLag    = "/cluster/lag"
	PathHealth = "/cluster/health"
	PathCheck  = "/cluster/check"
	PathEvents = "/cluster/events"
	PathOrder  = "/cluster/do" // POST an Order
)

// Keys of Config.Reports.
const (
	ReportHints     = "hints"
	ReportLag       = "lag"
	ReportCheck     = "check"
	ReportReleased  = "released"  // whether the node has delivered all its data
	ReportMySQL     = "mysql"     // the node's replicas of MySQL shards
	ReportFunctions = "functions" // Redis's function libraries
)

// An Order is an operator's command.
type Order struct {
	Name     string       `json:"name"`                // init, join, replace, token, drain, resume, leave, copies, keys
	Copies   int          `json:"copies"`              // for init and copies
	Address  string       `json:"address"`             // for join and replace
	Token    string       `json:"token"`               // for join and replace
	Node     route.NodeID `json:"node"`                // for replace, drain, resume and leave; 0 means the node that receives the order
	OneOwner bool         `json:"one_owner,omitempty"` // for init
	Force    bool         `json:"force"`               // for leave
}

// An OrderReply answers an Order that has succeeded.
type OrderReply struct {
	Token string `json:"token"`
	MySQL bool   `json:"mysql,omitempty"` // the cluster serves MySQL
	Alone bool   `json:"alone,omitempty"` // the node has just left a cluster that serves MySQL
}

// Handler returns the HTTP handler for operators.
func (n *Node) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+PathStatus, func(w http.ResponseWriter, r *http.Request) {
		s, err := n.status(n.probeProcesses(r.Context())), error(nil)
		if f := n.config.MySQLStatus; f != nil && n.State().MySQL != nil {
			s.MySQL, err = json.Marshal(f(r.Context()))
		}
		writeJSON(w, s, err)
	})
	mux.HandleFunc("GET "+PathSlots, func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, n.slots(), nil) })
	mux.HandleFunc("GET "+PathHints, func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, n.CollectReports(r.Context(), ReportHints), nil)
	})
	mux.HandleFunc("GET "+PathLag, func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, n.CollectReports(r.Context(), ReportLag), nil)
	})
	mux.HandleFunc("GET "+PathCheck, func(w http.ResponseWriter, r *http.Request) {
		list := n.CollectReports(r.Context(), ReportCheck)
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(answerMax)) // if it fails, only a late reply is lost
		writeJSON(w, list, nil)
	})
	mux.HandleFunc("GET "+PathHealth, func(w http.ResponseWriter, r *http.Request) {
		if err := n.CheckHealth(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	mux.HandleFunc("GET "+PathEvents, n.serveEvents)
	mux.HandleFunc("POST "+PathOrder, func(w http.ResponseWriter, r *http.Request) {
		var o Order
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, joinRequestMax)).Decode(&o); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		hadMySQL := n.State().MySQL != nil
		token, err := n.runOrder(r.Context(), o)
		if err == nil && n.Self() != 0 {
			n.confirmCurrent() // so that the next status request sees the result
		}
		writeJSON(w, OrderReply{Token: token, MySQL: hadMySQL || n.State().MySQL != nil, Alone: hadMySQL && n.Self() == 0}, err)
	})
	return mux
}

func writeJSON(w http.ResponseWriter, v any, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // fails only if the client has disconnected
}

// runOrder executes an operator's command.
func (n *Node) runOrder(ctx context.Context, o Order) (token string, err error) {
	switch o.Name {
	case "join":
		return "", n.Join(ctx, o.Address, o.Token)
	case "replace":
		return "", n.Replace(ctx, o.Node, o.Address, o.Token)
	}
	if o.Node == 0 {
		o.Node = n.Self()
	}
	switch o.Name {
	case "init":
		return "", n.initCluster(max(o.Copies, 1), o.OneOwner)
	case "token":
		return n.Token(ctx)
	case "drain":
		return "", n.Drain(ctx, o.Node)
	case "resume":
		return "", n.Resume(ctx, o.Node)
	case "leave":
		if o.Force {
			return "", n.Abandon()
		}
		return "", n.Leave(ctx, o.Node)
	case "copies":
		return "", n.SetCopies(ctx, o.Copies)
	case "keys":
		return "", n.RotateKeys(ctx)
	}
	return "", errUnknownOperation
}

// A SlotRange is a run of consecutive slots with the same replicas.
type SlotRange struct {
	From  uint16         `json:"from"`
	To    uint16         `json:"to"`
	Nodes []route.NodeID `json:"nodes"` // the owner first
}

func (n *Node) slots() []SlotRange {
	list := []SlotRange{}
	t := n.Router.Load()
	if t == nil {
		return list
	}
	for s := range uint16(route.Slots) {
		nodes := t.Replicas(s)
		if k := len(list); k > 0 && slices.Equal(list[k-1].Nodes, nodes) {
			list[k-1].To = s
			continue
		}
		list = append(list, SlotRange{s, s, nodes})
	}
	return list
}
