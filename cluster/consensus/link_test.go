package consensus

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/internal/testenv"
)

// The sender writes directly until the socket is full. The link's goroutine then continues in the middle of a frame.
func TestLinkKeepsOrderWhenTheSocketFills(t *testing.T) {
	testenv.LongOnly(t) // a machine that stalls for receiptTimeout would break the connection
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	h := NewHost(HostConfig{Self: 1, Dial: func(context.Context, route.NodeID, string) (net.Conn, error) {
		return net.Dial("tcp", listener.Addr().String())
	}})
	defer h.Close()
	const count = 2000
	entries := splitProposal(make([]byte, 10_001), defaultPieceSize)
	send := func(index uint64) {
		h.send(2, &message{raft: &pb.Message{Type: pb.MsgApp.Enum(), Term: new(uint64(1)), Index: &index, Entries: entries}})
		h.flush()
	}
	send(0)
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	in := bufio.NewReader(conn)
	for index := range uint64(count) {
		var size uint32
		binary.Read(in, binary.LittleEndian, &size)
		frame := make([]byte, min(size, frameSizeMax))
		io.ReadFull(in, frame)
		if m, err := parseMessage(frame); err != nil || m.raft.GetIndex() != index {
			t.Fatalf("message %d: got %d, %v", index, m.raft.GetIndex(), err)
		}
		conn.Write([]byte{0})
		for next := uint64(1); index == 0 && next < count; next++ {
			send(next)
		}
	}
}
