package sqlshard

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"github.com/pandabeardb/panda/cluster/consensus"
	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
)

// ServiceAhead names the streams on which a leader asks its followers to prepare a DDL statement before the statement
// is logged. A stream lasts as long as the statement. It carries the group's ID, followed by length-prefixed requests.
// Each reply is one byte, which is 1 if readers on the follower block the table's metadata lock.
const ServiceAhead = "mysql-ahead"

const (
	// aheadCheckInterval is how often a DDL statement checks the lag of a follower while it waits for that follower.
	aheadCheckInterval = 50 * time.Millisecond
	// aheadRequestBytesMax limits the size of a request. It is far larger than any table definition.
	aheadRequestBytesMax = 16 << 20
)

// followers implements sql.Followers.
type followers struct {
	shard  *Shard
	ctx    context.Context
	cancel context.CancelFunc
	peers  map[route.NodeID]*aheadPeer
}

type aheadPeer struct {
	idle chan struct{} // closed when the last request has been answered or has failed

	// The goroutine of the current request owns these fields until `idle` is closed.
	conn    net.Conn // nil if there is no stream
	blocked bool     // the follower's answer
}

func (c sqlConsensus) Followers() sql.Followers {
	f := &followers{shard: c.Shard, peers: map[route.NodeID]*aheadPeer{}}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	return f
}

func (f *followers) Close() { f.cancel() }

func (p *aheadPeer) isBusy() bool {
	select {
	case <-p.idle:
		return false
	default:
		return p.idle != nil
	}
}

func (f *followers) Send(request []byte) {
	if f.shard.options.Dial == nil {
		return
	}
	frame := append(binary.LittleEndian.AppendUint32(nil, uint32(len(request))), request...)
	for _, node := range f.shard.otherNodes() {
		if f.peers[node] == nil {
			f.peers[node] = &aheadPeer{}
		}
		p, idle := f.peers[node], make(chan struct{})
		if p.isBusy() {
			continue
		}
		p.idle = idle
		go func() {
			defer close(idle)
			if p.conn == nil || p.call(frame) != nil { // the follower may have restarted
				f.open(p, node, frame)
			}
		}()
	}
}

// open sends a request on a new stream. Release 1.0.0-rc1 does not have the service.
func (f *followers) open(p *aheadPeer, node route.NodeID, frame []byte) {
	conn, err := f.shard.options.Dial(f.ctx, node, ServiceAhead)
	if err == nil {
		context.AfterFunc(f.ctx, func() { conn.Close() })
		p.conn = conn
		err = p.call(append(binary.LittleEndian.AppendUint64(nil, uint64(f.shard.options.Group)), frame...))
	}
	if err != nil {
		p.conn = nil
	}
}

func (p *aheadPeer) call(frame []byte) error {
	p.blocked = false
	if _, err := p.conn.Write(frame); err != nil {
		return err
	}
	return binary.Read(p.conn, binary.LittleEndian, &p.blocked)
}

func (f *followers) Await(atMost, lagMax time.Duration, stop <-chan struct{}) (blocked bool) {
	for deadline := time.Now().Add(atMost); time.Now().Before(deadline); {
		members := f.shard.group.Status().Members
		i := slices.IndexFunc(members, func(m consensus.Member) bool {
			return f.peers[m.Node] != nil && f.peers[m.Node].isBusy() && m.Active && m.Usable && m.Lag < lagMax
		})
		if i < 0 {
			break
		}
		select {
		case <-f.peers[members[i].Node].idle:
		case <-time.After(aheadCheckInterval):
		case <-stop:
			return false
		}
	}
	for _, p := range f.peers {
		blocked = blocked || !p.isBusy() && p.blocked
	}
	return blocked
}

// ServeAhead answers a stream of ServiceAhead, and closes it. The callback `find` returns the node's replica of a
// group, or nil.
func ServeAhead(conn net.Conn, find func(consensus.GroupID) *Shard) {
	defer conn.Close()
	var group uint64
	if binary.Read(conn, binary.LittleEndian, &group) != nil {
		return
	}
	s := find(consensus.GroupID(group))
	if s == nil {
		return
	}
	in := s.acquire()
	if in == nil {
		return
	}
	defer in.users.Done()
	ctx, cancel := context.WithCancel(in.closing)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	requests := make(chan []byte)
	go func() {
		defer cancel()
		for request, err := readRequest(conn); err == nil; request, err = readRequest(conn) {
			select {
			case requests <- request:
			case <-ctx.Done():
			}
		}
	}()
	in.replica.ServeLeader(ctx, requests, func(blocked bool) { binary.Write(conn, binary.LittleEndian, blocked) }) // the reading side will notice a failure
}

func readRequest(r io.Reader) ([]byte, error) {
	var size uint32
	if err := binary.Read(r, binary.LittleEndian, &size); err != nil {
		return nil, err
	}
	if size > aheadRequestBytesMax {
		return nil, errors.New("the request is too long")
	}
	request := make([]byte, size)
	_, err := io.ReadFull(r, request)
	return request, err
}
