package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// transport carries memberlist's messages. Datagrams use a socket, and streams use the connections that Config.Dial
// opens.
type transport struct {
	config  *Config
	packets chan *memberlist.Packet
	streams chan net.Conn
	stop    chan struct{}
	reading sync.WaitGroup
}

const readMax = 64 << 10 // the longest datagram

func newTransport(c *Config) *transport {
	return &transport{config: c, packets: make(chan *memberlist.Packet), streams: make(chan net.Conn), stop: make(chan struct{})}
}

// start begins to deliver incoming datagrams and streams.
func (t *transport) start() {
	t.reading.Go(t.read)
	go t.accept()
}

func (t *transport) read() {
	buf := make([]byte, readMax)
	for {
		n, from, err := t.config.Packets.ReadFrom(buf)
		now := time.Now()
		if err != nil {
			select {
			case <-t.stop:
				return
			case <-time.After(probeEvery): // a transient error, such as a lack of memory
				continue
			}
		}
		if n == 0 {
			continue
		}
		select {
		case t.packets <- &memberlist.Packet{Buf: append([]byte(nil), buf[:n]...), From: from, Timestamp: now}:
		case <-t.stop:
			return
		}
	}
}

func (t *transport) accept() {
	for {
		select {
		case c, ok := <-t.config.Streams:
			if !ok {
				return
			}
			select {
			case t.streams <- c:
			case <-t.stop:
				c.Close()
				return
			}
		case <-t.stop:
			return
		}
	}
}

// FinalAdvertiseAddr implements memberlist.Transport.
func (t *transport) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	addr := net.ParseIP(ip)
	if addr == nil {
		found, err := net.ResolveIPAddr("ip", ip)
		if err != nil {
			return nil, 0, fmt.Errorf("gossip: %w", err)
		}
		addr = found.IP
	}
	if v4 := addr.To4(); v4 != nil {
		addr = v4
	}
	return addr, port, nil
}

// WriteTo implements memberlist.Transport.
func (t *transport) WriteTo(b []byte, address string) (time.Time, error) {
	to, err := net.ResolveUDPAddr("udp", address)
	if err != nil {
		return time.Time{}, err
	}
	_, err = t.config.Packets.WriteTo(b, to)
	return time.Now(), err
}

// PacketCh implements memberlist.Transport.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh implements memberlist.Transport.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// DialTimeout implements memberlist.Transport.
func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return t.config.Dial(ctx, address)
}

// Shutdown implements memberlist.Transport.
func (t *transport) Shutdown() error {
	close(t.stop)
	err := t.config.Packets.SetReadDeadline(time.Now()) // not closed: the socket may be reused for another cluster
	t.reading.Wait()
	return errors.Join(err, t.config.Packets.SetReadDeadline(time.Time{}))
}
