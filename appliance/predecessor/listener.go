package predecessor

import (
	"io"
	"net"
	"sync"
	"time"
)

// talkTimeout limits the duration of one connection. All connections together must fit into the time that the old
// process waits for its successor.
const talkTimeout = 10 * time.Second

// The protocols of listeners.
const (
	httpProtocol     = "HTTP"
	memcacheProtocol = "memcache"
	redisProtocol    = "Redis"
	mysqlProtocol    = "MySQL"
)

// A Listener is a stream socket that the old process has passed on, and still serves.
type Listener struct{ Network, Address string }

func (l Listener) talk(f func(net.Conn) error) error {
	conn, err := net.DialTimeout(l.Network, l.Address, talkTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(talkTimeout))
	return f(conn)
}

// identify returns the listener's protocol, or "" for a TLS listener or the cluster's listener.
func (l Listener) identify() string {
	const handshakeVersion, errorPacket = 10, 0xff // of MySQL
	reply := make([]byte, len("HTTP/"))
	err := l.talk(func(conn net.Conn) error {
		io.WriteString(conn, "version\r\n\r\n") // if that fails, so does the read
		_, err := io.ReadFull(conn, reply)
		return err
	})
	switch text := string(reply); {
	case err != nil:
	case text == "HTTP/":
		return httpProtocol
	case text == "VERSI", text == "CLIEN", text == "ERROR":
		return memcacheProtocol
	case reply[0] == '-' && reply[2] != 0:
		return redisProtocol
	case reply[2] == 0 && reply[3] == 0 && (reply[4] == handshakeVersion || reply[4] == errorPacket):
		return mysqlProtocol
	}
	return ""
}

func byProtocol(listeners []Listener) map[string][]Listener {
	protocols, grouped := make([]string, len(listeners)), map[string][]Listener{}
	var probes sync.WaitGroup
	for i, l := range listeners {
		probes.Go(func() { protocols[i] = l.identify() })
	}
	probes.Wait()
	for i, l := range listeners {
		grouped[protocols[i]] = append(grouped[protocols[i]], l)
	}
	return grouped
}
