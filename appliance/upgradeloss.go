package appliance

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/appliance/predecessor"
)

// requesterPrefix and a node's process id are an abstract Unix socket at which panda upgrade listens, because a node of
// 1.0.0-rc1 or earlier relays nothing between that command and the successor. The command sends its UpgradeOptions as a
// line of JSON, and the successor answers with its warnings, one on each line.
const requesterPrefix = "@panda/requester/"

// warningBytesMax is room for the names of thousands of tables.
const warningBytesMax = 1 << 20

func lossError(verb string, losses []string) error {
	return fmt.Errorf("the upgrade %s lose %s. Put settings into the configuration files and copy rows to another table as needed, "+
		"then run panda upgrade --allow-loss", verb, strings.Join(losses, "; "))
}

// checkChanges refuses to lose run-time changes or the rows of MEMORY tables, unless the request allows that.
func (s *succession) checkChanges() error {
	losses := s.node.mysql.UpgradeLosses(s.takesChanges)
	if names := s.node.runtimeChanges().Names(); !s.takesChanges && len(names) > 0 {
		losses = append(losses, "the run-time changes of "+strings.Join(names, ", ")+", which the new program does not take")
	}
	switch {
	case len(losses) == 0:
	case s.request.AllowLoss:
		s.step("WARNING: the upgrade loses %s", strings.Join(losses, "; "))
	default:
		return lossError("would", losses)
	}
	return nil
}

// checkPredecessor is checkChanges in the successor, for an old process that passes no changes on.
func (p *process) checkPredecessor() error {
	if config.IsCarried() {
		return nil
	}
	found, err := p.examinePredecessor()
	if err != nil {
		return err
	}
	requester, options := dialRequester(os.Getppid())
	if requester != nil {
		defer requester.Close()
		if p.config.Flash.On() && !storesItems(&p.config) && !options.WithoutItems {
			return errFlashItems
		}
	}
	warn := func(text string, what []string) {
		if len(what) == 0 {
			return
		}
		text += strings.Join(what, "; ")
		if p.log.Warn(text); requester != nil {
			fmt.Fprintln(requester, text)
		}
	}
	if len(found.Losses) > 0 && !options.AllowLoss {
		return fmt.Errorf("the running release passes no run-time changes on, so %w", lossError("may", found.Losses))
	}
	warn("the upgrade may lose ", found.Losses)
	warn("the previous release shows these only after a login, so they now have their configured values: ", found.Unchecked)
	return nil
}

func (p *process) examinePredecessor() (found predecessor.Findings, err error) {
	c := &p.config
	next := predecessor.Successor{MemoryBytes: c.Memcache.Settings.MaxBytes, OnlyRedis: c.AsRedis, DataDir: c.MySQL.DataDir}
	if next.ReplicaDir, err = replicaDir(&c.Cluster); err != nil {
		return found, err
	}
	if c.Redis.Settings != nil {
		next.RedisPassword = c.Redis.Settings.Text("requirepass")
	}
	if c.MySQL.DataDir != "" {
		options, err := mysqld.ReadBeside(&c.MySQL)
		if err == nil {
			next.Variables, err = options.SettableVariables()
		}
		if err != nil {
			return found, err
		}
	}
	var listeners []predecessor.Listener
	for _, g := range p.launch.sockets {
		if !strings.HasPrefix(g.network, "udp") {
			listeners = append(listeners, predecessor.Listener{Network: g.network, Address: g.address})
		}
	}
	return predecessor.Examine(listeners, next), nil
}

// dialRequester connects to the panda upgrade that root or this user runs for a process. conn is nil if there is none.
func dialRequester(pid int) (conn net.Conn, o UpgradeOptions) {
	conn, err := net.DialTimeout("unix", requesterPrefix+strconv.Itoa(pid), controlTimeout)
	if err != nil {
		return nil, o
	}
	if uid, _, err := peerOf(conn.(*net.UnixConn)); err != nil || uid != 0 && uid != os.Geteuid() {
		conn.Close()
		return nil, o
	}
	conn.SetDeadline(time.Now().Add(controlTimeout))
	line, _ := bufio.NewReader(conn).ReadBytes('\n') // unread bytes would make Close discard the warnings
	json.Unmarshal(line, &o)                         // after a failure, no loss is allowed
	return conn, o
}

// listenAsRequester serves dialRequester for the successor of a process of the user nodeUID. finish ends that, and
// returns the successor's warnings.
func listenAsRequester(pid, nodeUID int, o UpgradeOptions) (finish func() []string, err error) {
	l, err := net.Listen("unix", requesterPrefix+strconv.Itoa(pid))
	if err != nil {
		return func() []string { return nil }, err
	}
	var warnings []string
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if uid, _, err := peerOf(conn.(*net.UnixConn)); err == nil && uid == nodeUID {
				conn.SetDeadline(time.Now().Add(controlTimeout))
				json.NewEncoder(conn).Encode(o)
				text, _ := io.ReadAll(io.LimitReader(conn, warningBytesMax))
				warnings = append(warnings, strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })...)
			}
			conn.Close()
		}
	}()
	return func() []string { l.Close(); <-ended; return warnings }, nil
}
