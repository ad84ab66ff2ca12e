package appliance

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
)

// TestLongScriptIsNotAHang checks that a long script does not count as a hung loop. If it did, the watchdog would kill
// the process.
func TestLongScriptIsNotAHang(t *testing.T) {
	n := startSettings(t, "redis.listen", ports.Address(t))
	address := n.addrs[len(n.addrs)-1]
	runs, other := dial(t, address), dial(t, address)
	exchange(t, other, "CONFIG SET busy-reply-threshold 1\r\n", "+OK\r\n")
	io.WriteString(runs, "EVAL \"while true do end\" 0\r\n")
	reply := make([]byte, 200)
	for busy := false; !busy; {
		io.WriteString(other, "PING\r\n")
		m, err := other.Read(reply)
		if err != nil {
			t.Fatal(err)
		}
		busy = strings.HasPrefix(string(reply[:m]), "-BUSY")
	}
	from := time.Since(n.pulse.started)
	for i := range n.pulse.beats {
		for time.Duration(n.pulse.beats[i].sinceNS.Load()) <= from {
			if time.Since(n.pulse.started) > from+patience {
				t.Fatalf("loop %d counts as hung", i)
			}
			io.WriteString(other, "PING\r\n")
			other.Read(reply)
		}
	}
	exchange(t, other, "SCRIPT KILL\r\n", "+OK\r\n")
}
