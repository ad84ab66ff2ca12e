package gate

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/perf/steps"
)

const (
	warmRounds = 4 // rounds of all requests, to fill the server's caches and pools

	// hangLimit is the timeout after which a hung server is killed.
	hangLimit = 2 * time.Minute
)

// errNoIOUring means that a row cannot be measured on this machine.
var errNoIOUring = errors.New("the kernel refuses io_uring")

// server is a panda under ptrace. Batches and SQL use unix sockets, which deliver the data before the write call
// returns.
type server struct {
	*steps.Process
	dir          string
	redisAddress string
	clients      map[*protocol][]*client
}

// startServer starts a server for the given rows. Either all of the rows use a batch, or none does.
func startServer(binary string, rows []row, environment []string) (_ *server, err error) {
	s := &server{clients: map[*protocol][]*client{}}
	if s.dir, err = os.MkdirTemp("", "gate"); err != nil {
		return nil, err
	}
	notices, err := net.ListenPacket("unixgram", filepath.Join(s.dir, "notify"))
	if err != nil {
		os.RemoveAll(s.dir)
		return nil, err
	}
	defer notices.Close()
	command, err := s.command(binary, rows)
	if err == nil {
		command.Env = append(append(command.Env, environment...), "NOTIFY_SOCKET="+notices.LocalAddr().String())
		s.Process, err = steps.Start(command, hangLimit)
		command.Stderr.(*os.File).Close()
	}
	if err != nil {
		os.RemoveAll(s.dir)
		return nil, err
	}
	if err = s.connect(rows); err == nil {
		err = awaitReady(notices)
	}
	if err == nil {
		err = s.Attach()
	}
	if err == nil {
		// The instruction counts must not depend on the processor. GODEBUG ensures that for Go's own code, and this
		// setting ensures it for package simd.
		err = s.Set(module+"internal/simd.selected", 0)
	}
	if err != nil {
		err = fmt.Errorf("%w; the server's log: %s", err, s.log())
		s.close()
		return nil, err
	}
	return s, nil
}

// awaitReady waits for the end of the server's start. The server answers clients earlier, but it then still releases the
// pages of its program, which would undo the tracer's changes to them.
func awaitReady(notices net.PacketConn) error {
	notices.SetReadDeadline(time.Now().Add(hangLimit))
	for text := make([]byte, 1024); ; {
		if n, _, err := notices.ReadFrom(text); err != nil || strings.Contains(string(text[:n]), "READY=1") {
			return err
		}
	}
}

func (s *server) command(binary string, rows []row) (*exec.Cmd, error) {
	loops, mode := "2", "epoll"
	if rows[0].batch > 0 {
		loops, mode = "1", "io_uring"
	}
	port, err := ports.Find()
	if err != nil {
		return nil, err
	}
	s.redisAddress = fmt.Sprint("127.0.0.1:", port)
	command := exec.Command(binary, "serve", "--config", os.DevNull, "--loops", loops, "--set", "io.mode="+mode, "--memory", "2GB", "--admin", "",
		"--listen", "", "--unix-socket", filepath.Join(s.dir, memcache.name), "--redis-listen", s.redisAddress)
	if slices.ContainsFunc(rows, func(r row) bool { return r.protocol == mysql }) {
		command.Args = append(command.Args, "--mysql-datadir", "data", "--mysql-listen", "127.0.0.1:0", "--mysql-socket", filepath.Join(s.dir, mysql.name))
	}
	command.Dir = s.dir
	command.Env = []string{"GOGC=off", "GOMAXPROCS=8", "GODEBUG=cpu.all=off,asyncpreemptoff=1", "TZ=UTC"}
	log, err := os.Create(filepath.Join(s.dir, "log"))
	command.Stdout, command.Stderr = log, log
	return command, err
}

func (s *server) log() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "log"))
	return string(text)
}

func (s *server) close() {
	s.Close()
	for _, clients := range s.clients {
		for _, c := range clients {
			c.conn.Close()
		}
	}
	os.RemoveAll(s.dir)
}

