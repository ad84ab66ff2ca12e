package appliance

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/slab"
)

// In an upgrade, the successor inherits the node's listeners, so the kernel accepts connections throughout.
//
//	node                      successor
//	starts it           ->    reads flags and files, binds new addresses, adopts the rest
//	                    <-    ready
//	go                  ->    serves
//	                    <-    serving
//	stops accepting, answers its connected clients, exits
//
// If the successor fails to start, the node has never stopped serving.
//
// Only one process can use a memory file, so the order is different if the node has such a file:
//
//	                    <-    memory
//	stops accepting, answers its connected clients, saves
//	go                  ->    takes the memory over, ready, serving
//	exits
//
// New connections wait in the kernel meanwhile, and signals are held for the process that will serve. If the
// successor fails after this point, the node restarts itself with the configuration that it had.

const (
	// successorTimeout is how long a successor may take to send its next line. It may need to resolve names, or to take
	// over a memory file of many gigabytes. Loading the keys may take longer, so the successor sends sayLoading meanwhile.
	successorTimeout = 2 * time.Minute

	// putBackTimeout is how long a failed successor may take to save the memory that it took over. Several gigabytes
	// take about a second; the margin is for a busy machine.
	putBackTimeout = 30 * time.Second

	// killTimeout is how long a killed successor may take to exit.
	killTimeout = 5 * time.Second
)

// Errors of an upgrade.
var (
	errAbandoned = errors.New("the old process is no longer waiting to hand over")
	errSuccessor = errors.New("the new process did not start serving")
	errUnit      = errors.New("systemd would treat the exit of this process as the end of the service: " +
		"the unit needs Type=notify, or PIDFile= and -P")
	errStreamLost = errors.New("the old release cannot pass on a configuration from standard input or a pipe; restart the server instead")
	errFirst      = errors.New("this is the first process of its container, so its exit would stop the container; start a container of the new image instead")
)

// upgradeRequest asks for an upgrade.
type upgradeRequest struct {
	Binary string `json:"binary,omitempty"` // "": the path under which the node was started
	// WithoutItems lets a successor that cannot take over the items start without them.
	WithoutItems bool               `json:"without_items,omitempty"`
	AllowLoss    bool               `json:"allow_loss,omitempty"` // see checkChanges
	reply        func(upgradeReply) // nil: progress is only logged
}

// upgradeReply is one line of the reply to an upgrade request.
type upgradeReply struct {
	Step  string `json:"step,omitempty"`  // the current step
	PID   int    `json:"pid,omitempty"`   // on success: the process that now serves
	Error string `json:"error,omitempty"` // on failure
}

func (r *upgradeRequest) notify(reply upgradeReply) {
	if r.reply != nil {
		r.reply(reply)
	}
}

// succession is an upgrade in progress.
type succession struct {
	*process
	request upgradeRequest
	child   *child
	lines   chan string
	changes config.Carried // what clients had changed when the successor was started
	carried *os.File       // the file that passes those changes to the successor
	left    bool           // this node has stopped
	memory  *slab.Handover // offered to the successor; nil: nothing
	spare   []*givenSocket // duplicates of the listeners, for a restart of this process
	waiting syscall.Signal // a signal that arrived after the node stopped, and is held for the next process; 0: none

	takesChanges bool     // the successor has announced that it reads the file of run-time changes
	logins       []string // the logins that the successor has named
	knowsLogins  bool     // the successor has named all its logins
	releaseSlave func()   // releases the slave, which checkChanges has put on hold; may be nil
}

// step logs a step and reports it to the requester.
func (s *succession) step(text string, args ...any) {
	text = fmt.Sprintf(text, args...)
	s.log.Info("upgrade", "step", text)
	s.request.notify(upgradeReply{Step: text})
}

