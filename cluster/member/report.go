package member

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

// A report contains data that only one node has. The node that receives the operator's request collects the reports of
// all members.

// reportTimeout limits the time for a node's report. The node may have to scan all its keys.
const reportTimeout = 2 * time.Minute

// CheckTimeout limits the comparison of replicas, which reads all tables.
const CheckTimeout = 6 * time.Hour

// hintsTimeout limits the time for the report on hints. That report comes from memory, so the timeout can be short, and
// a stalled node does not delay operators.
const hintsTimeout = time.Second

// eventEvery is how often the status page receives an update.
const eventEvery = time.Second

// A NodeReport is one node's answer to a request for a report.
type NodeReport struct {
	Node  route.NodeID    `json:"node"`
	Reply json.RawMessage `json:"reply"`
	Error string          `json:"error"` // set instead of the report
}

var (
	errUnknownReport = errors.New("this node does not support the requested report")
	errSilent        = errors.New("it does not answer")
)

// localReport produces a report of this node. A comparison of replicas may take minutes, so closing the node cancels it.
func (n *Node) localReport(ctx context.Context, what string) ([]byte, error) {
	f, c := n.config.Reports[what], n.control
	if f == nil {
		return nil, errUnknownReport
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.closing, cancel)()
	return c.whileOpen(func() ([]byte, error) {
		v, err := f(ctx)
		if c.closing.Err() != nil {
			return nil, errSilent
		} else if err != nil {
			return nil, err
		}
		return json.Marshal(v)
	})
}

func (c *control) serveReport(w http.ResponseWriter, r *http.Request) {
	writeResult(w, func() ([]byte, error) { return c.node.localReport(r.Context(), r.PathValue("what")) })
}

// fetchReport gets a report from a member, which may be this node.
func (n *Node) fetchReport(ctx context.Context, m *topology.Member, what string) ([]byte, error) {
	if m.ID == n.Self() || m.ID == 0 {
		return n.localReport(ctx, what)
	}
	return n.control.callWithTimeout(ctx, timeoutOfReport(what), http.MethodGet, m.Address, "/tell/"+what, nil)
}

func timeoutOfReport(what string) time.Duration {
	switch what {
	case ReportHints, ReportLag:
		return hintsTimeout
	case ReportMySQL:
		return 2 * hintsTimeout
	case ReportFunctions:
		return answerMax
	case ReportCheck:
		return CheckTimeout
	}
	return reportTimeout
}

// CollectReports gets a report from every live member. It stops waiting for a member that dies meanwhile.
func (n *Node) CollectReports(ctx context.Context, what string) []NodeReport {
	ctx, cancel := context.WithTimeout(ctx, timeoutOfReport(what))
	defer cancel()
	living := n.Living()
	list := make([]NodeReport, len(living))
	var asked sync.WaitGroup
	for i, m := range living {
		asked.Go(func() {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			go n.untilDead(ctx, m.ID, cancel)
			b, err := n.fetchReport(ctx, &m, what)
			if _, ok := errors.AsType[*url.Error](err); ok {
				err = errSilent
			}
			if list[i] = (NodeReport{Node: m.ID, Reply: b}); err != nil {
				list[i].Reply, list[i].Error = nil, err.Error()
			}
		})
	}
	asked.Wait()
	return list
}

// untilDead waits until a node dies and then calls f. It returns without calling f if ctx ends first.
func (n *Node) untilDead(ctx context.Context, id route.NodeID, f func()) {
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for id == 0 || n.alive(id) {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
	f()
}

// serveEvents streams the cluster's status as server-sent events.
func (n *Node) serveEvents(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	out := http.NewResponseController(w)
	tick := time.NewTicker(eventEvery)
	defer tick.Stop()
	for {
		v := struct {
			Status
			Hints []NodeReport `json:"hints"`
		}{n.Status(), n.CollectReports(r.Context(), ReportHints)}
		b, err := json.Marshal(v)
		if err == nil {
			err = out.SetWriteDeadline(time.Now().Add(answerMax))
		}
		if err == nil {
			_, err = w.Write(append(append([]byte("data: "), b...), "\n\n"...))
		}
		if err = errors.Join(err, out.Flush()); err != nil {
			return
		}
		select {
		case <-tick.C:
		case <-r.Context().Done():
			return
		case <-n.stop:
			return
		}
	}
}
