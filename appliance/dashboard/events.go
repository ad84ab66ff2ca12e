package dashboard

import (
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/appliance/status"
)

const eventsMax = 100

// An event is a change between two samples.
type event struct {
	TimeMS int64  `json:"time_ms"`
	Level  string `json:"level"` // info, good, warning, critical
	Text   string `json:"text"`
}

// An events value lists events in chronological order.
type events []event

// compare adds an event for each change between two samples. `before` is nil for the first sample.
func (list *events) compare(before, now *status.Report) {
	add := func(level, format string, args ...any) {
		*list = append(*list, event{now.TimeMS, level, fmt.Sprintf(format, args...)})
	}
	if before == nil {
		add("info", "The node started with version %s", now.Server.Version)
		before = &status.Report{Persist: now.Persist, Cluster: now.Cluster}
	}
	compareClusters(before.Cluster, now.Cluster, add)
	for _, p := range now.Problems {
		if slices.ContainsFunc(before.Problems, func(b status.Problem) bool { return b.ID == p.ID && (b.Critical || !p.Critical) }) {
			continue
		}
		if p.Critical {
			add("critical", "%s", p.Text)
		} else {
			add("warning", "%s", p.Text)
		}
	}
	for _, b := range before.Problems {
		if !slices.ContainsFunc(now.Problems, func(p status.Problem) bool { return p.ID == b.ID }) {
			add("good", "Resolved: %s", b.Text)
		}
	}
	if b, n := before.Persist, now.Persist; b != nil && n != nil {
		if n.Snapshot.Taken > b.Snapshot.Taken {
			add("info", "A snapshot of %s keys was written (%s)", console.Count(float64(n.Snapshot.Items)), console.Bytes(float64(n.Snapshot.Bytes)))
		}
		if n.Snapshot.Failures > b.Snapshot.Failures {
			add("warning", "A snapshot failed; the log has the reason")
		}
	}
	*list = slices.Delete(*list, 0, max(0, len(*list)-eventsMax))
}

func compareClusters(before, now *status.Cluster, add func(level, format string, args ...any)) {
	switch {
	case before == nil && now == nil:
		return
	case before == nil:
		add("info", "This node became node %d of a cluster", now.Self)
		before = &status.Cluster{Copies: now.Copies, Nodes: []status.ClusterNode{{ID: now.Self}}}
	case now == nil:
		add("info", "This node left its cluster")
		return
	}
	for _, n := range now.Nodes {
		switch i := slices.IndexFunc(before.Nodes, func(b status.ClusterNode) bool { return b.ID == n.ID }); {
		case i < 0:
			add("info", "Node %d (%s) joined", n.ID, n.Address)
		case before.Nodes[i].Phase != n.Phase && before.Nodes[i].Phase != "":
			add("info", "Node %d is now %s", n.ID, n.Phase)
		}
	}
	for _, b := range before.Nodes {
		if !slices.ContainsFunc(now.Nodes, func(n status.ClusterNode) bool { return n.ID == b.ID }) {
			add("info", "Node %d (%s) left", b.ID, b.Address)
		}
	}
	if now.Leader != before.Leader && now.Leader != 0 {
		add("info", "Node %d became the leader", now.Leader)
	}
	if now.Copies != before.Copies {
		add("info", "The number of copies changed from %d to %d", before.Copies, now.Copies)
	}
}
