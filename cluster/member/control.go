package member

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/cluster/topology"
)

const (
	requestMax     = 64 << 20 // in bytes; enough for the state of a large cluster
	joinRequestMax = 16 << 10 // size limit in bytes for an unauthenticated request
	dialMax        = time.Second
	answerMax      = 5 * time.Second
	headerTimeout  = 5 * time.Second
	idleMax        = time.Minute // idle timeout of a connection
	raftQueueMax   = 256         // messages queued for one node
	headerNode     = "Panda-Node"
)

// control serves this node's control port and sends requests to the control ports of other nodes.
type control struct {
	node    *Node
	listen  net.Listener
	packets net.PacketConn
	server  http.Server
	client  http.Client
	streams chan net.Conn // incoming gossip streams
	serving sync.WaitGroup

	answering    sync.RWMutex    // read-locked by running queries and reports, because they read memory that is released after the control port closes
	closing      context.Context // ends when close begins, and cancels the running reports
	beginClosing context.CancelFunc

	mu         sync.Mutex
	raftQueues map[route.NodeID]chan raftMessage
	stop       chan struct{}
}

// A raftMessage is a queued message to another node.
type raftMessage struct {
	message []byte
	sent    func(ok bool)
}

// controlAddress returns the address of a node's control port, which is the port after its link port.
func controlAddress(address string) string {
	host, port, _ := net.SplitHostPort(address)
	n, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(n+1))
}

func listenControl(n *Node) (*control, error) {
	c := &control{node: n, streams: make(chan net.Conn), raftQueues: map[route.NodeID]chan raftMessage{}, stop: make(chan struct{})}
	address := controlAddress(n.config.Address)
	var err error
	if c.listen, err = net.Listen("tcp", address); err != nil {
		return nil, err
	}
	if c.packets, err = net.ListenPacket("udp", address); err != nil {
		return nil, errors.Join(err, c.listen.Close())
	}
	if n.config.Secure {
		c.listen = tls.NewListener(c.listen, &tls.Config{
			MinVersion:         tls.VersionTLS13,
			GetConfigForClient: n.controlTLS,
		})
	}
	c.client.Transport = n.transport()
	c.closing, c.beginClosing = context.WithCancel(context.Background())
	mux := http.NewServeMux()
	mux.HandleFunc("POST /raft", c.authenticate(c.serveRaft))
	mux.HandleFunc("POST /gossip", c.authenticate(c.serveGossip))
	mux.HandleFunc(statePattern, c.authenticate(c.serveState))
	mux.HandleFunc("GET /change", c.authenticate(c.serveChange))
	mux.HandleFunc("POST /do", c.authenticate(c.serveRPC))
	mux.HandleFunc("GET /tell/{what}", c.authenticate(c.serveReport))
	mux.HandleFunc("POST /query/{name}", c.authenticate(c.serveQuery))
	mux.HandleFunc("POST /backup", c.authenticate(c.serveBackup))
	mux.HandleFunc("POST /service/{name}", c.authenticate(c.serveService))
	mux.HandleFunc("POST /join", c.serveJoin)
	mux.HandleFunc("POST /form", c.serveForm)
	c.server = http.Server{
		Handler: mux, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleMax, ErrorLog: log.New(io.Discard, "", 0),
		TLSNextProto: map[string]func(*http.Server, *tls.Conn, http.Handler){}, // disables HTTP/2, which cannot hijack connections
	}
	c.serving.Go(func() { _ = c.server.Serve(c.listen) }) // ends with Close
	return c, nil
}

// transport returns a transport for requests to control ports.
func (n *Node) transport() *http.Transport {
	return &http.Transport{DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return n.dial(ctx, address) }}
}

// whileOpen calls answer unless the control port is closed, and makes close wait for it.
func (c *control) whileOpen(answer func() ([]byte, error)) ([]byte, error) {
	c.answering.RLock()
	defer c.answering.RUnlock()
	select {
	case <-c.stop:
		return nil, errSilent
	default:
		return answer()
	}
}

func (c *control) close() {
	c.beginClosing()
	c.answering.Lock()
	close(c.stop)
	c.answering.Unlock()
	c.server.Close()
	c.packets.Close()
	c.client.CloseIdleConnections()
	c.serving.Wait()
}

// deriveSecret derives a purpose-specific secret, with which a node proves that it has one of the cluster's keys.
func deriveSecret(key []byte, purpose string) []byte {
	m := hmac.New(sha256.New, key)
	io.WriteString(m, purpose)
	return m.Sum(nil)
}

