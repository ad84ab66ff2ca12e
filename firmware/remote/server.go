package remote

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"
)

const (
	connectionsMax = 16
	loginTime      = 20 * time.Second
	stallMax       = 2 * time.Minute // how long a client may stall; a limit is needed because the node is stopped during `data`
)

// Machine is the machine being managed. A method's io.Reader is the client's input, and any error that the method
// returns is sent to the client.
type Machine interface {
	Status(out io.Writer) error
	Log(out io.Writer) error
	Update(in io.Reader, out io.Writer) error
	Read(name string, out io.Writer) error // prints a settings file
	Write(name string, in io.Reader) error
	Data(out io.Writer) error // writes all files of the data partition as a tar archive
	Restart() error
	Off() error
}

// A command is an operation that a client can request.
type command struct {
	name, help string
	takes      bool // the command takes a file name
	run        func(m Machine, name string, in io.Reader, out io.Writer) error
}

var commands = []command{
	{"status", "show the version, addresses and disks, and whether the node is serving", false, func(m Machine, _ string, _ io.Reader, out io.Writer) error { return m.Status(out) }},
	{"log", "show the last lines of the log", false, func(m Machine, _ string, _ io.Reader, out io.Writer) error { return m.Log(out) }},
	{"update", "install the update file from standard input, and restart into it", false, func(m Machine, _ string, in io.Reader, out io.Writer) error { return m.Update(in, out) }},
	{"read", "print a settings file: machine.conf, panda.toml, redis.conf, my.cnf or init.sql", true, func(m Machine, name string, _ io.Reader, out io.Writer) error { return m.Read(name, out) }},
	{"write", "replace a settings file with standard input; takes effect at the next restart", true, func(m Machine, name string, in io.Reader, _ io.Writer) error { return m.Write(name, in) }},
	{"data", "stop the node, print all its files as a tar archive, and start it again", false, func(m Machine, _ string, _ io.Reader, out io.Writer) error { return m.Data(out) }},
	{"restart", "restart the machine", false, func(m Machine, _ string, _ io.Reader, _ io.Writer) error { return m.Restart() }},
	{"off", "turn the machine off", false, func(m Machine, _ string, _ io.Reader, _ io.Writer) error { return m.Off() }},
}

// Help lists the commands.
func Help() string {
	text := ""
	for _, w := range commands {
		name := w.name
		if w.takes {
			name += " FILE"
		}
		text += fmt.Sprintf("  %-12s %s\n", name, w.help)
	}
	return text
}

// Server manages one machine.
type Server struct {
	machine  Machine
	config   ssh.ServerConfig
	places   chan struct{}
	stallMax time.Duration
}

// NewServer returns a server that accepts the given keys, which are lines of authorized_keys. `host` is the machine's
// host key in PEM format.
func NewServer(m Machine, host []byte, keys []string) (*Server, error) {
	signer, err := ssh.ParsePrivateKey(host)
	if err != nil {
		return nil, err
	}
	var known [][]byte
	for _, line := range keys {
		key, _, options, _, e := ssh.ParseAuthorizedKey([]byte(line))
		if e == nil && len(options) > 0 {
			e = errors.New("key options are not supported")
		}
		if e != nil {
			err = errors.Join(err, fmt.Errorf("key %q: %w", line, e))
			continue
		}
		known = append(known, key.Marshal())
	}
	if len(known) == 0 {
		return nil, errors.Join(errors.New("no usable key is configured"), err)
	}
	s := &Server{machine: m, places: make(chan struct{}, connectionsMax), stallMax: stallMax}
	s.config.PublicKeyCallback = func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if !slices.ContainsFunc(known, func(k []byte) bool { return string(k) == string(key.Marshal()) }) {
			return nil, errors.New("unknown key")
		}
		return &ssh.Permissions{}, nil
	}
	s.config.ServerVersion = "SSH-2.0-panda"
	s.config.AddHostKey(signer)
	return s, err
}

// Serve accepts connections until the listener is closed. It closes connections beyond the limit immediately.
func (s *Server) Serve(l net.Listener) error {
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		select {
		case s.places <- struct{}{}:
			go func() {
				defer func() { <-s.places }()
				s.connection(c)
			}()
		default:
			c.Close()
		}
	}
}

