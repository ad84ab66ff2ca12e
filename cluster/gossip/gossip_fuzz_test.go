package gossip

import (
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// pretended is a fake datagram socket. The test acts as its peer.
type pretended struct {
	in      chan []byte
	taken   chan struct{} // signaled each time the node reads the next datagram
	closed  chan struct{}
	written atomic.Int64
}

func (p *pretended) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p.taken <- struct{}{}:
	case <-p.closed:
		return 0, nil, net.ErrClosed
	}
	select {
	case got := <-p.in:
		return copy(b, got), &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9}, nil
	case <-p.closed:
		return 0, nil, net.ErrClosed
	}
}

func (p *pretended) WriteTo(b []byte, _ net.Addr) (int, error) {
	p.written.Add(int64(len(b)))
	return len(b), nil
}

func (p *pretended) Close() error                     { close(p.closed); return nil }
func (p *pretended) LocalAddr() net.Addr              { return &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8} }
func (p *pretended) SetDeadline(time.Time) error      { return nil }
func (p *pretended) SetReadDeadline(time.Time) error  { return nil }
func (p *pretended) SetWriteDeadline(time.Time) error { return nil }

// FuzzDatagrams checks that datagrams from a non-member get no reply and change nothing.
func FuzzDatagrams(f *testing.F) {
	p := &pretended{in: make(chan []byte), taken: make(chan struct{}), closed: make(chan struct{})}
	g, err := Open(aloneConfig(1, p))
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() {
		p.Close()
		if err := g.Close(false); err != nil {
			f.Error(err)
		}
	})
	f.Add([]byte{})
	f.Add(append([]byte{244, 5}, "tests\x00\x01\x02\x03"...)) // memberlist's label
	f.Add(append([]byte{244, 5}, "tests\x01aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"...))
	f.Fuzz(func(t *testing.T, b []byte) {
		<-p.taken
		p.in <- b
		if n := p.written.Load(); n > 0 || len(g.Peers()) != 1 {
			t.Errorf("the node replied with %d bytes, and knows %d nodes", n, len(g.Peers()))
		}
	})
}