// authenticate refuses requests from non-members. A removed member gets errRemoved; it has no other way to learn of its
// removal.
func (c *control) authenticate(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		given, err := hex.DecodeString(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		s := c.node.State()
		known := false
		for _, key := range s.Keys {
			known = known || err == nil && hmac.Equal(given, deriveSecret(key, purposeControl))
		}
		var id route.NodeID
		var epoch uint64
		if _, err := fmt.Sscan(r.Header.Get(headerNode), &id, &epoch); err != nil {
			known = false
		}
		if c.node.config.Secure {
			missed := r.Pattern == statePattern && id != 0 // the key may have changed while the sender was away
			known = (known || missed) && id == nodeOf(r.TLS)
		}
		switch {
		case !known:
			http.Error(w, "not a node of this cluster", http.StatusForbidden)
		case s.Member(id) == nil && epoch > s.Epoch:
			http.Error(w, "this node does not know yet that the sender has joined", http.StatusServiceUnavailable)
		case s.Member(id) == nil:
			http.Error(w, errRemoved.Error(), http.StatusGone)
		case parseStarts(r.Header.Get(headerStarts)).lacks(s.Member(id)):
			http.Error(w, errOutdated.Error(), http.StatusPreconditionFailed)
		default:
			w.Header().Set(headerNode, fmt.Sprint(c.node.Self()))
			r.Body = http.MaxBytesReader(w, r.Body, requestMax)
			next(w, r)
		}
	}
}

// errRemoved means that the node was removed from the cluster.
var errRemoved = errors.New("this node is no longer a member")

const (
	purposeControl = "panda control"
	statePattern   = "GET /state"
)

// sign adds this node's credentials to a request.
func (c *control) sign(h http.Header) {
	s := c.node.State()
	if len(s.Keys) > 0 {
		h.Set("Authorization", "Bearer "+hex.EncodeToString(deriveSecret(s.Keys[0], purposeControl)))
		h.Set(headerNode, fmt.Sprint(c.node.Self(), " ", s.Epoch))
	}
	if self := c.node.self.Load(); self != nil {
		h.Set(headerStarts, self.starts.String())
	}
}

// call sends a request to a member's control port and returns the body of its reply.
func (c *control) call(ctx context.Context, method, address, path string, body []byte) (reply []byte, err error) {
	return c.callWithTimeout(ctx, answerMax, method, address, path, body)
}

// callWithTimeout is like control.call, with the given timeout.
func (c *control) callWithTimeout(ctx context.Context, most time.Duration, method, address, path string, body []byte) (reply []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	if reply, err = readReply(c.request(ctx, method, address, path, body)); errors.Is(err, errOutdated) {
		c.node.stopOutdated()
	}
	return reply, err
}

// request sends a signed request to the control port of the node with a link address.
func (c *control) request(ctx context.Context, method, address, path string, body []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+controlAddress(address)+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	c.sign(r.Header)
	return c.client.Do(r)
}

// readReply reads a reply. An error status becomes an error with the body as its message.
func readReply(r *http.Response, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	var b []byte
	if n := r.ContentLength; n > 0 && n <= requestMax {
		b = make([]byte, n)
		_, err = io.ReadFull(r.Body, b)
	} else {
		b, err = io.ReadAll(io.LimitReader(r.Body, requestMax))
	}
	switch {
	case err != nil:
		return nil, err
	case r.StatusCode == http.StatusMisdirectedRequest:
		return nil, topology.ErrNotVoter
	case r.StatusCode == http.StatusGone:
		return nil, errRemoved
	case r.StatusCode == http.StatusPreconditionFailed && strings.TrimSpace(string(b)) == errOutdated.Error():
		return nil, errOutdated
	case r.StatusCode >= http.StatusBadRequest:
		return nil, errors.New(strings.TrimSpace(string(b)))
	}
	return b, nil
}

// send implements topology.Config.Send.
func (c *control) send(to route.NodeID, message []byte, sent func(ok bool)) {
	c.mu.Lock()
	queue := c.raftQueues[to]
	if queue == nil {
		queue = make(chan raftMessage, raftQueueMax)
		c.raftQueues[to] = queue
		c.serving.Go(func() { c.sendBatches(to, queue) })
	}
	c.mu.Unlock()
	select {
	case queue <- raftMessage{message, sent}:
	default:
		sent(false)
	}
}

