package gossip

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// These are the shortest timings that caused no false failure detection in tests that killed, stopped and partitioned
// nodes.
const (
	probeEvery    = 500 * time.Millisecond
	probeTimeout  = 300 * time.Millisecond
	suspicion     = 5 // counted in probes
	gossipEvery   = 200 * time.Millisecond
	exchangeEvery = 10 * time.Second
	streamTimeout = 3 * time.Second
	reclaimAfter  = time.Millisecond // after this time, a dead node may return with another address, as a container does; 0 means never

	rejoinMin    = 200 * time.Millisecond
	rejoinMax    = 5 * time.Second
	rejoinFanout = 3 // nodes contacted at once

	datagramMax = 1200
	leaveMax    = time.Second
)

// State is the metadata that a node gossips about itself.
type State struct {
	Generation int64  `json:"g"` // the process's start time
	Status     string `json:"s"`
	Epoch      uint64 `json:"e"` // epoch of the newest topology that the node knows
	Release    string `json:"v"`
	Keyspace   int    `json:"k,omitempty"` // highest format level of keyspace records that the node can apply
	Entries    int    `json:"m,omitempty"` // highest format level of MySQL shard entries that the node can apply
	Items      int64  `json:"i"`
	Bytes      int64  `json:"b"`
	Limit      int64  `json:"c,omitempty"` // bytes of memory for items; 0: the node's release reports neither Limit nor Evicted
	Evicted    bool   `json:"x,omitempty"` // the node has evicted keys on its own, as a replica of a single owner
	LoadPerS   int64  `json:"l"`           // requests per second
	Leads      bool   `json:"n,omitempty"` // the node is the Raft leader
	Format     int    `json:"f,omitempty"` // the newest topology format that the node understands
	Shards     string `json:"q,omitempty"` // the MySQL shards that the node leads, as a bit set in base64
	Address    string `json:"a"`
	Host       string `json:"h,omitempty"`
	Rack       string `json:"r,omitempty"`
	DataCenter string `json:"d,omitempty"`
}

// encode serializes the state in at most 512 bytes. It omits the location if necessary, because the topology has it
// too.
func (s State) encode() []byte {
	b, err := json.Marshal(s)
	if err != nil {
		panic("BUG: gossip: " + err.Error())
	}
	if len(b) > memberlist.MetaMaxSize {
		s.Host, s.Rack, s.DataCenter = "", "", ""
		return s.encode()
	}
	return b
}

// Peer is this node's view of a node.
type Peer struct {
	ID    int
	Alive bool
	Since time.Time // when it last became alive or dead
	IP    string    // the address that the process which sent State advertised
	State State
}

// Config configures a Gossip.
type Config struct {
	ID      int
	Cluster string // a label that keeps clusters apart even if they share a key
	Keys    [][]byte
	State   State
	Address string // host:port at which other nodes reach this node, for both datagrams and streams

	Packets  net.PacketConn  // borrowed until Close
	Streams  <-chan net.Conn // streams that other nodes opened with Dial
	Dial     func(ctx context.Context, address string) (net.Conn, error)
	Known    func() map[int]string // addresses of all nodes
	OnChange func(Peer)            // a peer joined, left or changed its State; must not block
	Log      *slog.Logger
}

// Gossip is this node's membership in the gossip protocol.
type Gossip struct {
	config  Config
	list    *memberlist.Memberlist
	ring    *memberlist.Keyring
	state   atomic.Pointer[State]
	stop    context.CancelFunc
	joining sync.WaitGroup

	mu    sync.Mutex
	peers map[int]Peer
}

// Open begins to gossip.
func Open(c Config) (*Gossip, error) {
	g := &Gossip{config: c, peers: map[int]Peer{}}
	g.state.Store(&c.State)
	var err error
	if g.ring, err = memberlist.NewKeyring(c.Keys, c.Keys[0]); err != nil {
		return nil, err
	}
	host, port, err := net.SplitHostPort(c.Address)
	if err != nil {
		return nil, err
	}
	m := memberlist.DefaultLANConfig()
	m.Name, m.Label = strconv.Itoa(c.ID), c.Cluster
	m.ProbeInterval, m.ProbeTimeout, m.SuspicionMult = probeEvery, probeTimeout, suspicion
	m.GossipInterval, m.PushPullInterval, m.TCPTimeout = gossipEvery, exchangeEvery, streamTimeout
	m.DeadNodeReclaimTime, m.UDPBufferSize, m.EnableCompression = reclaimAfter, datagramMax, false
	m.Keyring, m.Delegate, m.Events = g.ring, delegate{g}, delegate{g}
	m.LogOutput = &logWriter{log: c.Log}
	m.AdvertiseAddr = host
	if m.AdvertisePort, err = strconv.Atoi(port); err != nil {
		return nil, err
	}
	t := newTransport(&c)
	m.Transport = t
	if g.list, err = memberlist.Create(m); err != nil {
		return nil, err
	}
	t.start() // not earlier; see invariant 3
	ctx, stop := context.WithCancel(context.Background())
	g.stop = stop
	g.joining.Go(func() { g.join(ctx) })
	return g, nil
}