// upgrade hands over to a new process, and reports whether that process is serving. If it returns a signal that arrived
// during the upgrade, the caller must handle that signal.
func (p *process) upgrade(r upgradeRequest) (signal os.Signal, over bool) {
	s := &succession{process: p, request: r, lines: make(chan string, 8)}
	signal, err := s.run()
	if err == nil {
		r.notify(upgradeReply{PID: s.child.process.Pid})
		return nil, true
	}
	p.log.Error("no upgrade: this process continues to serve", "error", err)
	r.notify(upgradeReply{Error: err.Error()})
	return signal, false
}

// run starts the successor and handles its messages.
func (s *succession) run() (os.Signal, error) {
	if s.launch.unit && s.launch.manager == nil && s.config.PIDFile == "" {
		return nil, errUnit
	}
	if s.launch.first {
		return nil, errFirst
	}
	program := s.request.Binary
	if program == "" {
		program = s.launch.program
	}
	var err error
	s.memory = s.offerMemory()
	defer func() { closeMemory(s.memory) }()
	items := s.config.ItemSettings()
	s.changes = s.node.runtimeChanges()
	if s.request.reply == nil || s.request.WithoutItems || s.node.store == nil || s.node.store.Stats().Items == 0 { // as in checkLoss
		items = config.AnyItems
	} else if s.config.Persist.On() {
		s.changes.DataFolder = s.config.Persist.Folder
	} else {
		s.changes.MemoryFile, s.changes.Flash = s.config.MemoryFile, s.config.Flash
	}
	if s.carried, err = writeCarried(s.changes); err != nil {
		return nil, err
	}
	defer s.carried.Close()
	defer func() {
		if s.node.freezeChanges(s.left); s.releaseSlave != nil {
			s.releaseSlave()
		}
	}()
	keepPollersFromChildren()
	s.child, err = s.launch.start(childOptions{program: program, purpose: forUpgrade, sockets: s.node.handover(), memory: s.memory, items: items, carried: s.carried})
	if err != nil {
		return nil, err
	}
	defer s.child.conn.Close()
	s.step("started %s as process %d", program, s.child.process.Pid)
	go s.child.read(s.lines) // ends with the connection
	for {
		select {
		case line, ok := <-s.lines:
			if !ok {
				line = sayFailed
			}
			if served, err := s.hear(line); served || err != nil {
				return nil, err
			}
		case <-time.After(successorTimeout):
			return nil, s.giveUp(fmt.Errorf("%w within %s", errSuccessor, successorTimeout))
		case signal := <-s.signals:
			switch {
			case !ends(signal):
			case s.left:
				s.keep(signal)
			default:
				return signal, s.giveUp(fmt.Errorf("%w before the old process received %s", errSuccessor, signalName(signal)))
			}
		}
	}
}

// read sends the successor's lines to the channel.
func (c *child) read(lines chan<- string) {
	defer close(lines)
	for r := bufio.NewScanner(c.conn); r.Scan(); {
		lines <- r.Text()
	}
}

// say sends a line to the successor. If the successor has died, the next read detects that.
func (c *child) say(word string) { c.conn.WriteString(word + "\n") }

// hear handles a line from the successor, and reports whether the successor is serving.
func (s *succession) hear(line string) (served bool, err error) {
	word, text, _ := strings.Cut(line, " ")
	if (word == sayMemory || word == sayReady) && !s.left {
		if s.node.freezeChanges(true); !s.node.runtimeChanges().HasSameKeyspace(s.changes) {
			return false, s.giveUp(errChangedMeanwhile)
		}
		if err := s.checkChanges(); err != nil {
			return false, s.giveUp(err)
		}
	}
	unquoted, _ := strconv.Unquote(text) // "" unless the text is quoted
	switch word {
	case sayChanges:
		s.takesChanges = true
	case sayLogin:
		s.logins = append(s.logins, unquoted)
	case sayLogins:
		s.knowsLogins = true
	case sayStandalone:
		if s.node.servesClusterTables() {
			return false, s.giveUp(errors.New(unquoted))
		}
	case sayWarning:
		s.step("WARNING: %s", unquoted)
	case sayMemory:
		if text == sayItems {
			s.node.next = s.memory
		} else if err := s.checkLoss(); err != nil {
			return false, s.giveUp(err)
		}
		if err := s.keepListeners(); err != nil {
			s.node.next = nil
			return false, s.giveUp(err)
		}
		s.step("transferring the memory: new connections wait")
		s.leave("the memory was not saved cleanly")
		s.child.say(sayGo)
	case sayReady:
		if err := s.checkLoss(); err != nil {
			return false, s.giveUp(err)
		}
		s.child.say(sayGo)
	case sayServing:
		s.launch.manager.notify("MAINPID=" + strconv.Itoa(s.child.process.Pid))
		s.child.say(sayMain)
		s.step("process %d serves", s.child.process.Pid)
		if !s.left {
			s.leave("the old process did not stop cleanly") // this cannot be undone
		}
		s.passOn()
		return true, nil
	case sayFailed:
		reason := cmp.Or(unquoted, "it exited without reporting an error; see its log")
		return false, s.giveUp(fmt.Errorf("%w: %s", errSuccessor, reason))
	}
	return false, nil
}

