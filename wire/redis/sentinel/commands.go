package sentinel

import (
	"crypto/subtle"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/command"
)

const (
	errNoMaster  = "ERR No such master with that name"
	errWrongPass = "WRONGPASS invalid username-password pair or user is disabled."
	version      = "7.2.0"
)

// A row describes a command: the minimum and maximum number of its arguments, and its handler.
type row struct {
	least, most int
	run         func(s *session, args []string)
}

const many = requestBytesMax

var commands = map[string]row{
	"auth":         {1, 2, (*session).auth},
	"hello":        {0, 6, (*session).hello},
	"quit":         {0, many, func(s *session, _ []string) { s.reply.OK(); s.closing = true }},
	"ping":         {0, 1, (*session).ping},
	"info":         {0, many, (*session).info},
	"role":         {0, 0, (*session).role},
	"subscribe":    {1, many, func(s *session, args []string) { s.subscribe(0, "subscribe", args) }},
	"psubscribe":   {1, many, func(s *session, args []string) { s.subscribe(1, "psubscribe", args) }},
	"unsubscribe":  {0, many, func(s *session, args []string) { s.unsubscribe(0, "unsubscribe", args) }},
	"punsubscribe": {0, many, func(s *session, args []string) { s.unsubscribe(1, "punsubscribe", args) }},

	// No command shows a client's name or library, so neither is stored.
	"client setname": {1, 1, func(s *session, _ []string) { s.reply.OK() }},
	"client setinfo": {2, 2, func(s *session, _ []string) { s.reply.OK() }},
	"client id":      {0, 0, func(s *session, _ []string) { s.reply.Int(int64(s.id)) }},

	"sentinel myid":                    {0, 0, func(s *session, _ []string) { s.reply.BulkString(s.server.View().Self) }},
	"sentinel masters":                 {0, 0, (*session).masters},
	"sentinel get-master-addr-by-name": {1, 1, (*session).masterAddress},
	"sentinel master":                  {1, 1, ofMaster((*session).writeMaster)},
	"sentinel replicas":                {1, 1, ofMaster((*session).writeReplicas)},
	"sentinel slaves":                  {1, 1, ofMaster((*session).writeReplicas)},
	"sentinel sentinels":               {1, 1, ofMaster((*session).writeSentinels)},
	"sentinel ckquorum":                {1, 1, ofMaster((*session).writeQuorum)},

	// Valkey's names for the same commands.
	"sentinel primaries":                {0, 0, (*session).masters},
	"sentinel get-primary-addr-by-name": {1, 1, (*session).masterAddress},
	"sentinel primary":                  {1, 1, ofMaster((*session).writeMaster)},
}

func (s *session) run(request [][]byte) {
	var args []string
	for _, a := range request[1:] {
		args = append(args, string(a))
	}
	name := strings.ToLower(string(request[0]))
	if (name == "sentinel" || name == "client") && len(args) > 0 {
		name, args = name+" "+strings.ToLower(args[0]), args[1:]
	}
	switch r, known := commands[name]; {
	case command.IsHTTP(request[0]):
		s.closing = true
	case !known:
		s.reply.Error(fmt.Sprintf("ERR unknown command '%.128s'", strings.Join(strings.Fields(name), " ")))
	case len(args) < r.least || len(args) > r.most:
		s.reply.Error("ERR wrong number of arguments for '" + strings.Replace(name, " ", "|", 1) + "' command")
	case !s.authenticated && name != "auth" && name != "hello" && name != "quit":
		s.reply.Error("NOAUTH Authentication required.")
	default:
		r.run(s, args)
	}
}

// logIn reports whether a user and password are correct. If no password is configured, any password is accepted, as for
// a user with nopass.
func (s *session) logIn(user, password string) bool {
	want := s.server.Password
	right := user == s.server.User && (want == "" || subtle.ConstantTimeCompare([]byte(password), []byte(want)) == 1)
	if s.authenticated = s.authenticated || right; !right {
		s.reply.Error(errWrongPass)
	}
	return right
}

