package appliance

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// A process that is started by -d or for an upgrade exchanges these lines with its waiting parent:
//
//	child            parent
//	changes                   the child accepts config.Carried; 1.0.0-rc1 and earlier neither send nor read this
//	login "name"              one of the child's logins (see loginSet)
//	logins                    the child has named all its logins; 1.0.0-rc1 and earlier name none
//	standalone "text"         why the child cannot serve a cluster's tables
//	memory                    the child needs the memory file: stop serving, and save
//	memory items              the same for the memory of a plain cache
//	                 go
//	warning "text"            for the user of panda upgrade
//	loading                   the child is still loading its keys; every release restarts its timeout at any line
//	ready                     all addresses are bound, but no client is served yet
//	                 go
//	serving                   clients are served
//	                 main     (in an upgrade: the service manager knows the new process)
//	failed "text"             the child exits
const (
	sayChanges    = "changes"
	sayLogin      = "login"
	sayLogins     = "logins"
	sayStandalone = "standalone"
	sayWarning    = "warning"
	sayMemory     = "memory"
	sayItems      = "items" // follows sayMemory: use slab.Handover instead of a memory file
	sayLoading    = "loading"
	sayReady      = "ready"
	sayServing    = "serving"
	sayFailed     = "failed"
	sayGo         = "go"
	sayMain       = "main"
)

// parent is the process that waits for this one's start.
type parent struct {
	conn    *os.File
	lines   *bufio.Reader
	upgrade bool // the parent is serving, and will hand over
}

// FailedStart reports an error in the flags or settings to the waiting parent, if there is one. Run reports all other
// errors.
func FailedStart(why string) {
	if p, err := parentFrom(os.Getenv(envParent)); err == nil && p != nil {
		p.failed(errors.New(strings.TrimSpace(why)))
	}
}

// parentFrom opens the connection whose descriptor the environment names:
// "3:daemon" or "3:upgrade".
func parentFrom(text string) (*parent, error) {
	if text == "" {
		return nil, nil
	}
	number, purpose, _ := strings.Cut(text, ":")
	fd, err := strconv.Atoi(number)
	if err != nil || fd <= 2 {
		return nil, fmt.Errorf("%s=%q does not name a descriptor", envParent, text)
	}
	syscall.CloseOnExec(fd)
	conn := os.NewFile(uintptr(fd), "parent")
	return &parent{conn: conn, lines: bufio.NewReader(conn), upgrade: purpose == forUpgrade}, nil
}

// inUpgrade reports whether another process serves until this one takes over.
func (p *parent) inUpgrade() bool { return p != nil && p.upgrade }

// say sends a line to the parent. Errors are ignored, because a parent that has exited is not needed.
func (p *parent) say(word string) {
	if p != nil {
		io.WriteString(p.conn, word+"\n")
	}
}

// newLoadingReporter returns a function that sends sayLoading, at most once per recoveryProgressEvery.
func (p *parent) newLoadingReporter() func() {
	var said time.Time
	return func() {
		if time.Since(said) >= recoveryProgressEvery {
			said = time.Now()
			p.say(sayLoading)
		}
	}
}

// await waits until the parent of an upgrade sends the given word, and reports whether it did.
func (p *parent) await(word string) bool {
	line, err := p.lines.ReadString('\n')
	return err == nil && line == word+"\n"
}

// failed sends the parent the reason why the start failed.
func (p *parent) failed(err error) {
	p.say(sayFailed + " " + strconv.Quote(err.Error()))
	p.close()
}

// close closes the connection to the parent.
func (p *parent) close() {
	if p != nil {
		p.conn.Close()
	}
}
