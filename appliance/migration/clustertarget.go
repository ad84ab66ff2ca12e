package migration

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/slab/slots"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

// clusterTarget is a Redis Cluster that receives the data. Requests are sent in batches, each request to the owner of
// its key. A batch completes, including its redirections, before the next one begins. This preserves the order of each
// key's changes.
//
// A transaction of the source is applied as single commands, and MSET, DEL and UNLINK are split by key.
type clusterTarget struct {
	refusalCount

	endpoint Endpoint
	nodes    map[string]*link // by address
	owners   [slotCount]string
	batch    []clusterRequest
	bytes    int
	parser   resp.Request
}

type clusterRequest struct {
	pending
	text    []byte
	slot    int    // noSlot: it has no key
	address string // "": the slot's owner
	asking  bool   // it follows an ASK redirection
}

const (
	slotCount = 16384
	noSlot    = -1

	batchRequests = 1024
	batchBytes    = 4 << 20
	redirectWait  = 20 * time.Millisecond // before the second and later attempts
)

var commandTable = command.NewTable()

// openClusterTarget takes over l, the connection to the node that the user named.
func openClusterTarget(e *Endpoint, l *link, overwrite bool) (sink, error) {
	t := &clusterTarget{endpoint: *e, nodes: map[string]*link{}, parser: resp.Request{MaxBulk: 1 << 40}}
	err := t.readSlots(l)
	l.Close()
	for _, address := range t.masters() {
		if err == nil {
			if l, err = t.node(address); err == nil {
				err = checkEmpty(l, overwrite)
			}
		}
	}
	if err != nil {
		t.close()
		return nil, fmt.Errorf("%w: %w", ErrTarget, err)
	}
	return t, nil
}

func (t *clusterTarget) readSlots(l *link) error {
	if err := l.SetDeadline(time.Now().Add(replyTimeout)); err != nil {
		return err
	}
	if _, err := l.Write(resp.AppendRequest(nil, "CLUSTER", "SLOTS")); err != nil {
		return err
	}
	ranges, err := l.value()
	if err != nil {
		return err
	}
	for _, r := range ranges.Values {
		if len(r.Values) < 3 || len(r.Values[2].Values) < 2 {
			continue
		}
		first, _ := resp.ParseInt(r.Values[0].Text)
		last, _ := resp.ParseInt(r.Values[1].Text)
		address := t.address(string(r.Values[2].Values[0].Text), string(r.Values[2].Values[1].Text))
		for slot := max(first, 0); slot <= min(last, slotCount-1); slot++ {
			t.owners[slot] = address
		}
	}
	for slot, address := range t.owners {
		if address == "" {
			return fmt.Errorf("CLUSTER SLOTS names no node for slot %d %s", slot, ranges.Text)
		}
	}
	return nil
}

// address builds a node's address from the host and port that another node reported. An empty host means the host that
// the user named.
func (t *clusterTarget) address(host, port string) string {
	named, _, _ := net.SplitHostPort(t.endpoint.Address)
	return net.JoinHostPort(cmp.Or(strings.Trim(host, "[]"), named, "localhost"), port)
}

// masters returns the addresses of all nodes that own slots.
func (t *clusterTarget) masters() (list []string) {
	seen := map[string]bool{"": true}
	for _, address := range t.owners {
		if !seen[address] {
			seen[address], list = true, append(list, address)
		}
	}
	return list
}

func (t *clusterTarget) servers() (list []Endpoint) {
	for _, address := range t.masters() {
		list = append(list, t.endpointAt(address))
	}
	return list
}

func (t *clusterTarget) endpointAt(address string) Endpoint {
	e := t.endpoint
	e.Network, e.Address = "tcp", address
	return e
}

func (t *clusterTarget) node(address string) (l *link, err error) {
	if l = t.nodes[address]; l == nil {
		e := t.endpointAt(address)
		if l, err = e.dial(); err == nil {
			t.nodes[address] = l
		}
	}
	return l, err
}

func (t *clusterTarget) send(about string, request []byte) error { return t.ask(about, request, nil) }

func (t *clusterTarget) ask(about string, request []byte, answer func(resp.Value)) error {
	defer t.parser.Done()
	for whole := false; !whole; {
		n, ok, err := t.parser.Parse(request)
		if err != nil || n == 0 && !ok {
			return fmt.Errorf("%w: %s cannot be routed: %v", ErrTarget, about, err)
		}
		request, whole = request[n:], ok
	}
	t.route(pending{about, answer}, t.parser.Args)
	if len(t.batch) >= batchRequests || t.bytes >= batchBytes {
		return t.settle()
	}
	return nil
}

