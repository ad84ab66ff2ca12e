package appliance

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"sync"
	"time"
)

// controlTimeout limits how long a client may take to send its upgrade request, or to read a line of the reply.
const controlTimeout = 2 * time.Second

// controlPrefix, followed by a process id, names the abstract Unix socket on which a node accepts upgrade requests.
// Such a socket has no file and disappears with the process.
const controlPrefix = "@panda/upgrade/"

// control receives upgrade requests. It admits only root and the node's own user, who can read the node's memory
// anyway. A nil control receives nothing.
type control struct {
	requests chan upgradeRequest
	listener net.Listener // nil if only SIGUSR2 can request an upgrade
	log      *slog.Logger
	serving  sync.WaitGroup
}

// listenControl opens the control socket if the system has abstract sockets. If a process in another container has the
// same process id and has already bound the socket's name, only SIGUSR2 can request an upgrade.
func listenControl(log *slog.Logger) *control {
	c := &control{requests: make(chan upgradeRequest, 1), log: log}
	if !peersKnown {
		return c
	}
	l, err := net.Listen("unix", controlPrefix+strconv.Itoa(os.Getpid()))
	if err != nil {
		log.Info("panda upgrade will not find this process; use SIGUSR2 instead", "error", err)
		return c
	}
	c.listener = l
	c.serving.Go(c.serve)
	return c
}

// requested delivers requests, one at a time.
func (c *control) requested() <-chan upgradeRequest {
	if c == nil {
		return nil
	}
	return c.requests
}

// request queues an upgrade request from SIGUSR2.
func (c *control) request(r upgradeRequest) {
	select {
	case c.requests <- r:
	default: // a request is already pending
	}
}

// serve handles connections one at a time.
func (c *control) serve() {
	for {
		conn, err := c.listener.Accept()
		if err != nil {
			return
		}
		c.hear(conn.(*net.UnixConn))
	}
}

// hear reads a request. The request then owns the connection and sends its replies there.
func (c *control) hear(conn *net.UnixConn) {
	conn.SetDeadline(time.Now().Add(controlTimeout))
	out := json.NewEncoder(conn)
	uid, _, err := peerOf(conn)
	if err == nil && uid != 0 && uid != os.Geteuid() {
		err = fmt.Errorf("user %d may not upgrade this node: only root and user %d may do so", uid, os.Geteuid())
	}
	var r upgradeRequest
	if err == nil {
		err = json.NewDecoder(io.LimitReader(conn, 64<<10)).Decode(&r)
	}
	if err != nil {
		c.log.Warn("a request for an upgrade was refused", "error", err)
		out.Encode(upgradeReply{Error: err.Error()})
		conn.Close()
		return
	}
	r.reply = func(reply upgradeReply) {
		conn.SetDeadline(time.Now().Add(controlTimeout))
		out.Encode(reply)
		if reply.Step == "" {
			conn.Close()
		}
	}
	select {
	case c.requests <- r:
	default:
		r.notify(upgradeReply{Error: "another upgrade has already been requested"})
	}
}

// close stops accepting requests. A client that waits for a reply sees its connection close.
func (c *control) close() {
	if c != nil && c.listener != nil {
		c.listener.Close()
		c.serving.Wait()
	}
}
