package admin

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
)

func TestPeerUserOfAConnection(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux's table of sockets")
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if uid, err := peerUser(r); err == nil {
			io.WriteString(w, strconv.Itoa(uid))
		}
	}))
	defer server.Close()
	reply, err := server.Client().Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	if got, _ := io.ReadAll(reply.Body); string(got) != strconv.Itoa(os.Geteuid()) {
		t.Errorf("got user %q, want %d", got, os.Geteuid())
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
