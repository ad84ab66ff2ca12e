package sqlcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/pandabeardb/panda/cluster/route"
)

// Paths of Handler, on the admin port.
const (
	PathPrefix = "/cluster/mysql/"
	PathOrder  = PathPrefix + "do"     // POST an Order
	PathHealth = PathPrefix + "health" // for load balancers
	PathLocate = PathPrefix + "locate" // ?database=NAME
)

// The names of Orders.
const (
	OrderCheck   = "check" // checks whether OrderEnable would accept this node's tables
	OrderEnable  = "enable"
	OrderSpread  = "spread"
	OrderCancel  = "cancel-moves"
	OrderRecover = "recover"
	OrderRepair  = "repair"
	OrderRoot    = "root" // resets root's password
)

const orderBytesMax = 1 << 20

// An Order is an operator's command.
type Order struct {
	Name     string         `json:"name"`
	Replicas int            `json:"replicas"` // for enable; 0 keeps the current value, or selects the default
	Trust    []route.NodeID `json:"trust"`    // for enable
	Joined   bool           `json:"joined"`   // for enable: the order is part of a join, not an explicit command
	Pattern  string         `json:"pattern"`  // for spread and cancel-moves
	Shards   int            `json:"shards"`   // for spread; 0 keeps the current value
	Remove   []route.NodeID `json:"remove"`   // for recover
	Force    bool           `json:"force"`    // for recover, repair and spread
	Shard    int            `json:"shard"`    // for repair
}

// A Reply answers an Order that has succeeded.
type Reply struct {
	Note string `json:"note"` // a message for the operator
}

// A Location answers PathLocate.
type Location struct {
	Shard int `json:"shard"`
}

// Handler returns the HTTP handler for operators. The caller must allow a POST only from root or the node's own user.
func (n *Node) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+PathOrder, func(w http.ResponseWriter, r *http.Request) {
		var o Order
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, orderBytesMax)).Decode(&o); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		} else if note, err := n.runOrder(r.Context(), &o); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		} else {
			reply(w, Reply{note})
		}
	})
	mux.HandleFunc("GET "+PathLocate, func(w http.ResponseWriter, r *http.Request) {
		if m := n.member.Load().State().MySQL; m == nil {
			http.Error(w, "MySQL is not enabled in this cluster", http.StatusConflict)
		} else {
			reply(w, Location{m.ShardOf(r.URL.Query().Get("database"))})
		}
	})
	mux.HandleFunc("GET "+PathHealth, func(w http.ResponseWriter, _ *http.Request) {
		if err := n.Health(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		} else {
			fmt.Fprintln(w, "ok")
		}
	})
	return mux
}

var errOutside = errors.New("this node does not serve the cluster's tables")

// Health returns the reason why clients should use another node, or nil. It does not block.
func (n *Node) Health() error {
	t := n.membership.Load()
	switch {
	case t == nil:
		return errOutside
	case t.stalled.Load():
		return errDiskStalled
	case t.stopping.Load():
		return errors.New("this node is stopping")
	}
	for _, shard := range t.view.Load().ready {
		if leader, _ := (directory{t}).Leader(shard); leader != 0 {
			return nil
		}
	}
	return errors.New("this node cannot reach the leader of any shard")
}

func reply(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // fails only if the client has disconnected
}

func (n *Node) runOrder(ctx context.Context, o *Order) (note string, err error) {
	if o.Name == OrderCancel { // runs concurrently with the command that waits for the moves
		return n.cancelMoves(ctx, o.Pattern)
	}
	if !n.commands.TryLock() {
		return "", errors.New("another command for MySQL is running on this node")
	}
	defer n.commands.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.ctx, cancel)()
	switch o.Name {
	case OrderCheck:
		_, err = n.checkOffer(ctx)
		return "", err
	case OrderEnable:
		return n.enable(ctx, o)
	case OrderSpread:
		return n.spread(ctx, o)
	case OrderRecover:
		return n.recoverShards(ctx, o)
	case OrderRoot:
		return n.resetRoot()
	case OrderRepair:
		return n.repairShard(ctx, o)
	}
	return "", errors.New("no such order")
}