// keepListeners duplicates the listeners, in case the successor fails after this node has stopped.
func (s *succession) keepListeners() error {
	for _, g := range s.node.handover() {
		fd, err := unix.FcntlInt(uintptr(g.fd), unix.F_DUPFD_CLOEXEC, 3)
		if err != nil {
			for _, kept := range s.spare {
				unix.Close(kept.fd)
			}
			s.spare = nil
			return os.NewSyscallError("fcntl", err)
		}
		spare := *g
		spare.fd = fd
		s.spare = append(s.spare, &spare)
	}
	return nil
}

// leave stops this node. If that fails, it logs the error with the message given in `complaint`.
func (s *succession) leave(complaint string) {
	s.left = true
	s.node.drainMySQL()
	s.warnOfLosses()
	last, addTableState, hasMySQL := s.node.runtimeChanges(), s.node.mysql.TableState(), s.node.mysql != nil
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if err := s.node.leave(ctx); err != nil {
		s.log.Warn(complaint, "error", err)
		if errors.Is(err, ErrSave) || errors.Is(err, ErrPersist) {
			s.step("WARNING: the new process may lack items, because the old one could not save them: %v", err)
		}
	}
	if addTableState(&last); hasMySQL { // the successor waits for the data directory
		if err := last.Write(s.carried); err != nil {
			s.step("WARNING: recent changes to MySQL's variables and the rows of MEMORY tables were not transferred to the new process: %v", err)
		}
	}
}

// ends reports whether a signal stops the node.
func ends(signal os.Signal) bool { return signal != syscall.SIGHUP && signal != syscall.SIGUSR2 }

// keep remembers the first signal that arrives while no process can handle it.
func (s *succession) keep(signal os.Signal) {
	if s.waiting == 0 {
		s.waiting = signal.(syscall.Signal)
		s.step("%s is deferred until the upgrade has ended", signalName(signal))
	}
}

// keepAll calls `keep` for all pending signals.
func (s *succession) keepAll() {
	for {
		select {
		case signal := <-s.signals:
			if ends(signal) {
				s.keep(signal)
			}
		default:
			return
		}
	}
}

// passOn forwards to the successor a signal that arrived while neither process was serving.
func (s *succession) passOn() {
	s.keepAll()
	if s.waiting != 0 {
		s.child.process.Signal(s.waiting)
	}
}

// endsWithin waits for the child to exit, and reports whether it exited in time.
func (c *child) endsWithin(timeout time.Duration) bool {
	select {
	case <-c.ended:
		return true
	case <-time.After(timeout):
		return false
	}
}

// giveUp stops a successor that has failed. If this node has already stopped, the node restarts itself. Before the
// restart, giveUp closes the connection, which makes the successor save any memory that it took over.
func (s *succession) giveUp(why error) error {
	if s.left {
		s.child.conn.Close()
	}
	if !s.left || !s.child.endsWithin(putBackTimeout) {
		s.child.process.Kill()
		s.child.endsWithin(killTimeout)
	}
	if !s.left {
		return why
	}
	s.log.Error("upgrade failed after the memory was saved: this process restarts", "error", why)
	s.keepAll()
	s.request.notify(upgradeReply{Error: why.Error() + "; the old process restarts"})
	return s.launch.again(s.spare, s.memory, s.waiting, s.carried)
}

