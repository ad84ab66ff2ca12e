package keytables

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/virtual"
	"github.com/pandabeardb/panda/slab/object"
	"github.com/pandabeardb/panda/slab/slots"
)

// QueryName is the name of the cluster query that Keyspace.Answer handles.
const QueryName = "keytables"

// A page ends after the batch that exceeds pageBytes, or after pageBatches batches, so that a node answers within
// milliseconds.
const (
	pageBytes   = 256 << 10
	pageBatches = 256
	rowBytes    = 32 // besides key and value
)

// A Cluster is a node's view of its cluster.
type Cluster interface {
	Self() route.NodeID
	// Placement returns the current slot table, or nil while the node is in no cluster.
	Placement() *route.Table
	Query(ctx context.Context, node route.NodeID, name string, request []byte) ([]byte, error)
}

// A page is a node's answer to a request.
type page struct {
	Rows   []row  `json:"rows"`
	More   bool   `json:"more"`
	Cursor uint64 `json:"cursor"`
}

func (q *request) hasSlot(slot uint16) bool { return q.Slots[slot/8]>>(slot%8)&1 != 0 }

func (q *request) includes(key []byte) bool { return q.Slots == nil || q.hasSlot(slots.Of(key)) }

var (
	errRequest = errors.New("the request is malformed")
	errMoved   = errors.New("slots moved during the scan; run the statement again")
)

// Answer returns a page of this node's keys to the member that scans them.
func (k *Keyspace) Answer(text []byte) ([]byte, error) {
	var q request
	if json.Unmarshal(text, &q) != nil || len(q.Slots) != route.Slots/8 || q.Databases > object.DatabasesMax {
		return nil, errRequest
	}
	p, size := page{More: true}, 0
	for batches := 0; p.More && size < pageBytes && batches < pageBatches; batches++ {
		more, err := k.scan(&q, func(r row) {
			p.Rows = append(p.Rows, r)
			size += rowBytes + len(r.Key) + len(r.Value)
		})
		if err != nil {
			return nil, err
		}
		p.More = more
	}
	p.Cursor = q.Cursor
	table, self := k.Cluster.Placement(), k.Cluster.Self() // read after the scan, because a node drops a slot only after the table has changed
	for slot := range uint16(route.Slots) {
		if q.hasSlot(slot) && (table == nil || !table.Has(slot, self)) {
			return nil, errMoved
		}
	}
	return json.Marshal(p)
}

// newReader assigns each slot to its current owner for the whole scan.
func (k *Keyspace) newReader(q request) virtual.Reader {
	if k.MayRead != nil {
		if err := k.MayRead(q.Items); err != nil {
			return refusal{err}
		}
	}
	var table *route.Table
	if k.Cluster != nil {
		table = k.Cluster.Placement()
	}
	if table == nil {
		return &localReader{k, q}
	}
	r := &clusterReader{cluster: k.Cluster, request: q, slots: map[route.NodeID][]byte{}}
	first, end := uint16(0), uint16(route.Slots)
	if q.Single {
		first = slots.Of(q.Key)
		end = first + 1
	}
	for slot := first; slot < end; slot++ {
		owner := table.Owner(slot)
		if r.slots[owner] == nil {
			r.slots[owner] = make([]byte, route.Slots/8)
		}
		r.slots[owner][slot/8] |= 1 << (slot % 8)
	}
	r.nodes = slices.Sorted(maps.Keys(r.slots))
	return r
}

// A clusterReader reads each slot's keys from one node.
type clusterReader struct {
	cluster Cluster
	request request
	nodes   []route.NodeID // the remaining nodes; the first is being read
	slots   map[route.NodeID][]byte
}

func (r *clusterReader) Next(add func(cells ...values.Value)) (more bool, err error) {
	node := r.nodes[0]
	p, err := r.fetchPage(node)
	if err != nil {
		return false, errno.New(errno.QueryOnForeignDataSource, fmt.Sprintf("cluster node %d: %v", node, err))
	}
	for i := range p.Rows {
		p.Rows[i].addTo(add, r.request.Items)
	}
	if r.request.Cursor = p.Cursor; !p.More {
		r.nodes, r.request.Cursor = r.nodes[1:], 0
	}
	return len(r.nodes) > 0, nil
}

func (r *clusterReader) fetchPage(node route.NodeID) (p page, err error) {
	r.request.Slots = r.slots[node]
	text, err := json.Marshal(r.request)
	if err == nil {
		text, err = r.cluster.Query(context.Background(), node, QueryName, text)
	}
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	return p, err
}