// route converts a command of the source into requests, and adds them to the batch.
func (t *clusterTarget) route(p pending, args [][]byte) {
	row := commandTable.Find(args)
	var keys []command.KeyRef
	if row != nil {
		keys, _ = row.AppendKeys(nil, args)
	}
	switch name := strings.ToLower(string(args[0])); {
	case name == "multi" || name == "exec" || name == "discard" || name == "select": // the database was checked to be 0
	case name == "mset" || name == "msetnx": // the source replicates an MSETNX only if it succeeded
		for i := 1; i+1 < len(args); i += 2 {
			t.add(p, int(slots.Of(args[i])), "", []byte("SET"), args[i], args[i+1])
		}
	case name == "del" || name == "unlink":
		for _, key := range args[1:] {
			t.add(p, int(slots.Of(key)), "", args[0], key)
		}
	case len(keys) > 0:
		t.add(p, int(slots.Of(args[keys[0].Arg])), "", args...)
	case name == "publish": // the cluster forwards the message to all nodes
		t.add(p, noSlot, t.owners[0], args...)
	default:
		for _, address := range t.masters() {
			t.add(p, noSlot, address, args...)
		}
	}
}

func (t *clusterTarget) add(p pending, slot int, address string, args ...[]byte) {
	var w resp.Writer
	w.Array(len(args))
	for _, a := range args {
		w.Bulk(a)
	}
	t.batch, t.bytes = append(t.batch, clusterRequest{pending: p, text: w.Buf, slot: slot, address: address}), t.bytes+len(w.Buf)
}

func (t *clusterTarget) flush() error { return t.settle() }

func (t *clusterTarget) settle() (err error) {
	batch := t.batch
	t.batch, t.bytes = nil, 0
	deadline := time.Now().Add(replyTimeout)
	for attempt := 0; len(batch) > 0; attempt++ {
		if attempt > 1 {
			time.Sleep(redirectWait)
		}
		if batch, err = t.exchange(batch, time.Now().Before(deadline)); err != nil {
			return fmt.Errorf("%w: %w", ErrTarget, err)
		}
	}
	return nil
}

// exchange sends a batch and reads its replies. If mayRetry is set, it returns the requests that must be retried.
func (t *clusterTarget) exchange(batch []clusterRequest, mayRetry bool) (again []clusterRequest, err error) {
	texts := map[string][]byte{}
	for i := range batch {
		r := &batch[i]
		if r.address == "" {
			r.address = t.owners[r.slot]
		}
		if r.asking {
			texts[r.address] = resp.AppendRequest(texts[r.address], "ASKING")
		}
		texts[r.address] = append(texts[r.address], r.text...)
	}
	for address, text := range texts {
		l, err := t.node(address)
		if err == nil {
			err = l.SetDeadline(time.Now().Add(replyTimeout))
		}
		if err == nil {
			_, err = l.Write(text)
		}
		if err != nil {
			return nil, err
		}
	}
	postponed := map[int]bool{} // slots that are unavailable and have a request waiting
	for _, r := range batch {
		reply, err := t.nodes[r.address].value()
		if err == nil && r.asking {
			reply, err = t.nodes[r.address].value()
		}
		switch {
		case err != nil:
			return nil, err
		case mayRetry && t.redirect(&r, reply):
			again = append(again, r)
			postponed[r.slot] = postponed[r.slot] || !r.asking
		case postponed[r.slot]:
			t.look(r.about, resp.Value{Kind: '-', Text: []byte("the change was applied before an earlier one, because its slot was moving")})
		default:
			t.receive(r.pending, reply)
		}
	}
	return again, nil
}

// redirect reports whether a reply calls for a retry, and records the node to retry on.
func (t *clusterTarget) redirect(r *clusterRequest, reply resp.Value) bool {
	if reply.Kind != '-' || r.slot == noSlot {
		return false
	}
	code, rest, _ := strings.Cut(string(reply.Text), " ")
	switch r.address, r.asking = "", false; code {
	case "TRYAGAIN", "CLUSTERDOWN":
		return true
	case "MOVED", "ASK":
		_, where, _ := strings.Cut(rest, " ")
		colon := strings.LastIndexByte(where, ':')
		if _, err := strconv.Atoi(where[colon+1:]); err != nil || colon < 0 {
			return false
		}
		r.address, r.asking = t.address(where[:colon], where[colon+1:]), code == "ASK"
		if code == "MOVED" {
			t.owners[r.slot] = r.address
		}
		return true
	}
	return false
}

func (t *clusterTarget) finish() error {
	defer t.close()
	return t.settle()
}

func (t *clusterTarget) close() {
	for _, l := range t.nodes {
		l.Close()
	}
}
