package appliance

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestScriptWithoutEnd checks that clients of every loop get an error during an endless script, and that each client
// can kill the script.
func TestScriptWithoutEnd(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	n, err := redisNode(t, dir, "--busy-reply-threshold", "20", "--io-threads", "2", "--save", "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	endless, err := net.Dial("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	defer endless.Close()
	for range 4 { // connections go to the loops in turn
		if _, err := io.WriteString(endless, "eval \"while true do end\" 0\r\n"); err != nil {
			t.Fatal(err)
		}
		for !strings.HasPrefix(askRedis(t, dir, "get x"), "-BUSY") {
		}
		if got := askRedis(t, dir, "script kill"); got != "+OK" {
			t.Fatalf("script kill: %s", got)
		}
		reply := make([]byte, 1000)
		size, err := endless.Read(reply)
		if err != nil || !strings.Contains(string(reply[:size]), "Script killed by user") {
			t.Fatalf("the script: %q, %v", reply[:size], err)
		}
		if got := askRedis(t, dir, "get x"); got != "$-1" {
			t.Fatalf("get: %s", got)
		}
	}
	// The server's shutdown does not wait for the script.
	if _, err := io.WriteString(endless, "eval \"while true do end\" 0\r\n"); err != nil {
		t.Fatal(err)
	}
	for !strings.HasPrefix(askRedis(t, dir, "get x"), "-BUSY") {
	}
}

// TestEndlessScriptBeforeBusyThreshold sends a request before the script counts as busy. The client must not wait
// forever for its keys.
func TestEndlessScriptBeforeBusyThreshold(t *testing.T) {
	dir, err := os.MkdirTemp("", "panda")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	n, err := redisNode(t, dir, "--busy-reply-threshold", "20", "--io-threads", "2", "--save", "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := n.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	var clients [5]net.Conn // on both loops
	reply := make([]byte, 1000)
	ask := func(c net.Conn, line string) {
		if _, err := io.WriteString(c, line+"\r\n"); err != nil {
			t.Fatal(err)
		}
	}
	answer := func(c net.Conn) string {
		c.SetReadDeadline(time.Now().Add(10 * time.Second))
		size, _ := c.Read(reply)
		return string(reply[:size])
	}
	for i := range clients {
		if clients[i], err = net.Dial("unix", filepath.Join(dir, "s")); err != nil {
			t.Fatal(err)
		}
		defer clients[i].Close()
		ask(clients[i], "ping")
		answer(clients[i])
	}
	ask(clients[0], "eval \"while true do end\" 1 key")
	var asking sync.WaitGroup
	for i, c := range clients[1:] {
		asking.Go(func() {
			reply := make([]byte, 1000)
			for got := ""; !strings.HasPrefix(got, "-BUSY"); {
				if io.WriteString(c, []string{"get key", "eval \"return 1\" 0", "info", "scan 0"}[i]+"\r\n"); t.Failed() {
					return
				}
				c.SetReadDeadline(time.Now().Add(10 * time.Second))
				size, err := c.Read(reply)
				if got = string(reply[:size]); err != nil {
					t.Errorf("client %d got no answer", i)
					return
				}
			}
		})
	}
	asking.Wait()
	ask(clients[1], "script kill")
	if got := answer(clients[1]); got != "+OK\r\n" {
		t.Errorf("script kill: %q", got)
	}
}