// sendBatches sends the Raft messages queued for a node, in batches.
func (c *control) sendBatches(to route.NodeID, queue chan raftMessage) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-c.stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	for {
		var load []raftMessage
		select {
		case p := <-queue:
			load = append(load, p)
		case <-c.stop:
			return
		}
		for len(queue) > 0 {
			load = append(load, <-queue)
		}
		var body []byte
		for _, p := range load {
			body = append(binary.LittleEndian.AppendUint32(body, uint32(len(p.message))), p.message...)
		}
		err := errors.New("no member")
		if m := c.node.State().Member(to); m != nil {
			_, err = c.call(ctx, http.MethodPost, c.node.currentAddress(m), "/raft", body)
		}
		for _, p := range load {
			p.sent(err == nil)
		}
	}
}

// serveRaft passes received messages to the Raft log.
func (c *control) serveRaft(w http.ResponseWriter, r *http.Request) {
	b, err := io.ReadAll(r.Body)
	l := c.node.log.Load()
	for err == nil && len(b) > 0 && l != nil {
		n := 0
		if len(b) >= 4 {
			n = int(binary.LittleEndian.Uint32(b))
		}
		if len(b) < 4 || n > len(b)-4 {
			err = errors.New("truncated message")
			break
		}
		err = l.Step(b[4 : 4+n])
		b = b[4+n:]
	}
	if err != nil || l == nil {
		http.Error(w, fmt.Sprint("the Raft log rejected the message: ", err), http.StatusBadRequest)
	}
}

// serveGossip hands the connection to memberlist as a stream.
func (c *control) serveGossip(w http.ResponseWriter, _ *http.Request) {
	conn := hijack(w)
	if conn == nil {
		return
	}
	select {
	case c.streams <- conn:
	case <-c.stop:
		conn.Close()
	}
}

// dialGossip opens a gossip stream.
func (c *control) dialGossip(ctx context.Context, address string) (net.Conn, error) {
	return c.dialStream(ctx, address, "/gossip")
}

// serveState returns the cluster's state if it is newer than the caller's. The caller may ask to wait until a newer
// state exists.
func (c *control) serveState(w http.ResponseWriter, r *http.Request) {
	epoch, err := strconv.ParseUint(r.URL.Query().Get("epoch"), 10, 64)
	if err == nil && r.URL.Query().Has("wait") {
		c.node.awaitEpoch(r.Context(), epoch)
	}
	s := c.node.State()
	if err != nil || epoch >= s.Epoch {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	writeResult(w, s.MarshalBinary)
}

// serveChange waits for the state that follows the caller's state, and returns the difference.
func (c *control) serveChange(w http.ResponseWriter, r *http.Request) {
	epoch, err := strconv.ParseUint(r.URL.Query().Get("epoch"), 10, 64)
	if err == nil {
		c.node.awaitEpoch(r.Context(), epoch)
	}
	c.node.stateMu.Lock()
	before, s := c.node.previous, c.node.State()
	c.node.stateMu.Unlock()
	switch {
	case err == nil && epoch >= s.Epoch:
		w.WriteHeader(http.StatusNoContent)
	case err != nil || before == nil || before.Epoch != epoch || s.Epoch != epoch+1:
		http.Error(w, "the caller's state is not exactly one epoch behind", http.StatusConflict)
	default:
		writeResult(w, func() ([]byte, error) { return before.EncodeDelta(s) })
	}
}

func writeResult(w http.ResponseWriter, f func() ([]byte, error)) {
	b, err := f()
	switch {
	case errors.Is(err, topology.ErrNotVoter):
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusConflict)
	default:
		w.Header().Set("Content-Length", strconv.Itoa(len(b)))
		_, _ = w.Write(b) // on failure the other node asks again
	}
}

// A voterRPC is an operation that a voter executes for another node.
type voterRPC struct {
	Name string          `json:"name"`
	Args json.RawMessage `json:"args"`
}

func (c *control) serveRPC(w http.ResponseWriter, r *http.Request) {
	var o voterRPC
	if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	writeResult(w, func() ([]byte, error) { return c.node.execute(r.Context(), o) })
}

// serveJoin admits a node that has a join token.
func (c *control) serveJoin(w http.ResponseWriter, r *http.Request) {
	var a joinRequest
	if err := http.NewResponseController(w).SetReadDeadline(time.Now().Add(headerTimeout)); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, joinRequestMax)).Decode(&a); err != nil {
		http.Error(w, "malformed join request", http.StatusBadRequest)
		return
	}
	if c.node.Self() == 0 {
		http.Error(w, "the node at that address is not in a cluster", http.StatusConflict)
		return
	}
	writeResult(w, func() ([]byte, error) {
		var admitted joinResponse
		if err := c.node.runCommand(r.Context(), "admit", a, &admitted); err != nil {
			return nil, err
		}
		return json.Marshal(admitted)
	})
}
