package predecessor

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
)

// RedisAccess holds the configured credentials for Redis.
type RedisAccess struct {
	Password          string     // requirepass
	Users             [][]string // the words of each ACL line, starting with the user's name
	CertFile, KeyFile string     // of its TLS port
	Open              bool       // the successor needs no login for Redis
	Edited            bool       // Redis's configuration files have changed since the old process started
}

// logins returns the arguments of each AUTH that may succeed. The first element is nil, which means no login.
func (a RedisAccess) logins() [][]string {
	logins := [][]string{nil}
	if a.Password != "" && !slices.ContainsFunc(a.Users, func(words []string) bool { return slices.Index(words, "default") == 0 }) {
		logins = append(logins, []string{a.Password})
	}
	for _, words := range a.Users {
		for _, word := range slices.Backward(words[min(1, len(words)):]) { // resetpass revokes earlier passwords
			if password, ok := strings.CutPrefix(word, ">"); (ok || word == "nopass") && slices.Contains(words, "on") && !slices.Contains(words, "off") {
				logins = append(logins, []string{words[0], password})
				break
			}
		}
	}
	return logins
}

func (e *examination) examineRedis() {
	for _, login := range e.Redis.logins() {
		if e.ask(redisProtocol, func(conn net.Conn) error { return e.askRedis(conn, login) }) || e.OnlyRedis && e.askRedisByTLS(login) {
			return
		}
	}
	switch {
	case e.metrics["redis_up"] == 1:
		e.findRedisChanges(func(command string) bool { return e.metrics[`redis_commands_total{cmd="`+command+`"}`] > 0 })
	case e.loginRejected && !e.Redis.Edited:
		e.lose("Redis's run-time changes, since the old process rejects the configured login")
	case e.listeners[redisProtocol] != nil || e.OnlyRedis:
		e.cannotCheck("Redis's role, users and settings")
	}
}

func (e *examination) askRedisByTLS(login []string) (answered bool) {
	own, err := tls.LoadX509KeyPair(e.Redis.CertFile, e.Redis.KeyFile)
	return err == nil && e.ask("", func(conn net.Conn) error {
		// This process holds the listener itself, so nobody else can answer there.
		return e.askRedis(tls.Client(conn, &tls.Config{Certificates: []tls.Certificate{own}, InsecureSkipVerify: true}), login)
	})
}

func (e *examination) askRedis(conn net.Conn, login []string) error {
	requests := ""
	if login != nil {
		requests = fmt.Sprintf("*%d\r\n$4\r\nAUTH\r\n", 1+len(login))
	}
	for _, word := range login {
		requests += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	io.WriteString(conn, requests+"INFO commandstats\r\nQUIT\r\n") // if that fails, so does the read
	reply, _ := io.ReadAll(io.LimitReader(conn, replyBytesMax))
	if login == nil && e.Redis.Open && bytes.HasPrefix(reply, []byte("-NOAUTH")) {
		e.losesRedisLogin = true
	}
	if bytes.HasPrefix(reply, []byte("-WRONGPASS")) || bytes.HasPrefix(reply, []byte("-NOAUTH")) && e.Redis.Password == "" && e.Redis.Users == nil {
		e.loginRejected = true
	}
	if !bytes.Contains(reply, []byte("# Commandstats")) || !bytes.HasSuffix(reply, []byte("+OK\r\n")) {
		return errLogin
	}
	e.findRedisChanges(func(command string) bool {
		_, calls, found := bytes.Cut(reply, []byte("cmdstat_"+command+":calls="))
		return found && !bytes.HasPrefix(calls, []byte("0"))
	})
	return nil
}

// redisChanges are the commands whose effects are lost when the process exits. CONFIG RESETSTAT is included because it
// erases the evidence of the others.
var redisChanges = []string{"config|set", "config|resetstat", "acl|setuser", "acl|deluser", "replicaof", "slaveof", "failover"}

func (e *examination) findRedisChanges(hasRun func(command string) bool) {
	var commands []string
	for _, command := range redisChanges {
		if hasRun(command) {
			commands = append(commands, strings.ToUpper(strings.ReplaceAll(command, "|", " ")))
		}
	}
	if commands != nil {
		e.lose("Redis's run-time changes, since a client has run %s", strings.Join(commands, ", "))
	}
}
