package mysqlimport

import (
	"bytes"
	"errors"
	"io"
	"math"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

// A failingProxy forwards connections to a server, and goes down once one connection has received `limit` bytes.
type failingProxy struct {
	net.Listener
	down    atomic.Bool
	clients sync.Map // its keys are of type net.Conn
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
	if p.clients.Store(client, nil); p.down.Load() {
		return
	}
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
		p.fail()
	}
}

// fail closes all connections, and new ones too as long as `down` is set.
func (p *failingProxy) fail() {
	p.down.Store(true)
	p.clients.Range(func(client, _ any) bool {
		client.(net.Conn).Close()
		return true
	})
}

func TestSourceIsLostWithinATransaction(t *testing.T) {
	t.Run("5.5", func(t *testing.T) { loseSource(rowPair(t), "SLAVE") })
	t.Run("8.4 without PROCESS", func(t *testing.T) {
		testenv.LongOnly(t)
		p := rowPair(t)
		p.retarget()
		p.target.Must("CREATE USER mover; GRANT ALL ON *.* TO mover WITH GRANT OPTION; REVOKE PROCESS ON *.* FROM mover")
		p.source.Must("DROP USER ''@localhost") // its copy would take precedence over mover
		p.config.Target.User = "mover"
		loseSource(p, "REPLICA")
	})
}

// The target has a backlog when the switch-over finds the source down. It must wait for the backlog, however long that
// takes, and must keep what the source sends if it returns meanwhile.
func TestSourceIsDownWhileTheTargetIsBehind(t *testing.T) {
	for _, outcome := range []string{"stays down", "returns", "returns briefly", "returns unnoticed"} {
		t.Run(outcome, func(t *testing.T) {
			t.Parallel()
			p := rowPair(t)
			p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT PRIMARY KEY) ENGINE=InnoDB; CREATE TABLE shop.u LIKE shop.t")
			proxy := startFailingProxy(t, p.source.Socket(), math.MaxInt64)
			p.config.Source.Network, p.config.Source.Address = "tcp", proxy.Addr().String()
			switchOver := p.start(p.config, Following)
			lockT, lockU := p.lockOnTarget("shop.t"), p.lockOnTarget("shop.u")
			p.sendToTarget("INSERT INTO shop.t VALUES (1)")
			if outcome == "returns unnoticed" {
				p.target.Must("STOP SLAVE IO_THREAD") // later, it would keep a connection error, which fails the wait
			}
			p.cutOff(proxy)

			switchOver, awaitPolls := p.beginSwitch(switchOver)
			want := "[]"
			switch outcome {
			case "returns", "returns briefly":
				proxy.down.Store(false)
				p.sendToTarget("FLUSH LOGS; INSERT INTO shop.u VALUES (2)")
				if want = "[[2]]"; outcome == "returns briefly" {
					p.cutOff(proxy)
				}
			case "returns unnoticed":
				proxy.down.Store(false)
				p.source.Must("INSERT INTO shop.u VALUES (2)")
				want = "[[2]]"
			}
			lockT.Close()
			awaitPolls(10) // the switch-over sees the target between the two transactions
			lockU.Close()

			result, err := switchOver()
			if outcome == "returns" || outcome == "returns unnoticed" {
				if !errors.Is(err, errSourceReturned) || result.Switched {
					t.Fatalf("got %+v, %v", result, err)
				}
				p.target.Must("START SLAVE IO_THREAD")
				testenv.Await(t, "the second transaction", func() bool { return len(p.target.Query("SELECT * FROM shop.u")) > 0 })
			} else if err != nil || !result.Switched || !result.Unconfirmed {
				t.Fatalf("got %+v, %v", result, err)
			}
			p.wantOnTarget("SELECT * FROM shop.t", "[[1]]")
			p.wantOnTarget("SELECT * FROM shop.u", want)
		})
	}
}

func TestSourceReturnsAtTheLastMoment(t *testing.T) {
	p := rowPair(t, "--binlog-format=STATEMENT")
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT)")
	proxy := startFailingProxy(t, p.source.Socket(), math.MaxInt64)
	p.config.Source.Network, p.config.Source.Address = "tcp", proxy.Addr().String()
	p.config.Note = func(text string) {
		if strings.Contains(text, "could not be compared") { // the relay log is drained
			proxy.down.Store(false)
			p.sendToTarget("INSERT INTO shop.t VALUES (1)")
		}
	}
	switchOver := p.start(p.config, Following)
	p.sendToTarget("INSERT INTO shop.t VALUES (0)")
	p.cutOff(proxy)
	p.wantNoSwitch(switchOver, "the source has come back")
	testenv.Await(t, "the last transaction", func() bool { return len(p.target.Query("SELECT * FROM shop.t")) == 2 })
}

func TestResetSlaveIsNotDrained(t *testing.T) {
	p := rowPair(t)
	target, err := connect(t.Context(), "target", &p.config.Target)
	if err != nil {
		t.Fatal(err)
	}
	defer target.close()
	im := &importer{target: target}
	if _, err := im.drainRelayLog(t.Context(), io.EOF); err == nil || !strings.Contains(err.Error(), "was reset") {
		t.Errorf("got %v", err)
	}
}

