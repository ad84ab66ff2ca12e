package appliance

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/starter"
	"github.com/pandabeardb/panda/slab"
)

// Environment variables that a panda process passes to the next one.
const (
	envParent  = starter.Variable
	envSockets = "PANDA_SOCKETS" // listeners that are inherited: see givenSocket
	envMemory  = "PANDA_MEMORY"  // the descriptors of slab.Handover's files, separated by a comma
	envItems   = "PANDA_ITEMS"   // config.ItemSettings of the previous process, or AnyItems
	envAgain   = "PANDA_AGAIN"   // set if the process restarted itself: the pending signal, or 0

	forDaemon  = "daemon"  // the parent exits once the child is serving
	forUpgrade = "upgrade" // the parent serves until the child takes over
)

// ownVariables apply only to this process, and are not passed on to its children.
var ownVariables = []string{
	envParent, envSockets, envMemory, envItems, envAgain, config.CarriedVariable, configfiles.Variable,
	"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES",
}

// launch records how this process was started and what it inherited, so that it can start another process in the same
// way.
type launch struct {
	program string   // the path that was invoked; it may now point to another version
	self    string   // the path of the running executable
	args    []string // argv
	dir     string   // the working directory at startup
	env     []string // without ownVariables

	sockets   inheritance    // inherited listeners
	memory    *slab.Handover // the memory being handed over; nil: none
	items     string         // envItems
	parent    *parent        // the process that waits for the start; nil if there is none
	manager   *manager       // systemd or a compatible manager; nil: none
	watchdog  string         // WATCHDOG_USEC, for the next process
	unit      bool           // started by systemd as a unit's main process
	first     bool           // process 1 of a container, whose exit kills all others
	restarted bool           // the process restarted itself, so it has already daemonized if that was requested

	waiting syscall.Signal // a signal that arrived before the restart; 0: none
}

// readLaunch reads the startup variables and removes them from the environment. The caller must close the inherited
// files. startDir is the original working directory, if the process has left it.
func readLaunch(startDir string) (*launch, error) {
	l := &launch{self: os.Args[0], args: credentials.Arguments(), unit: os.Getenv("SYSTEMD_EXEC_PID") == strconv.Itoa(os.Getpid())}
	var err error
	if startDir != "" {
		l.dir = startDir
	} else if l.dir, err = os.Getwd(); err != nil {
		l.dir = "/" // it was removed, or is not accessible
	}
	l.program = programPath(os.Args[0], l.dir)
	if path, err := os.Executable(); err == nil {
		l.self = path
	}
	l.parent, err = parentFrom(os.Getenv(envParent))
	if err != nil {
		return nil, err
	}
	l.items = os.Getenv(envItems)
	if _, err := config.ReadCarried(); err != nil { // this must run before the variable is removed
		return nil, err
	}
	if l.sockets, err = readInheritance(os.Getenv, os.Getpid()); err != nil {
		return nil, err
	}
	if l.memory, err = memoryFrom(os.Getenv(envMemory)); err != nil {
		return nil, err
	}
	l.manager = newManager(os.Getenv("NOTIFY_SOCKET"))
	l.manager.watch(os.Getenv("WATCHDOG_USEC"), os.Getenv("WATCHDOG_PID"), os.Getpid())
	l.watchdog = os.Getenv("WATCHDOG_USEC")
	if again := os.Getenv(envAgain); again != "" {
		number, _ := strconv.Atoi(again)
		l.restarted, l.waiting = true, syscall.Signal(number)
	}
	l.first = os.Getpid() == 1
	for _, name := range ownVariables {
		os.Unsetenv(name)
	}
	l.env = os.Environ()
	return l, nil
}

// programPath finds the program as a shell would. It does not resolve symbolic links, so an upgrade follows a link that
// now points to another version.
func programPath(name, dir string) string {
	if path, err := exec.LookPath(name); err == nil || errors.Is(err, exec.ErrDot) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		return path
	}
	return name
}

// A child is a process that this process started. It runs the same program.
type child struct {
	process *os.Process
	conn    *os.File   // the connection to the child
	ended   chan error // receives its exit status once
}

