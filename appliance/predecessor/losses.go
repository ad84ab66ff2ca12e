package predecessor

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
)

const replyBytesMax = 1 << 20

var (
	errLogin           = errors.New("it needs a login")
	errUnauthenticated = errors.New("it needs the login of memcache's text protocol")
)

// A Setting is a value of the successor's configuration.
type Setting struct {
	Value string
	// Edited means that the value comes from a file that has changed since the old process started. The edit then explains
	// any difference from the old process's value.
	Edited bool
}

// A Login is a user with a password.
type Login struct{ User, Password string }

// MemcacheAccess holds the configured settings for connecting to memcache.
type MemcacheAccess struct {
	Listens bool // for the text protocol; the binary one cannot change settings
	HasTLS  bool
	Login   Login // of the text protocol; zero: none
}

// Successor is the configuration of the new process.
type Successor struct {
	Memory    Setting           // the limit in bytes
	Tuning    map[string]string // other rows of memcache's stats settings that commands can change
	Memcache  MemcacheAccess
	OnlyRedis bool // it is panda redis-server
	Redis     RedisAccess

	MySQLLogins         []Login            // to try after root without a password
	Variables           map[string]Setting // MySQL's global variables that clients can set
	DataDir, ReplicaDir string             // the directories of the node's own tables and of a cluster's replicas
}

// Findings describe an upgrade.
type Findings struct {
	Losses   []string // what the old process has or may have, and the successor would lack
	Warnings []string // messages about differences that do not prevent the upgrade
}

type examination struct {
	Successor
	Findings
	listeners map[string][]Listener // by protocol
	metrics   metrics

	losesRedisLogin bool // only the old process needs a login
	loginRejected   bool // Redis rejected a login that the configuration allows
}

// Examine queries the process behind the listeners, and returns what an upgrade would lose.
func Examine(listeners []Listener, next Successor) Findings {
	e := &examination{Successor: next, listeners: byProtocol(listeners)}
	e.metrics = scrape(e.listeners[httpProtocol])
	e.examineMemcache()
	if e.examineRedis(); e.losesRedisLogin {
		e.lose("Redis's login, which the configuration no longer has")
	}
	e.examineMySQL()
	return e.Findings
}

func (e *examination) lose(format string, args ...any) {
	e.Losses = append(e.Losses, fmt.Sprintf(format, args...))
}

func (e *examination) cannotCheck(what string) {
	e.lose("run-time changes of %s, which the old process shows only after a login", what)
}

func (e *examination) compare(name, now string, next Setting) {
	switch {
	case now == next.Value:
	case next.Edited:
		e.Warnings = append(e.Warnings, fmt.Sprintf("%s changes from %q to the configured %q", name, now, next.Value))
	default:
		e.lose("%s = %q, where the configuration has %q", name, now, next.Value)
	}
}

// ask calls the function `question` on each listener of a protocol until one call succeeds. That function must record
// findings only if it succeeds.
func (e *examination) ask(protocol string, question func(net.Conn) error) (answered bool) {
	for _, l := range e.listeners[protocol] {
		if l.talk(question) == nil {
			return true
		}
	}
	return false
}

func (e *examination) examineMemcache() {
	if e.OnlyRedis {
		return
	}
	listeners := e.listeners[memcacheProtocol]
	if e.Memcache.HasTLS {
		listeners = slices.Concat(listeners, e.listeners[""])
	}
	for i, l := range listeners {
		ask := func(login Login) error {
			return l.talk(func(conn net.Conn) error {
				if i >= len(e.listeners[memcacheProtocol]) { // this process holds the listener itself, so nobody else can answer there
					conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
				}
				return e.askMemcache(conn, login)
			})
		}
		// A server that needs no login would store the credentials as an item, so they are sent only after a refusal.
		if err := ask(Login{}); err == nil || errors.Is(err, errUnauthenticated) && ask(e.Memcache.Login) == nil {
			return
		}
	}
	if limit, ok := e.metrics["memcached_limit_bytes"]; ok {
		e.compare("the memory limit", strconv.FormatFloat(limit, 'f', -1, 64), e.Memory)
	}
	if e.Memcache.Listens {
		e.cannotCheck("memcache's settings")
	}
}

func (e *examination) askMemcache(conn net.Conn, l Login) error {
	request := "stats settings\r\n"
	if l.User != "" {
		request = fmt.Sprintf("set login 0 0 %d\r\n%s %s\r\n%s", len(l.User)+1+len(l.Password), l.User, l.Password, request)
	}
	io.WriteString(conn, request)
	conn.(interface{ CloseWrite() error }).CloseWrite() // quit needs the login too
	reply, _ := io.ReadAll(io.LimitReader(conn, replyBytesMax))
	settings := pairs{}
	for line := range strings.Lines(string(reply)) {
		if words := strings.Fields(line); len(words) == 3 && words[0] == "STAT" {
			settings[words[1]] = words[2]
		}
	}
	if strings.HasPrefix(string(reply), "CLIENT_ERROR unauthenticated") {
		return errUnauthenticated
	}
	if settings["maxbytes"] == "" {
		return errLogin
	}
	e.compare("the memory limit", settings["maxbytes"], e.Memory)
	for _, name := range slices.Sorted(maps.Keys(e.Tuning)) {
		if now, ok := settings[name]; ok {
			e.compare("memcache's "+name, now, Setting{e.Tuning[name], e.Memory.Edited})
		}
	}
	return nil
}