// connect opens the connections of all rows. The server assigns each connection to the loop with the fewest
// connections, so a protocol's two connections are on different loops.
func (s *server) connect(rows []row) error {
	for _, r := range rows {
		for len(s.clients[r.protocol]) < max(r.batch, 2) {
			conn, err := s.dial(r.protocol)
			if err != nil {
				return err
			}
			c := &client{protocol: r.protocol, conn: conn, reader: bufio.NewReader(conn)}
			s.clients[r.protocol] = append(s.clients[r.protocol], c)
			if err := c.greet(); err != nil {
				return err
			}
		}
	}
	if clients := s.clients[mysql]; clients != nil {
		for _, statement := range createTable() {
			if err := clients[0].do(statement); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *server) dial(p *protocol) (net.Conn, error) {
	network, address := "unix", filepath.Join(s.dir, p.name)
	if p == redis {
		network, address = "tcp", s.redisAddress
	}
	retry := time.NewTicker(5 * time.Millisecond)
	defer retry.Stop()
	for ; ; <-retry.C {
		conn, err := net.Dial(network, address)
		switch {
		case err == nil:
			return conn, nil
		case !s.HasEnded():
		case strings.Contains(s.log(), "io_uring is not available"):
			return nil, errNoIOUring
		default:
			return nil, err
		}
	}
}

// shiftSampling sends requests that change nothing. The server times one wake-up in 64. The extra requests shift that
// cycle, so that not every attempt traces a timed wake-up.
func (s *server) shiftSampling(attempt int) error {
	const shift = 7
	return s.While(func() (err error) {
		for p, request := range map[*protocol]string{memcache: "get greeting", redis: "PING"} {
			for _, c := range slices.Repeat(s.clients[p], attempt*shift) {
				err = errors.Join(err, c.do(request))
			}
		}
		return err
	})
}

// measurement is the result of a row.
type measurement struct {
	counts
	cheapest *steps.Trace
	shared   []steps.Line
}

func (s *server) measure(r *row) (*measurement, error) {
	clients := s.clients[r.protocol]
	if err := s.While(func() error { return warmUp(r, clients) }); err != nil {
		return nil, err
	}
	traces, err := s.traceRow(r, clients)
	if err == nil {
		err = s.While(func() (err error) {
			for _, c := range clients {
				err = errors.Join(err, c.readReplies())
			}
			return err
		})
	}
	if err != nil {
		return nil, err
	}
	return summarize(r, traces), nil
}

func warmUp(r *row, clients []*client) error {
	texts := slices.Repeat([]string{r.request}, warmRounds)
	if r.prepare != "" {
		texts = slices.Insert(texts, 0, r.prepare)
	}
	for _, text := range texts {
		for i, c := range clients {
			if err := c.do(r.requests(text, i)...); err != nil {
				return err
			}
		}
	}
	return nil
}

// replay sends the same requests as a measurement, so that later rows find the server in the same state.
func (s *server) replay(r *row) error {
	clients := s.clients[r.protocol]
	return s.While(func() error {
		err := warmUp(r, clients)
		for _, group := range r.groups() {
			for _, i := range slices.Repeat(group, r.skippedTurns()+1) {
				err = errors.Join(err, clients[i].do(r.requests(r.request, i)...))
			}
		}
		return err
	})
}

// traceRow returns a trace for each of the row's groups.
func (s *server) traceRow(r *row, clients []*client) (traces []*steps.Trace, err error) {
	for _, group := range r.groups() {
		t, thread, err := s.traceTurn(r, clients, group)
		// The thread stays stopped, so that the other connection runs on a different P and uses different pools.
		defer thread.Resume()
		switch {
		case err != nil:
			return nil, err
		case len(t.Calls) == 0:
			return nil, errors.New("the traced wake-up was not caused by the request")
		case len(traces) > 0 && traces[0].Receiver == t.Receiver:
			return nil, errors.New("both connections are on one loop")
		}
		traces = append(traces, t)
	}
	return traces, nil
}

// traceTurn sends each turn's requests while the server's thread is stopped at the end of the previous turn.
func (s *server) traceTurn(r *row, clients []*client, group []int) (_ *steps.Trace, thread steps.Thread, err error) {
	send := func() (err error) {
		defer thread.Resume()
		senders := group
		if thread == 0 {
			senders = group[:1] // the server is running, and could split a batch
		}
		for _, i := range senders {
			err = errors.Join(err, clients[i].send(r.requests(r.request, i)...))
		}
		if thread == 0 && r.protocol == mysql { // the connection's goroutine may be waiting in Go's poller
			err = errors.Join(err, s.AdvanceClock())
		}
		return err
	}
	for range r.skippedTurns() {
		if thread, err = s.Skip(r.protocol.function, send); err != nil {
			return nil, thread, err
		}
	}
	return s.Trace(r.protocol.function, send)
}

func summarize(r *row, traces []*steps.Trace) *measurement {
	m := &measurement{}
	for _, t := range traces {
		c := counts{allocations: t.Allocations, locked: t.Locked, systemCalls: len(t.Calls)}
		for function, n := range t.Instructions {
			if c[instructions] += n; strings.HasPrefix(function, module) {
				c[ownInstructions] += n
			}
		}
		if m.cheapest == nil {
			m.counts = c
		}
		if m.counts = m.least(c); m.counts[instructions] == c[instructions] {
			m.cheapest = t
		}
	}
	if len(traces) == 2 {
		m.shared = steps.Shared(traces[0], traces[1])
	}
	for _, line := range m.shared {
		if !r.commits { // the words of the redo log depend on its position
			m.counts[sharedWords] += line.Words
		}
	}
	return m
}