// childOptions are the parameters for starting a child.
type childOptions struct {
	program string
	purpose string         // forDaemon, forUpgrade
	sockets []*givenSocket // to be inherited
	memory  *slab.Handover // likewise; nil: none
	items   string         // envItems
	carried *os.File       // see writeCarried; nil: none
	session bool           // in a session of its own
}

// start starts the program again as a child process, and keeps a connection to the child.
func (l *launch) start(o childOptions) (*child, error) {
	streams, err := saveStreams(o.purpose)
	if err != nil {
		return nil, err
	}
	defer streams.Close()
	pair, err := connectedPair()
	if err != nil {
		return nil, err
	}
	files := []uintptr{0, 1, 2, uintptr(pair[1])}
	env := append(slices.Clone(l.env), envParent+"="+strconv.Itoa(len(files)-1)+":"+o.purpose)
	if len(o.sockets) > 0 {
		var list []string
		for _, s := range o.sockets {
			list = append(list, s.described(len(files)))
			files = append(files, uintptr(s.fd))
		}
		env = append(env, envSockets+"="+strings.Join(list, ","))
	}
	if o.memory != nil {
		env = append(env, describedMemory(len(files), len(files)+1))
		files = append(files, o.memory.Arena.Fd(), o.memory.Metadata.Fd())
	}
	if o.carried != nil {
		env, files = append(env, describedCarried(len(files))), append(files, o.carried.Fd())
	}
	if streams != nil {
		env, files = append(env, configfiles.Environment(len(files))), append(files, streams.Fd())
	}
	attributes := syscall.ProcAttr{Dir: l.dir, Env: append(append(env, envItems+"="+o.items), l.managed()...), Files: files}
	if o.session {
		attributes.Sys = &syscall.SysProcAttr{Setsid: true}
	} else if o.purpose == forUpgrade && l.manager != nil {
		attributes.Sys = asChildOfSystemd()
	}
	pid, _, err := syscall.StartProcess(o.program, l.args, &attributes) // os.StartProcess would make the sockets blocking
	syscall.Close(pair[1])
	conn := os.NewFile(uintptr(pair[0]), "child")
	if err != nil {
		conn.Close()
		return nil, &os.PathError{Op: "start", Path: o.program, Err: err}
	}
	process, err := os.FindProcess(pid)
	if err != nil {
		conn.Close()
		return nil, err
	}
	c := &child{process: process, conn: conn, ended: make(chan error, 1)}
	go c.wait() // ends with the process
	return c, nil
}

// saveStreams returns a file with the configuration that a child cannot read again, or nil if there is none.
func saveStreams(purpose string) (*os.File, error) {
	data, err := configfiles.SavedStreams(purpose == forDaemon)
	if data == nil || err != nil {
		return nil, err
	}
	f, err := newAnonymousFile("panda-configuration")
	if err != nil {
		return nil, err
	}
	if _, err := f.Write(data); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// managed returns the systemd variables for the next process.
func (l *launch) managed() []string {
	if l.manager == nil {
		return nil
	}
	return []string{"NOTIFY_SOCKET=" + l.manager.address, "WATCHDOG_USEC=" + l.watchdog}
}

func (c *child) wait() {
	state, err := c.process.Wait()
	for errors.Is(err, syscall.ECHILD) && c.process.Signal(syscall.Signal(0)) == nil { // see asChildOfSystemd
		time.Sleep(10 * time.Millisecond)
	}
	if err == nil && !state.Success() {
		err = &exec.ExitError{ProcessState: state}
	}
	c.ended <- err
}

// connectedPair returns two connected sockets that no other child inherits.
func connectedPair() (pair [2]int, err error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	pair, err = syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return pair, os.NewSyscallError("socketpair", err)
	}
	for _, fd := range pair {
		syscall.CloseOnExec(fd)
	}
	err = os.NewSyscallError("fcntl", syscall.SetNonblock(pair[0], true)) // so that our end supports deadlines
	return pair, err
}