func (s *session) auth(args []string) {
	if len(args) == 1 && s.server.Password == "" {
		s.reply.Error("ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?")
		return
	}
	if len(args) == 1 {
		args = []string{"default", args[0]}
	}
	if s.logIn(args[0], args[1]) {
		s.reply.OK()
	}
}

func (s *session) hello(args []string) {
	resp3 := s.reply.RESP3
	if len(args) > 0 {
		if args[0] != "2" && args[0] != "3" {
			s.reply.Error("NOPROTO unsupported protocol version")
			return
		}
		resp3, args = args[0] == "3", args[1:]
	}
	for len(args) > 0 {
		switch option := strings.ToLower(args[0]); {
		case option == "setname" && len(args) >= 2:
			args = args[2:]
		case option != "auth" || len(args) < 3:
			s.reply.Error("ERR Syntax error in HELLO option")
			return
		case !s.logIn(args[1], args[2]):
			return
		default:
			args = args[3:]
		}
	}
	if !s.authenticated {
		s.reply.Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
		return
	}
	w, protocol := &s.reply, int64(2)
	if w.RESP3 = resp3; resp3 {
		protocol = 3
	}
	w.Map(6)
	s.writeStrings("server", "redis", "version", version, "proto")
	w.Int(protocol)
	w.BulkString("id")
	w.Int(int64(s.id))
	s.writeStrings("mode", "sentinel", "modules")
	w.Array(0)
}

func (s *session) writeStrings(list ...string) {
	for _, text := range list {
		s.reply.BulkString(text)
	}
}

func (s *session) ping(args []string) {
	switch {
	case s.subscriptionCount() > 0 && !s.reply.RESP3:
		s.push("pong", strings.Join(args, ""))
	case len(args) > 0:
		s.reply.BulkString(args[0])
	default:
		s.reply.Simple("PONG")
	}
}

func (s *session) subscribe(kind int, word string, names []string) {
	if s.subscriptionCount()+len(names) > subscriptionsMax {
		s.reply.Error("ERR too many subscriptions")
		return
	}
	if v := s.server.View(); s.subscriptionCount() == 0 {
		master, _ := v.master()
		s.announced = master.Redis
	}
	for _, name := range names {
		if !slices.Contains(s.subscriptions[kind], name) {
			s.subscriptions[kind] = append(s.subscriptions[kind], name)
		}
		s.confirm(word, name)
	}
}

func (s *session) unsubscribe(kind int, word string, names []string) {
	if len(names) == 0 {
		names = slices.Clone(s.subscriptions[kind])
	}
	if len(names) == 0 {
		s.reply.Push(3)
		s.reply.BulkString(word)
		s.reply.Null()
		s.reply.Int(int64(s.subscriptionCount()))
	}
	for _, name := range names {
		s.subscriptions[kind] = slices.DeleteFunc(s.subscriptions[kind], func(other string) bool { return other == name })
		s.confirm(word, name)
	}
}

func (s *session) confirm(word, name string) {
	s.reply.Push(3)
	s.writeStrings(word, name)
	s.reply.Int(int64(s.subscriptionCount()))
}

func (s *session) role([]string) {
	v := s.server.View()
	s.reply.Array(2)
	s.reply.BulkString("sentinel")
	if _, ok := v.master(); ok {
		s.reply.Array(1)
		s.reply.BulkString(s.server.Name)
	} else {
		s.reply.Array(0)
	}
}