func (s *Server) connection(c net.Conn) {
	defer c.Close()
	if c.SetDeadline(time.Now().Add(loginTime)) != nil {
		return
	}
	conn, channels, requests, err := ssh.NewServerConn(c, &s.config)
	if err != nil || c.SetDeadline(time.Time{}) != nil {
		return
	}
	go ssh.DiscardRequests(requests)
	for channel := range channels {
		switch channel.ChannelType() {
		case "session":
			go s.session(conn, channel)
		case "direct-tcpip":
			go forward(channel)
		default:
			_ = channel.Reject(ssh.UnknownChannelType, "unsupported channel type") // fails only if the client has disconnected
		}
	}
	conn.Close()
}

// session runs the client's single command.
func (s *Server) session(conn io.Closer, offered ssh.NewChannel) {
	channel, requests, err := offered.Accept()
	if err != nil {
		return
	}
	defer channel.Close()
	for r := range requests {
		if r.Type != "exec" && r.Type != "shell" {
			_ = r.Reply(false, nil) // refuses terminals and environment variables; an error means a disconnect
			continue
		}
		var request struct{ Text string }
		if r.Type == "exec" && ssh.Unmarshal(r.Payload, &request) != nil {
			return
		}
		if r.Reply(true, nil) != nil {
			return
		}
		code := uint32(0)
		if err := s.run(strings.Fields(request.Text), timedChannel{channel, conn, s.stallMax}); err != nil {
			code = 1
			fmt.Fprintln(channel.Stderr(), "panda:", err)
		}
		_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{code})) // fails only if the client has disconnected
		return
	}
}

// timedChannel is a client's channel with a timeout. If the client stalls, its connection is closed, which unblocks the
// command.
type timedChannel struct {
	ssh.Channel
	conn     io.Closer
	stallMax time.Duration
}

func (m timedChannel) Read(b []byte) (n int, err error)  { return m.within(m.Channel.Read, b) }
func (m timedChannel) Write(b []byte) (n int, err error) { return m.within(m.Channel.Write, b) }

func (m timedChannel) within(do func([]byte) (int, error), b []byte) (n int, err error) {
	limit := time.AfterFunc(m.stallMax, func() { m.conn.Close() })
	defer limit.Stop()
	return do(b)
}

// checkedInput reads a client's input, and distinguishes the end of the input from a broken connection. Both give
// io.EOF, but only a client that is still connected answers a keepalive request.
type checkedInput struct{ ssh.Channel }

func (w checkedInput) Read(b []byte) (n int, err error) {
	n, err = w.Channel.Read(b)
	if errors.Is(err, io.EOF) {
		if _, gone := w.SendRequest("keepalive@openssh.com", true, nil); gone != nil {
			err = io.ErrUnexpectedEOF
		}
	}
	return n, err
}

func (s *Server) run(request []string, c ssh.Channel) error {
	if len(request) > 0 {
		for _, w := range commands {
			if w.name != request[0] || len(request) > 1 != w.takes || len(request) > 2 {
				continue
			}
			name := ""
			if w.takes {
				name = request[1]
			}
			return w.run(s.machine, name, checkedInput{c}, c)
		}
	}
	return errors.New("there is no shell here, only these commands:\n" + strings.TrimSuffix(Help(), "\n"))
}

func ownAddress(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// forward connects a client to a loopback port of the machine, such as that of the console and the metrics.
func forward(offered ssh.NewChannel) {
	var want struct {
		Host     string
		Port     uint32
		From     string
		FromPort uint32
	}
	var err error
	if err = ssh.Unmarshal(offered.ExtraData(), &want); err == nil && !ownAddress(want.Host) {
		err = errors.New("only ports of the machine itself can be reached")
	}
	var to net.Conn
	if err == nil {
		to, err = net.DialTimeout("tcp", net.JoinHostPort(want.Host, fmt.Sprint(want.Port)), loginTime)
	}
	if err != nil {
		_ = offered.Reject(ssh.ConnectionFailed, err.Error()) // fails only if the client has disconnected
		return
	}
	defer to.Close()
	channel, requests, err := offered.Accept()
	if err != nil {
		return
	}
	defer channel.Close()
	go ssh.DiscardRequests(requests)
	var both sync.WaitGroup
	both.Go(func() {
		_, _ = io.Copy(to, channel) // either side may disconnect
		_ = to.(*net.TCPConn).CloseWrite()
	})
	both.Go(func() {
		_, _ = io.Copy(channel, to)
		_ = channel.CloseWrite()
	})
	both.Wait()
}
