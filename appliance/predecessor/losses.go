package predecessor

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
)

const replyBytesMax = 1 << 20

// Successor is what the new process is configured with.
type Successor struct {
	MemoryBytes   int64
	OnlyRedis     bool // it is panda redis-server
	RedisPassword string

	Variables           map[string]string // MySQL's global ones that clients can set
	DataDir, ReplicaDir string            // of its own tables, and of a cluster's
}

// Findings describe an upgrade in phrases.
type Findings struct {
	Losses    []string // what the old process has, or may have, and its successor would lack
	Unchecked []string // what only a login would show
}

type examination struct {
	Successor
	Findings
	listeners map[string][]Listener // by protocol
	metrics   metrics
}

// Examine asks the process behind the listeners.
func Examine(listeners []Listener, next Successor) Findings {
	e := &examination{Successor: next, listeners: byProtocol(listeners)}
	e.metrics = scrape(e.listeners[httpProtocol])
	if !e.OnlyRedis && !e.ask(memcacheProtocol, e.askMemcache) {
		if limit, ok := e.metrics["memcached_limit_bytes"]; ok {
			e.compareMemory(int64(limit))
		} else {
			e.Unchecked = append(e.Unchecked, "the memory limit")
		}
	}
	switch {
	case e.ask(redisProtocol, e.askRedis):
	case e.metrics["redis_up"] == 1:
		e.findRedisChanges(func(command string) bool { return e.metrics[`redis_commands_total{cmd="`+command+`"}`] > 0 })
	case e.OnlyRedis || e.listeners[redisProtocol] != nil:
		e.lose("whatever clients have changed in Redis, which cannot be asked without its login or TLS")
	}
	switch {
	case e.ask(mysqlProtocol, e.askMySQL):
	case e.metrics["mysql_up"] == 1:
		e.readMySQLMetrics()
	case e.listeners[mysqlProtocol] != nil:
		e.lose("MySQL's SET GLOBAL and MEMORY rows, since it cannot be asked without its login")
	}
	return e.Findings
}

func (e *examination) lose(format string, args ...any) {
	e.Losses = append(e.Losses, fmt.Sprintf(format, args...))
}

// ask tries the listeners of a protocol until one answers. question records findings only if it succeeds.
func (e *examination) ask(protocol string, question func(net.Conn) error) (answered bool) {
	for _, l := range e.listeners[protocol] {
		if l.talk(question) == nil {
			return true
		}
	}
	return false
}

var (
	errLogin = errors.New("it needs a login")
	maxBytes = regexp.MustCompile(`STAT maxbytes (\d+)\r\n`)
)

func (e *examination) askMemcache(conn net.Conn) error {
	io.WriteString(conn, "stats settings\r\n")
	conn.(interface{ CloseWrite() error }).CloseWrite() // quit needs the login too
	reply, _ := io.ReadAll(io.LimitReader(conn, replyBytesMax))
	match := maxBytes.FindSubmatch(reply)
	if match == nil {
		return errLogin
	}
	limit, err := strconv.ParseInt(string(match[1]), 10, 64)
	if err == nil {
		e.compareMemory(limit)
	}
	return err
}

func (e *examination) compareMemory(limit int64) {
	if limit != e.MemoryBytes {
		e.lose("the memory limit of %d bytes, where the configuration has %d", limit, e.MemoryBytes)
	}
}

func (e *examination) askRedis(conn net.Conn) error {
	if e.RedisPassword != "" {
		fmt.Fprintf(conn, "*2\r\n$4\r\nAUTH\r\n$%d\r\n%s\r\n", len(e.RedisPassword), e.RedisPassword)
	}
	io.WriteString(conn, "INFO commandstats\r\nQUIT\r\n")
	reply, err := io.ReadAll(io.LimitReader(conn, replyBytesMax))
	if err != nil || !bytes.Contains(reply, []byte("# Commandstats")) {
		return errLogin
	}
	e.findRedisChanges(func(command string) bool {
		_, calls, found := bytes.Cut(reply, []byte("cmdstat_"+command+":calls="))
		return found && !bytes.HasPrefix(calls, []byte("0"))
	})
	return nil
}

// redisChanges are the commands whose effect ends with the process. CONFIG RESETSTAT hides the others.
var redisChanges = []string{"config|set", "config|resetstat", "acl|setuser", "acl|deluser", "replicaof", "slaveof", "failover"}

func (e *examination) findRedisChanges(hasRun func(command string) bool) {
	var commands []string
	for _, command := range redisChanges {
		if hasRun(command) {
			commands = append(commands, strings.ToUpper(strings.ReplaceAll(command, "|", " ")))
		}
	}
	if commands != nil {
		e.lose("Redis's run-time changes, since it has run %s", strings.Join(commands, ", "))
	}
}