// join contacts the known nodes that this node does not see as alive. It ignores memberlist's result, which counts this
// node itself as reached.
func (g *Gossip) join(ctx context.Context) {
	for wait := rejoinMin; ; wait = min(2*wait, rejoinMax) {
		missing := g.missing()
		if len(missing) > 0 {
			_, _ = g.list.Join(missing[:min(rejoinFanout, len(missing))])
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

func (g *Gossip) missing() (list []string) {
	known := g.config.Known()
	g.mu.Lock()
	for id, address := range known {
		if id != g.config.ID && !g.peers[id].Alive {
			list = append(list, address)
		}
	}
	g.mu.Unlock()
	rand.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// Set gossips this node's State. One goroutine calls it periodically. memberlist drops an update that races with a
// refutation, so Set compares with the state that memberlist has, and the next call repeats such an update.
func (g *Gossip) Set(s State) {
	g.state.Store(&s)
	if !bytes.Equal(g.list.LocalNode().Meta, s.encode()) {
		if err := g.list.UpdateNode(leaveMax); err != nil {
			g.config.Log.Debug("gossip: a state update is delayed", "error", err)
		}
	}
}

// SetKeys changes the cluster's keys. Every node must know a new key before it becomes the first key, which is used for
// encryption.
func (g *Gossip) SetKeys(keys [][]byte) error {
	for _, k := range keys {
		if err := g.ring.AddKey(k); err != nil {
			return err
		}
	}
	if err := g.ring.UseKey(keys[0]); err != nil {
		return err
	}
	for _, old := range slices.Clone(g.ring.GetKeys()) { // RemoveKey shifts the ring's own slice
		if !slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, old) }) {
			if err := g.ring.RemoveKey(old); err != nil {
				return err
			}
		}
	}
	return nil
}

// Peers returns all nodes ever seen, including this one.
func (g *Gossip) Peers() map[int]Peer {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.peers)
}

// Close stops gossiping. If `leave` is set, it first announces the departure, so that the other nodes need not detect
// it.
func (g *Gossip) Close(leave bool) error {
	g.stop()
	if leave {
		if err := g.list.Leave(leaveMax); err != nil {
			g.config.Log.Debug("gossip: could not notify the other nodes", "error", err)
		}
	}
	err := g.list.Shutdown()
	g.joining.Wait()
	return err
}

// updatePeer records a membership event.
func (g *Gossip) updatePeer(n *memberlist.Node, alive bool) {
	id, err := strconv.Atoi(n.Name)
	if err != nil {
		return
	}
	p := Peer{ID: id, Alive: alive, Since: time.Now(), IP: n.Addr.String()}
	if err := json.Unmarshal(n.Meta, &p.State); err != nil {
		g.config.Log.Warn("gossip: cannot parse a node's state", "node", id, "error", err)
	}
	g.mu.Lock()
	if old, ok := g.peers[id]; ok && old.Alive == alive {
		p.Since = old.Since
	}
	g.peers[id] = p
	g.mu.Unlock()
	g.config.OnChange(p)
}

// delegate receives memberlist's callbacks.
type delegate struct{ g *Gossip }

func (d delegate) NodeMeta(int) []byte             { return d.g.state.Load().encode() }
func (d delegate) NotifyMsg([]byte)                {}
func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (d delegate) LocalState(bool) []byte          { return nil }
func (d delegate) MergeRemoteState([]byte, bool)   {}
func (d delegate) NotifyJoin(n *memberlist.Node)   { d.g.updatePeer(n, true) }
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.g.updatePeer(n, true) }
func (d delegate) NotifyLeave(n *memberlist.Node)  { d.g.updatePeer(n, false) }

// A logWriter turns memberlist's lines into log records. It logs at most linesMax lines in each linesEvery interval,
// because every stray datagram produces a line.
type logWriter struct {
	log   *slog.Logger
	mu    sync.Mutex
	since time.Time
	count int
}

const (
	linesMax   = 20
	linesEvery = time.Minute
)

func (l *logWriter) Write(p []byte) (int, error) {
	_, rest, _ := bytes.Cut(bytes.TrimSpace(p), []byte("["))
	level, text, _ := bytes.Cut(rest, []byte("] "))
	as, known := map[string]slog.Level{"WARN": slog.LevelInfo, "ERR": slog.LevelWarn}[string(level)]
	if !known {
		as = slog.LevelDebug
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := time.Now(); now.Sub(l.since) > linesEvery {
		l.since, l.count = now, 0
	}
	if l.count++; l.count <= linesMax {
		l.log.Log(context.Background(), as, fmt.Sprintf("gossip: %s", bytes.TrimPrefix(text, []byte("memberlist: "))))
	}
	return len(p), nil
}