func (s *session) info([]string) {
	v := s.server.View()
	text := "# Server\r\nredis_version:" + version + "\r\nredis_mode:sentinel\r\nrun_id:" + v.Self + "\r\n\r\n# Sentinel\r\n"
	if master, ok := v.master(); ok {
		status := "ok"
		if master.Down || v.Unsure {
			status = "sdown"
		}
		text += fmt.Sprintf("sentinel_masters:1\r\nsentinel_tilt:0\r\nmaster0:name=%s,status=%s,address=%s,slaves=%d,sentinels=%d\r\n",
			s.server.Name, status, master.Redis, len(v.replicas()), len(v.otherSentinels())+1)
	} else {
		text += "sentinel_masters:0\r\nsentinel_tilt:0\r\n"
	}
	s.reply.Verbatim("txt", text)
}

func (v *View) replicas() []Node {
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n Node) bool { return n.ID == v.Owner || n.Redis == "" })
}

func (v *View) otherSentinels() []Node {
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n Node) bool { return n.ID == v.Self || n.Sentinel == "" })
}

// ofMaster returns a handler for a command whose argument is the master's name.
func ofMaster(write func(s *session, v *View, master Node)) func(*session, []string) {
	return func(s *session, args []string) {
		v := s.server.View()
		if master, ok := v.master(); ok && args[0] == s.server.Name {
			write(s, &v, master)
		} else {
			s.reply.Error(errNoMaster)
		}
	}
}

// masterAddress replies with null while the node is unsure of the master, so that the client asks its next sentinel.
func (s *session) masterAddress(args []string) {
	v := s.server.View()
	master, ok := v.master()
	if !ok || v.Unsure || args[0] != s.server.Name {
		s.reply.NullArray()
		return
	}
	host, port, _ := net.SplitHostPort(master.Redis)
	s.reply.Array(2)
	s.writeStrings(host, port)
}

func (s *session) masters([]string) {
	v := s.server.View()
	if master, ok := v.master(); ok {
		s.reply.Array(1)
		s.writeMaster(&v, master)
	} else {
		s.reply.Array(0)
	}
}

// writeInstance writes the fields that every kind of instance has, followed by the extra fields given.
func (s *session) writeInstance(name, address, role string, n Node, more ...string) {
	host, port, _ := net.SplitHostPort(address)
	if n.Down {
		role = "s_down," + role + ",disconnected"
	}
	fields := append([]string{"name", name, "ip", host, "port", port, "runid", n.ID, "flags", role}, more...)
	s.reply.Map(len(fields) / 2)
	s.writeStrings(fields...)
}

func (s *session) writeMaster(v *View, master Node) {
	master.Down = master.Down || v.Unsure
	s.writeInstance(s.server.Name, master.Redis, "master", master, "role-reported", "master", "config-epoch", strconv.FormatUint(v.Epoch, 10),
		"num-slaves", strconv.Itoa(len(v.replicas())), "num-other-sentinels", strconv.Itoa(len(v.otherSentinels())), "quorum", strconv.Itoa(len(v.Nodes)/2+1))
}

func (s *session) writeReplicas(v *View, master Node) {
	host, port, _ := net.SplitHostPort(master.Redis)
	s.reply.Array(len(v.replicas()))
	for _, n := range v.replicas() {
		link := "ok"
		if n.Down {
			link = "err"
		}
		s.writeInstance(n.Redis, n.Redis, "slave", n, "role-reported", "slave", "master-link-status", link, "master-host", host, "master-port", port, "slave-priority", "100")
	}
}

func (s *session) writeSentinels(v *View, _ Node) {
	s.reply.Array(len(v.otherSentinels()))
	for _, n := range v.otherSentinels() {
		s.writeInstance(n.ID, n.Sentinel, "sentinel", n)
	}
}

func (s *session) writeQuorum(v *View, _ Node) {
	usable := len(slices.DeleteFunc(slices.Clone(v.Nodes), func(n Node) bool { return n.Down }))
	if v.Unsure {
		s.reply.Error("NOQUORUM This node cannot reach a majority of the voters")
		return
	}
	s.reply.Simple(fmt.Sprintf("OK %d usable Sentinels. Quorum and failover authorization can be reached", usable))
}
