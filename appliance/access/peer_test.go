package access

import (
	"net"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"testing"
)

func TestPeerUserOfAConnection(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux's table of sockets")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	client, server := c.LocalAddr(), l.Addr()
	if uid, err := PeerUser(client, server); uid != os.Geteuid() || err != nil {
		t.Errorf("got user %d, %v; want %d", uid, err, os.Geteuid())
	}
	t.Log(askKernel(client.(*net.TCPAddr).AddrPort(), server.(*net.TCPAddr).AddrPort()))
	c.Close()
	if uid, err := PeerUser(client, server); err == nil {
		t.Errorf("a closed socket belongs to user %d", uid)
	}
}

func TestOnlyTheClientsOpenSocketCounts(t *testing.T) {
	// These addresses read the same in both byte orders.
	const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 7F00007F:1F98 7F00007F:0001 01 00000000:00000000 00:00000000 00000000   110        0 70 1
   1: 7F00007F:0001 7F00007F:1F98 01 00000000:00000000 00:00000000 00000000  1000        0 71 1
   2: 7F00007F:0002 7F00007F:1F98 05 00000000:00000000 03:00000000 00000000     0        0 0 3
   3: 7F01017F:0003 7F00007F:1F98 01 00000000:00000000 00:00000000 00000000     0        0 72 1
`
	host := netip.MustParseAddr("127.0.0.127")
	for port, want := range map[uint16]bool{1: true, 2: false, 3: false} {
		uid, found := findSocket(strings.NewReader(table), netip.AddrPortFrom(host, port), netip.AddrPortFrom(host, 8088))
		if found != want || found && uid != 1000 {
			t.Errorf("port %d: user %d, found %v", port, uid, found)
		}
	}
}
