package boot

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	notifySocket     = "@panda/machine"
	heartbeatTimeout = 30 * time.Second // like WatchdogSec= in the systemd unit
	stopTime         = 15 * time.Minute // like TimeoutStopSec=
	startTime        = 6 * time.Hour    // like TimeoutStartSec=; includes recovery
	restartDelayMin  = 500 * time.Millisecond
	restartDelayMax  = 5 * time.Second
	dumpTime         = 3 * time.Second // time for a hung node to print its stack traces
	tickTime         = time.Second
	userID           = 65534 // the conventional unprivileged user
)

// A node supervises the server, which runs as a child process.
type node struct {
	program   string
	arguments []string
	user      uint32        // user ID of the child; if 0, the child inherits the user ID of this process
	socket    string        // the socket that receives the child's notifications
	patience  time.Duration // maximum time between heartbeats
	journal   *journal
	served    func()           // called each time the child becomes ready
	failed    func(why string) // called each time the child exits unexpectedly

	status        atomic.Pointer[string]
	notifications chan string
	commands      chan func(*child)
}

// A child is one run of the server.
type child struct {
	process *exec.Cmd
	ended   chan error
	began   time.Time
	last    time.Time // time of the last heartbeat; zero until the child is ready
}

// listen opens the notification socket and starts reading from it.
func (n *node) listen() error {
	n.notifications, n.commands = make(chan string, 16), make(chan func(*child))
	n.say("starting")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: n.socket, Net: "unixgram"})
	if err != nil {
		return err
	}
	go func() {
		b := make([]byte, 4096)
		for {
			size, err := l.Read(b)
			if err != nil {
				return
			}
			for line := range strings.SplitSeq(string(b[:size]), "\n") {
				n.notifications <- line
			}
		}
	}()
	return nil
}

func (n *node) say(status string) { n.status.Store(&status) }

// start starts the program.
func (n *node) start() (*child, error) {
	c := &child{process: exec.Command(n.program, n.arguments...), ended: make(chan error, 1), began: time.Now()}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	p := c.process
	p.Args[0], p.Dir = "panda", "/tmp"
	p.Stdout, p.Stderr = w, w
	p.Env = []string{"HOME=/tmp", "NOTIFY_SOCKET=" + n.socket, fmt.Sprint("WATCHDOG_USEC=", n.patience.Microseconds())}
	if n.user != 0 {
		p.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: n.user, Gid: n.user}}
	}
	if err := p.Start(); err != nil {
		r.Close()
		return nil, err
	}
	go func() {
		n.journal.take(r)
		r.Close()
	}()
	go func() { c.ended <- p.Wait() }()
	return c, nil
}

// run keeps the program running. It calls the `alive` callback periodically for as long as the supervision loop makes
// progress.
func (n *node) run(alive func()) {
	tick := time.NewTicker(tickTime)
	defer tick.Stop()
	wait := restartDelayMin
	for {
		c, err := n.start()
		for err == nil {
			select {
			case err = <-c.ended:
				err = fmt.Errorf("the node has exited: %v", err)
			case line := <-n.notifications:
				n.handleNotification(c, line)
			case do := <-n.commands:
				during(tick, alive, func() { do(c) })
			case <-tick.C:
				alive()
				err = n.killIfHung(c)
			}
		}
		if c != nil && !c.last.IsZero() {
			wait = restartDelayMin
		}
		n.say(err.Error())
		n.failed(err.Error())
		again := time.After(wait)
		for waiting := true; waiting; {
			select {
			case <-again:
				waiting = false
			case <-n.notifications: // discard notifications from the exited child
			case do := <-n.commands:
				during(tick, alive, func() { do(nil) })
			case <-tick.C:
				alive()
			}
		}
		wait = min(2*wait, restartDelayMax)
	}
}

// The function `during` runs the callback `do`, which may take minutes, and keeps calling `alive` in the meantime.
func during(tick *time.Ticker, alive, do func()) {
	done := make(chan struct{})
	go func() {
		do()
		close(done)
	}()
	for {
		select {
		case <-done:
			return
		case <-tick.C:
			alive()
		}
	}
}

// handleNotification handles one line of the sd_notify protocol.
func (n *node) handleNotification(c *child, line string) {
	switch text, _ := strings.CutPrefix(line, "STATUS="); {
	case line == "READY=1":
		c.last = time.Now()
		n.served()
	case line == "WATCHDOG=1":
		c.last = time.Now()
	case text != line:
		n.say(text)
	}
}

// killIfHung kills a node that hangs or does not become ready, after letting it print its stack traces.
func (n *node) killIfHung(c *child) error {
	silent, limit := time.Since(c.last), n.patience
	if c.last.IsZero() {
		silent, limit = time.Since(c.began), startTime
	}
	if silent < limit {
		return nil
	}
	n.journal.say("the node hangs: no heartbeat for %s", silent.Round(time.Second))
	_ = c.process.Process.Signal(syscall.SIGQUIT) // the process may have exited
	select {
	case <-c.ended:
	case <-time.After(dumpTime):
		_ = c.process.Process.Kill()
		<-c.ended
	}
	return errors.New("the node was killed because it hung")
}

// The method `stopped` stops the node, and runs the callback before the node is restarted.
func (n *node) stopped(do func() error) error {
	result := make(chan error)
	n.commands <- func(c *child) {
		if c != nil {
			_ = c.process.Process.Signal(syscall.SIGTERM) // the process may have exited
			late := time.AfterFunc(stopTime, func() {
				n.journal.say("the node did not stop in time; killing it")
				_ = c.process.Process.Kill()
			})
			c.ended <- <-c.ended // put the result back for run, which restarts the node
			late.Stop()
		}
		result <- do()
	}
	return <-result
}
