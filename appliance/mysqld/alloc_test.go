package mysqld

import (
	"bytes"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/alloctest"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// TestPointSelectAllocatesNothing counts the allocations of the whole server from the request's packet to the reply's.
func TestPointSelectAllocatesNothing(t *testing.T) {
	alloctest.SkipUnderRace(t)
	socket := filepath.Join(t.TempDir(), "socket")
	config, exit := Read([]string{"--no-defaults", "--datadir=" + t.TempDir(), "--socket=" + socket, "--skip-networking"})
	if exit != nil {
		t.Fatal(exit)
	}
	server, err := Open(config, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	conn, err := net.Dial("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err = client.Login(conn, "root", "", "", 33, time.Minute); err != nil {
		t.Fatal(err)
	}
	conn.SetDeadline(time.Now().Add(5 * time.Minute))
	reply := make([]byte, 4096)
	// asker returns a function that sends a command and reads its reply. The reply must be short enough to arrive in
	// one read.
	asker := func(command, want string) func() {
		packet, wanted := append([]byte{byte(len(command)), 0, 0, 0}, command...), []byte(want)
		return func() {
			conn.Write(packet)
			if n, err := conn.Read(reply); err != nil || reply[4] == 0xff || !bytes.Contains(reply[:n], wanted) {
				t.Fatalf("%q: %q, %v", command, reply[:n], err)
			}
		}
	}
	for _, command := range []string{"\x03CREATE DATABASE shop", "\x02shop", "\x03CREATE TABLE t (id INT PRIMARY KEY, c CHAR(20)) ENGINE=InnoDB",
		"\x03INSERT INTO t VALUES (7, 'seven')", "\x16SELECT c FROM t WHERE id = ?"} {
		asker(command, "")()
	}
	const executeWith7 = "\x17\x01\x00\x00\x00\x00\x01\x00\x00\x00\x00\x01\x03\x00\x07\x00\x00\x00"
	for name, command := range map[string]string{"as text": "\x03SELECT c FROM t WHERE id = 7", "prepared": executeWith7} {
		// If the client pauses, the connection goes back to the poller, and that step allocates. The test therefore passes if
		// any one run has no allocations.
		ask, least := asker(command, "seven"), 1.0
		for attempt := 0; attempt < 500 && least > 0; attempt++ {
			least = testing.AllocsPerRun(1, func() {
				for range 20 {
					ask()
				}
			})
		}
		if least > 0 {
			t.Errorf("%s: %v allocations in 20 requests", name, least)
		}
	}
}