// again replaces this process with a new run of the same program. The new run handles any waiting signal as soon as it
// starts serving. This function returns only on failure.
func (l *launch) again(sockets []*givenSocket, memory *slab.Handover, waiting syscall.Signal, carried *os.File) error {
	var list []string
	for _, g := range sockets {
		if _, err := unix.FcntlInt(uintptr(g.fd), unix.F_SETFD, 0); err != nil {
			return os.NewSyscallError("fcntl", err)
		}
		list = append(list, g.described(g.fd))
	}
	env := append(append(l.env, l.managed()...), envSockets+"="+strings.Join(list, ","), envAgain+"="+strconv.Itoa(int(waiting)))
	if carried != nil {
		if _, err := unix.FcntlInt(carried.Fd(), unix.F_SETFD, 0); err != nil {
			return os.NewSyscallError("fcntl", err)
		}
		env = append(env, describedCarried(int(carried.Fd())))
	}
	if memory != nil {
		fds := [...]uintptr{memory.Arena.Fd(), memory.Metadata.Fd()}
		for _, fd := range fds {
			if _, err := unix.FcntlInt(fd, unix.F_SETFD, 0); err != nil {
				return os.NewSyscallError("fcntl", err)
			}
		}
		env = append(env, describedMemory(int(fds[0]), int(fds[1])))
	}
	if f, err := newAnonymousFile("panda-configuration"); err == nil { // after a failure, the restart reads the files on disk
		defer f.Close()
		err := configfiles.Save(f)
		if err == nil {
			_, err = unix.FcntlInt(f.Fd(), unix.F_SETFD, 0)
		}
		if err == nil {
			env = append(env, configfiles.Environment(int(f.Fd())))
		}
	}
	if err := os.Chdir(l.dir); err != nil {
		return err
	}
	program := "/proc/self/exe"
	if _, err := os.Lstat(program); err != nil {
		program = l.self
	}
	err := syscall.Exec(program, l.args, env)
	panic("FATAL: the old program cannot be restarted: " + err.Error())
}

// awaitMemory runs in the successor. If only one process can use the node's files, awaitMemory asks the old process to
// release them.
func (p *process) awaitMemory() error {
	if !p.launch.parent.inUpgrade() {
		return nil
	}
	closeLeakedConnections()
	if err := errors.Join(p.config.Succeed(p.launch.items), checkCarriedFolder(&p.config), checkCarriedMemory(&p.config), checkMySQL(&p.config.MySQL)); err != nil {
		return err
	}
	logins, err := configuredLogins(p.config, p.launch.sockets)
	if err != nil {
		return err
	}
	if configfiles.HasEmptyStream() && !config.IsCarried() {
		return errStreamLost
	}
	if err := p.checkPredecessor(logins); err != nil {
		return err
	}
	p.launch.parent.say(sayChanges)
	p.launch.parent.sayLogins(logins)
	if err := checkMySQLForCluster(&p.config.MySQL); err != nil { // only the old process knows whether this matters
		p.launch.parent.say(sayStandalone + " " + strconv.Quote(err.Error()))
	}
	if !exclusive(&p.config) && (p.config.MySQL.DataDir == "" || p.launch.memory != nil) { // in a memory handover, takeMemory sends the request
		return nil
	}
	p.launch.parent.say(sayMemory)
	if !p.launch.parent.await(sayGo) {
		return errAbandoned
	}
	return nil
}

// leave is like Stop, but another process continues with the listeners and the memory file.
func (n *Node) leave(ctx context.Context) error {
	n.saveAtEnd()
	if n.admin != nil {
		n.admin.Close() // the next process answers there
	}
	return n.end(ctx, n.net.Leave)
}
