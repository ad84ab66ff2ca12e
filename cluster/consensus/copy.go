package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
)

// A copy starts with a request of three little-endian u64 values (group, lineage, floor) and a one-byte reply. After
// that, the two state machines use the stream.
const (
	copyRequestSize = 3 * 8
	copyAccepted    = 1

	// supplyTimeout is how long a source that is slightly behind may take to reach the requested index.
	supplyTimeout = time.Second

	// copyIdleTimeout aborts a copy when the peer is silent. It allows for a long flush or sync.
	copyIdleTimeout = 2 * time.Minute
)

var errCopyRefused = errors.New("the replica on that node has no recent copy of the data")

// A copyStream fails when one read or write makes no progress for copyIdleTimeout.
type copyStream struct{ conn net.Conn }

func (s copyStream) Read(p []byte) (int, error) {
	if err := s.conn.SetReadDeadline(time.Now().Add(copyIdleTimeout)); err != nil && !errors.Is(err, io.ErrClosedPipe) {
		return 0, err
	}
	return s.conn.Read(p)
}

func (s copyStream) Write(p []byte) (int, error) {
	if err := s.conn.SetWriteDeadline(time.Now().Add(copyIdleTimeout)); err != nil {
		return 0, err
	}
	return s.conn.Write(p)
}

// fetchCopy replaces the state machine's data with that of another node.
func (g *Group) fetchCopy(source route.NodeID, r copyRequest) error {
	dialing, cancel := context.WithTimeout(g.ctx, dialTimeout)
	defer cancel()
	conn, err := g.host.config.Dial(dialing, source, ServiceCopy)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(g.ctx, func() { conn.Close() })()
	var request []byte
	for _, n := range [...]uint64{uint64(r.group), r.lineage, r.floor} {
		request = binary.LittleEndian.AppendUint64(request, n)
	}
	var answer [1]byte
	if err = conn.SetDeadline(time.Now().Add(supplyTimeout + receiptTimeout)); err == nil {
		_, err = conn.Write(request)
	}
	if err == nil {
		_, err = io.ReadFull(conn, answer[:])
	}
	if err != nil {
		return err
	}
	if answer[0] != copyAccepted {
		return errCopyRefused
	}
	g.core.logger.Info("fetching a copy of the data", "from", source)
	return g.machine.InstallCopy(g.ctx, source, copyStream{conn})
}

func (h *Host) serveCopy(from route.NodeID, conn net.Conn) {
	stream := copyStream{conn}
	var request [copyRequestSize]byte
	if _, err := io.ReadFull(stream, request[:]); err != nil {
		return
	}
	le := binary.LittleEndian
	r := copyRequest{GroupID(le.Uint64(request[:])), le.Uint64(request[8:]), le.Uint64(request[16:])}
	g := h.group(r.group)
	if g == nil || !g.beginCopy(r) {
		_, _ = stream.Write([]byte{0}) // on failure, the other node tries its next source anyway
		return
	}
	defer g.running.Done()
	defer context.AfterFunc(g.ctx, func() { conn.Close() })()
	_, err := stream.Write([]byte{copyAccepted})
	if err == nil {
		err = g.machine.WriteCopy(g.ctx, stream)
	}
	if err != nil && g.ctx.Err() == nil {
		g.core.logger.Warn("cannot send a copy of the data", "to", from, "err", err)
	}
}

// beginCopy reports whether the replica can supply a copy. If so, the caller must call running.Done when the copy ends,
// because Close waits for that call.
func (g *Group) beginCopy(r copyRequest) bool {
	for deadline := g.host.now() + supplyTimeout; ; time.Sleep(tickInterval / 2) {
		g.mu.Lock()
		possible := g.ctx.Err() == nil && g.core.hasData()
		ready := possible && g.core.canSupply(r)
		if ready {
			g.running.Add(1)
		}
		g.mu.Unlock()
		if ready || !possible || g.host.now() > deadline {
			return ready
		}
	}
}
