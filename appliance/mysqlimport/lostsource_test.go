package mysqlimport

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A failingProxy forwards connections to a server, and goes down once one connection has received `limit` bytes.
type failingProxy struct {
	net.Listener
	down atomic.Bool
}

func startFailingProxy(t *testing.T, socket string, limit int64) *failingProxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	p := &failingProxy{Listener: listener}
	go func() {
		for client, err := p.Accept(); err == nil; client, err = p.Accept() {
			go p.forward(client, socket, limit)
		}
	}()
	return p
}

func (p *failingProxy) forward(client net.Conn, socket string, limit int64) {
	defer client.Close()
	server, err := net.Dial("unix", socket)
	if err != nil {
		return
	}
	defer server.Close()
	go func() {
		io.Copy(server, client)
		server.Close()
	}()
	if _, err := io.CopyN(client, server, limit); err == nil {
		p.Close()
		p.down.Store(true)
	}
}

func TestSourceIsLostWithinATransaction(t *testing.T) {
	startPair := func(t *testing.T) *pair {
		return pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--binlog-format=ROW")...))
	}
	t.Run("5.5", func(t *testing.T) { loseSource(startPair(t), "SLAVE") })
	t.Run("8.4 without PROCESS", func(t *testing.T) {
		testenv.LongOnly(t)
		p := startPair(t)
		p.retarget()
		p.target.Must("CREATE USER mover; GRANT ALL ON *.* TO mover WITH GRANT OPTION; REVOKE PROCESS ON *.* FROM mover")
		p.source.Must("DROP USER ''@localhost") // its copy would take precedence over mover
		p.config.Target.User = "mover"
		loseSource(p, "REPLICA")
	})
}

// loseSource cuts the source off while it sends a transaction. The argument `slave` is the target's keyword for a slave.
func loseSource(p *pair, slave string) {
	t := p.t
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT PRIMARY KEY, s TEXT) ENGINE=InnoDB")
	proxy := startFailingProxy(t, p.source.Socket(), 4<<20)
	p.config.Source, p.config.Once = Endpoint{Network: "tcp", Address: proxy.Addr().String(), User: "root"}, false
	switchOver := p.start(p.config, Following)
	p.source.Must("INSERT INTO shop.t VALUES (0, 'whole'); BEGIN")
	for n := range 100 {
		p.source.Must("INSERT INTO shop.t VALUES (%d, REPEAT('x', 60000))", n+1)
	}
	p.source.Must("COMMIT")
	testenv.Await(t, "the loss of the source", func() bool {
		return proxy.down.Load() && string(p.target.Query("SHOW " + slave + " STATUS")[0][10]) != "Yes" // Slave_IO_Running
	})

	watchdog := time.AfterFunc(time.Minute, func() { p.target.Each("STOP "+slave, nil) })
	defer watchdog.Stop()
	giveUp := "STOP " + slave + "; RESET " + slave + " ALL; DROP DATABASE panda_import"
	if result, err := switchOver(); !errors.Is(err, errPartialTransaction) || result.Switched || !strings.Contains(err.Error(), giveUp) {
		t.Fatalf("got %+v, %v", result, err)
	}
	p.target.Must("%s", giveUp)
	p.wantOnTarget("SELECT * FROM shop.t", "[[0 whole]]")
}
