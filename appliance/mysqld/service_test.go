package mysqld

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
)

// The Service sometimes switches twice in a row, before the listeners from the first switch have been polled.
func TestServiceKeepsItsSocketsWhenItChanges(t *testing.T) {
	dir := t.TempDir()
	c, err := ReadBeside(&config.MySQL{DataDir: dir, Addresses: []string{"127.0.0.1:0"}, ReadAddresses: []string{"127.0.0.1:0"}, Socket: filepath.Join(dir, "s")})
	if err != nil {
		t.Fatal(err)
	}
	s := NewService(c, nil, slog.New(slog.DiscardHandler), func() {})
	defer s.Close()
	var addrs []net.Addr
	for i := range 100 {
		if err := s.Refuse(fmt.Sprint("reason ", i)); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			addrs = append(s.Addrs(), s.readPorts.addrs...)
		}
		if i%10 == 0 {
			runtime.GC() // a finalizer must not close a listener's descriptor
		}
		for j := 0; i%10 == 0 && j < 3; j++ {
			conn, err := net.Dial(addrs[j].Network(), addrs[j].String())
			if err != nil {
				t.Fatal(err)
			}
			conn.SetDeadline(time.Now().Add(time.Minute))
			greeting, _ := io.ReadAll(conn)
			if conn.Close(); !strings.Contains(string(greeting), fmt.Sprintf("'reason %d'", i)) {
				t.Fatalf("%v greets with %q", addrs[j], greeting)
			}
		}
	}
}

func TestOptionsThatAClusterRefuses(t *testing.T) {
	for option, refused := range map[string]bool{
		"--log-bin=bin": false, "--log-bin=/data/bin": false, "--log-bin=/elsewhere/bin": true, "--relay-log=/data/relay": true,
		"--skip-grant-tables": true, "--init-file=/a.sql": true, "--binlog-ignore-db=test": true,
	} {
		c, exit := Read([]string{"--no-defaults", "--datadir=/data", option})
		if exit != nil {
			t.Fatal(exit.Stderr)
		}
		if name, _, _ := strings.Cut(option, "="); strings.Contains(fmt.Sprint(c.CheckForCluster()), name) != refused {
			t.Errorf("%s: %v", option, c.CheckForCluster())
		}
	}
}
