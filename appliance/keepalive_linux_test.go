package appliance

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"strconv"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestIdleLinksAreProbed checks the keepalive timer that ends a link whose peer has closed it during a partition.
func TestIdleLinksAreProbed(t *testing.T) {
	t.Parallel()
	conn, err := net.Dial("tcp", launchNode(t, "host").nodes)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	// The node's end of the connection, with timer 2 (keepalive) and the hundredths of a second until it fires.
	line := regexp.MustCompile(fmt.Sprintf(`:%04X \w+:%04X 01 \S+ 02:(\w+)`, conn.RemoteAddr().(*net.TCPAddr).Port, conn.LocalAddr().(*net.TCPAddr).Port))
	var match [][]byte
	testenv.Await(t, "a keepalive timer", func() bool {
		sockets, _ := os.ReadFile("/proc/net/tcp")
		match = line.FindSubmatch(sockets)
		return match != nil
	})
	if left, _ := strconv.ParseInt(string(match[1]), 16, 64); left/100 > linkKeepAliveSeconds {
		t.Errorf("the first probe is due in %d s", left/100)
	}
}
