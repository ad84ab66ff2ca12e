package appliance

import (
	"io"
	"net"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// A shutdown ends an endless script, and never stores half of its changes.
func TestShutdownDuringEndlessScript(t *testing.T) {
	const write, read = "redis.call('set','half',1)", "redis.call('get','half')"
	for _, test := range []struct {
		name, script, save string
		signals            bool
		shutdown           string
	}{
		{"NOSAVE after a write", write, "", false, "SHUTDOWN NOSAVE"},
		{"NOSAVE during the final save", write, "3600 1", true, "SHUTDOWN NOSAVE"},
		{"SHUTDOWN after a read", read, "3600 1", false, "SHUTDOWN"},
		{"a signal after a read", read, "", true, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			dir, address := t.TempDir(), ports.Address(t)
			_, port, _ := net.SplitHostPort(address)
			start := func() *running {
				r := launchProgram(t, exec.Command(program(t, "panda"), "redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", dir,
					"--save", test.save, "--appendonly", "yes", "--appendfsync", "always", "--busy-reply-threshold", "100"))
				r.said(t, "Ready to accept")
				return r
			}
			server := start()
			exchangeLines(t, address, "SET whole 1; QUIT")
			conn, err := net.Dial("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			io.WriteString(conn, `EVAL "`+test.script+` while true do end" 0`+"\r\n")
			testenv.Await(t, "BUSY", func() bool { return strings.HasPrefix(exchangeLines(t, address, "PING; QUIT"), "-BUSY") })
			if test.script == write {
				for range 4 { // connections go to different loops
					if got := exchangeLines(t, address, "SHUTDOWN; SHUTDOWN ABORT; PING; QUIT"); strings.Count(got, "-BUSY") != 2 {
						t.Fatalf("without NOSAVE: %s", got)
					}
				}
			}
			if test.signals {
				server.Process.Signal(syscall.SIGTERM)
			}
			if test.shutdown != "" {
				exchangeLines(t, address, test.shutdown)
			}
			if code := server.exit(t); code != 0 {
				t.Errorf("exit code %d", code)
			}
			start()
			if got := exchangeLines(t, address, "EXISTS whole; EXISTS half; QUIT"); got != ":1 :0 +OK" {
				t.Errorf("after the restart: %s", got)
			}
		})
	}
}

// A crash in the middle of a transaction also undoes the transaction's changes of functions.
func TestFunctionIsRecoveredWithItsTransaction(t *testing.T) {
	t.Parallel()
	dir, address := t.TempDir(), ports.Address(t)
	_, port, _ := net.SplitHostPort(address)
	start := func() *running {
		r := launchProgram(t, exec.Command(program(t, "panda"), "redis-server", "--bind", "127.0.0.1", "--port", port, "--dir", dir,
			"--save", "", "--appendonly", "yes", "--busy-reply-threshold", "200"))
		r.said(t, "Ready to accept")
		return r
	}
	server := start()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	io.WriteString(conn, `MULTI
FUNCTION LOAD "#!lua name=half\nredis.register_function('f', function() end)"
EVAL "while true do end" 0
SET k 1
EXEC
`)
	testenv.Await(t, "BUSY", func() bool { return strings.HasPrefix(exchangeLines(t, address, "PING; QUIT"), "-BUSY") })
	server.Process.Kill()
	server.exit(t)
	start()
	if got := exchangeLines(t, address, "FUNCTION LIST; EXISTS k; QUIT"); got != "*0 :0 +OK" {
		t.Errorf("after the restart: %s", got)
	}
}
