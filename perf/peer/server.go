package peer

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
)

// Timeouts. They are generous because the machine may be busy with other work.
const (
	startLimit = 10 * time.Second
	stopLimit  = 10 * time.Second
	// dialEvery is the pause between two attempts to reach a starting server.
	dialEvery = 5 * time.Millisecond
	// portAttempts allows retries, because another process may take a free port before the server binds it.
	portAttempts = 3
	// logMax is the number of trailing bytes of a server's output to include in an error message.
	logMax = 4 << 10
)

// Server is a running server.
type Server struct {
	Spec    Spec
	Network string // "tcp" or "unix"
	Address string
	PID     int
	Pprof   string      // HTTP address of its profiles, if Spec.Pprof is set
	TLS     *tls.Config // for clients, if Spec.TLS is set

	command *exec.Cmd
	ended   chan error // receives the result of Wait
	times   threadTimes
	log     *tail
	dir     string // directory of the unix socket
	group   *memoryGroup
}

// Start starts a server and waits until it accepts connections.
func Start(spec Spec) (*Server, error) {
	for attempt := 1; ; attempt++ {
		s, err := Launch(spec)
		if err == nil {
			if err = s.Reach(); err == nil && s.Pprof != "" && spec.Kind == Panda { // the admin port opens later
				err = s.reach("tcp", s.Pprof)
			}
			if err != nil {
				s.Kill()
			}
		}
		switch {
		case err == nil:
			return s, nil
		case spec.Unix || attempt == portAttempts || errors.Is(err, ErrMissing) || errors.Is(err, ErrNoGroup):
			return nil, err
		}
	}
}

// Launch starts a server without waiting. Reach waits for it, and Stop or Kill ends it.
func Launch(spec Spec) (*Server, error) {
	program, err := spec.program()
	if err != nil {
		return nil, err
	}
	s := &Server{Spec: spec, times: threadTimes{}, ended: make(chan error, 1), log: &tail{}}
	argument, err := s.place()
	if err != nil {
		return nil, err
	}
	arguments := spec.arguments(argument, s.Pprof)
	if spec.TLS {
		secure, err := s.secure()
		if err != nil {
			s.clean()
			return nil, err
		}
		arguments = append(arguments, secure...)
	}
	s.command = exec.Command(program, arguments...)
	s.command.SysProcAttr = attributes()
	if spec.RESP && spec.Threads > 0 { // redis-server has no option for the thread count
		s.command.Env = append(os.Environ(), "GOMAXPROCS="+strconv.Itoa(spec.Threads))
	}
	s.command.Stdout, s.command.Stderr = s.log, s.log
	if err := s.command.Start(); err != nil {
		s.clean()
		return nil, fmt.Errorf("%w: %s: %w", ErrStart, spec.Kind, err)
	}
	s.PID = s.command.Process.Pid
	go func() { s.ended <- s.command.Wait() }()
	if err := s.enclose(); err != nil {
		s.Kill()
		return nil, err
	}
	return s, nil
}

// enclose limits the server's memory if the Spec asks for that.
func (s *Server) enclose() (err error) {
	if s.Spec.BoxMB == 0 {
		return nil
	}
	if s.group, err = newMemoryGroup(fmt.Sprintf("peer%d", s.PID), int64(s.Spec.BoxMB)<<20); err != nil {
		return err
	}
	return s.group.add(s.PID)
}

// place chooses the server's addresses. It returns the port or socket path for clients, as a command-line argument for
// the server.
func (s *Server) place() (argument string, err error) {
	if s.Spec.Pprof || s.Spec.Kind == Panda && s.Spec.Persist != nil {
		port, err := ports.Find()
		if err != nil {
			return "", err
		}
		s.Pprof = fmt.Sprint("127.0.0.1:", port)
	}
	if s.Spec.Unix {
		if s.dir, err = os.MkdirTemp("", "peer"); err != nil {
			return "", err
		}
		s.Network, s.Address = "unix", filepath.Join(s.dir, "socket")
		return s.Address, nil
	}
	port, err := ports.Find()
	s.Network, s.Address = "tcp", fmt.Sprint("127.0.0.1:", port)
	return strconv.Itoa(port), err
}

// secure creates a certificate, and returns the server arguments that refer to it.
func (s *Server) secure() (arguments []string, err error) {
	if s.dir, err = os.MkdirTemp("", "peer"); err != nil {
		return nil, err
	}
	c, err := newCertificate(s.dir)
	if err != nil {
		return nil, err
	}
	s.TLS = c.clients
	return []string{"-Z", "-o", "ssl_chain_cert=" + c.chain + ",ssl_key=" + c.key}, nil
}

// Reach dials until the server accepts.
func (s *Server) Reach() error { return s.reach(s.Network, s.Address) }

func (s *Server) reach(network, address string) error {
	limit := s.Spec.StartLimit
	if limit == 0 {
		limit = startLimit
	}
	deadline := time.Now().Add(limit)
	for {
		c, err := net.DialTimeout(network, address, startLimit)
		if err == nil {
			return c.Close()
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%w: %s: not reachable after %v: %s", ErrStart, s.Spec.Kind, limit, s.log)
		}
		select {
		case err := <-s.ended:
			s.ended <- err
			return fmt.Errorf("%w: %s: %v: %s", ErrStart, s.Spec.Kind, err, s.log)
		case <-time.After(dialEvery):
		}
	}
}

// Stop stops the server. It returns an error if the server had already exited or had to be killed.
func (s *Server) Stop() error { return s.StopBy(syscall.SIGTERM, stopLimit) }

// StopBy is like Stop, with the given signal and timeout.
func (s *Server) StopBy(signal syscall.Signal, within time.Duration) error {
	defer s.clean()
	select {
	case err := <-s.ended:
		s.ended <- err
		return fmt.Errorf("%w: %s had already exited: %v: %s", ErrStop, s.Spec.Kind, err, s.log)
	default:
	}
	if err := s.command.Process.Signal(signal); err != nil {
		return fmt.Errorf("%w: %w", ErrStop, err)
	}
	select {
	case err := <-s.ended:
		// A server without a signal handler is terminated by the signal, which is not an error.
		if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
			return fmt.Errorf("%w: %w", ErrStop, err)
		}
		return nil
	case <-time.After(within):
		s.kill()
		return fmt.Errorf("%w: %s ignored %v for %v", ErrStop, s.Spec.Kind, signal, within)
	}
}

// Kill simulates a crash with SIGKILL, and waits until the process has exited.
func (s *Server) Kill() {
	s.kill()
	s.clean()
}

// Said returns the end of the server's output.
func (s *Server) Said() string { return s.log.String() }

func (s *Server) kill() {
	_ = s.command.Process.Kill() // the process may have exited meanwhile
	err := <-s.ended
	s.ended <- err
}

func (s *Server) clean() {
	if s.dir != "" {
		os.RemoveAll(s.dir)
	}
	if s.group != nil {
		s.group.remove()
	}
}

// tail keeps the end of a server's output. It needs a mutex, because a goroutine of os/exec may append output while
// another goroutine reads the output for an error message.
type tail struct {
	mu sync.Mutex
	b  []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.b = append(t.b, p...)
	if drop := len(t.b) - logMax; drop > 0 {
		t.b = append(t.b[:0], t.b[drop:]...)
	}
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(bytes.TrimSpace(t.b))
}