func TestSlaveWithGTIDsHasNeverConnected(t *testing.T) {
	p := rowPair(t)
	p.retarget("--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--log-bin=bin")
	proxy := startFailingProxy(t, p.source.Socket(), 0)
	p.target.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%d, SOURCE_USER='root', SOURCE_AUTO_POSITION=1; START REPLICA",
		proxy.Addr().(*net.TCPAddr).Port)
	target, err := connect(t.Context(), "target", &p.config.Target)
	if err != nil {
		t.Fatal(err)
	}
	defer target.close()
	im := &importer{target: target}
	err = im.switchWithoutSource(t.Context(), new(state), io.EOF)
	if !errors.Is(err, errNeverConnected) || im.result.Switched || !strings.Contains(err.Error(), "RESET REPLICA ALL") || strings.Contains(err.Error(), "discards") {
		t.Errorf("got %v", err)
	}
}

// beginSwitch starts a switch-over that has to wait for the target. It returns when the import has polled the target
// for longer than an idle SQL thread may take. The function `finish` waits for the result, and `awaitPolls` waits until
// the import has polled n more times or has ended.
func (p *pair) beginSwitch(switchOver func() (Result, error)) (finish func() (Result, error), awaitPolls func(n int)) {
	polls := func() int {
		n, _ := strconv.Atoi(string(p.target.Query("SHOW GLOBAL STATUS LIKE 'Com_show_slave_status'")[0][1]))
		return n
	}
	var result Result
	var err error
	var ended atomic.Bool
	go func() {
		result, err = switchOver()
		ended.Store(true)
	}()
	finish = func() (Result, error) {
		testenv.Await(p.t, "the switch-over to end", ended.Load)
		return result, err
	}
	awaitPolls = func(n int) {
		enough := polls() + n
		testenv.Await(p.t, "the switch-over to poll", func() bool { return ended.Load() || polls() >= enough })
	}
	awaitPolls(2 * idlePollsMax)
	return finish, awaitPolls
}

// lockOnTarget blocks the target's writes to a table until the returned connection is closed.
func (p *pair) lockOnTarget(table string) io.Closer {
	c, err := dial(p.t.Context(), "target", &p.config.Target)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(c.close)
	if err := c.exec("LOCK TABLES " + table + " READ"); err != nil {
		p.t.Fatal(err)
	}
	return c.socket
}

// sendToTarget runs statements on the source, and waits until the target's relay log has them.
func (p *pair) sendToTarget(statements string) {
	p.source.Must("%s", statements)
	at := p.source.Query("SHOW MASTER STATUS")[0]
	testenv.Await(p.t, "the target's I/O thread", func() bool {
		received := p.target.Query("SHOW SLAVE STATUS")[0][5:] // Master_Log_File, Read_Master_Log_Pos
		return bytes.Equal(received[0], at[0]) && bytes.Equal(received[1], at[1])
	})
}

// cutOff makes the source unreachable, and waits until the target has noticed it.
func (p *pair) cutOff(proxy *failingProxy) {
	proxy.fail()
	p.awaitLoss(proxy, "SLAVE")
}

func (p *pair) awaitLoss(proxy *failingProxy, slave string) {
	testenv.Await(p.t, "the loss of the source", func() bool {
		return proxy.down.Load() && string(p.target.Query("SHOW " + slave + " STATUS")[0][10]) != "Yes" // Slave_IO_Running
	})
}

// loseSource cuts the source off while it sends a transaction. The argument `slave` is the target's keyword for a slave.
func loseSource(p *pair, slave string) {
	t := p.t
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t (n INT PRIMARY KEY, s TEXT) ENGINE=InnoDB")
	proxy := startFailingProxy(t, p.source.Socket(), 4<<20)
	p.config.Source.Network, p.config.Source.Address = "tcp", proxy.Addr().String()
	switchOver := p.start(p.config, Following)
	p.source.Must("INSERT INTO shop.t VALUES (0, 'whole'); BEGIN")
	for n := range 100 {
		p.source.Must("INSERT INTO shop.t VALUES (%d, REPEAT('x', 60000))", n+1)
	}
	p.source.Must("COMMIT")
	p.awaitLoss(proxy, slave)

	watchdog := time.AfterFunc(time.Minute, func() { p.target.Each("STOP "+slave, nil) })
	defer watchdog.Stop()
	giveUp := "STOP " + slave + "; RESET " + slave + " ALL; DROP DATABASE panda_import"
	if result, err := switchOver(); !errors.Is(err, errPartialTransaction) || result.Switched || !strings.Contains(err.Error(), giveUp) {
		t.Fatalf("got %+v, %v", result, err)
	}
	p.target.Must("%s", giveUp)
	p.wantOnTarget("SELECT * FROM shop.t", "[[0 whole]]")
}
