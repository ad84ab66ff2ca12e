package redis

import (
	"crypto/rand"
	"encoding/hex"
	"math"
	"net/netip"

	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/command"
	"github.com/pandabeardb/panda/wire/redis/replication"
	"github.com/pandabeardb/panda/wire/redis/resp"
)

const errProtected = "DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. " +
	"In this mode connections are only accepted from the loopback interface. If you want to connect from external computers, " +
	"set a password (requirepass), or turn protected-mode off if the server cannot be reached from outside."

const errWrongPass = "WRONGPASS invalid username-password pair or user is disabled."

func newRunID() string {
	var b [20]byte
	_, _ = rand.Read(b[:])
	return hex.EncodeToString(b[:])
}

// protectedModeAdmits reports whether protected mode admits a peer.
func (s *session) protectedModeAdmits(peer wire.Peer) bool {
	srv := s.worker.server
	if !srv.conf.On("protected-mode") || !s.user.Open() || peer.Network == "unix" {
		return true
	}
	at, err := netip.ParseAddrPort(peer.Remote)
	return err != nil || at.Addr().Unmap().IsLoopback()
}

// The method `limits` applies the client's current limits to its request parser.
func (s *session) limits() { s.Limit(&s.request) }

// followerBulkMax replaces proto-max-bulk-len for a master's commands.
const followerBulkMax = min(1<<40, math.MaxInt/2)

// Limit applies the client's current limits to `input`. This method and the following ones are for cluster/forward,
// which reads requests before the session does.
func (s *session) Limit(input *resp.Request) {
	k := &s.worker.server.knobs
	input.MaxBulk, input.MaxQuery, input.Unauthenticated = int(k.maxBulk.Load()), int(k.maxQuery.Load()), !s.authenticated
	if s.follows { // a RESTORE contains a whole key
		input.MaxBulk, input.MaxQuery = followerBulkMax, 0
	}
}

// MaxSparseBytes returns hll-sparse-max-bytes.
func (s *session) MaxSparseBytes() int { return bounded(s.worker.server.knobs.sparseBytes.Load()) }

// MaxString returns proto-max-bulk-len. The limit does not apply to a master or an append-only file.
func (s *session) MaxString() int64 {
	if s.follows {
		return never
	}
	return s.worker.server.knobs.maxBulk.Load()
}

// IsReplaying reports whether the commands come from a master or an append-only file.
func (s *session) IsReplaying() bool { return s.follows }

// Known reports whether the client is authenticated and admitted by protected mode.
func (s *session) Known() bool { return s.authenticated && !s.denied }

// Waits reports whether a command is blocked or postponed, so that the session consumes no input.
func (s *session) Waits() bool { return s.waits() }

// Partial reports whether the session has read only part of a long request.
func (s *session) Partial() bool { return s.request.Partial() }

// Replica returns the server's replication state. Package replication calls it.
func (s *session) Replica() *replication.State { return s.worker.server.replica }

// Relay returns the master set by ShowAsReplica, or nil. Package replication calls it.
func (s *session) Relay() *replication.Relay { return s.relay }

// ShowAsReplica makes this client see the server as a replica of the given master. It is for clients that have
// connected through another node.
func (s *session) ShowAsReplica(host string, port int) {
	s.relay = &replication.Relay{Host: host, Port: port}
}

// replicaRefuses returns the error with which a replica refuses a command with these flags, or "".
func (s *session) replicaRefuses(flags command.Flags) string {
	if srv := s.worker.server; !s.follows {
		return srv.replica.Refuses(flags, srv.knobs.readOnly.Load(), srv.knobs.stale.Load())
	}
	return ""
}

// login authenticates the client as a user. It returns false if the name or password is wrong.
func (s *session) login(name, password string) bool {
	srv := s.worker.server
	if srv.replica.IsFollower(name, password) {
		s.user, s.authenticated, s.denied, s.follows = acl.New(srv.table).Default(), true, false, true
		s.shown.follows.Store(true)
		s.limits()
		return true
	}
	u := srv.users.Authenticate(name, password)
	if u == nil || !s.setUser(u) {
		s.logRefusalAs(name)
		return false
	}
	s.authenticated = true
	s.limits()
	return true
}

func auth(c *command.Call) {
	s := of(c)
	if len(c.Args) > 3 {
		c.Syntax()
		return
	}
	name, password := "default", string(c.Args[len(c.Args)-1])
	if len(c.Args) == 3 {
		name = string(c.Args[1])
	} else if u := s.worker.server.users.Default(); u.Open() {
		c.Error("ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?")
		return
	}
	if !s.login(name, password) {
		c.Error(errWrongPass)
		return
	}
	c.OK()
}

func hello(c *command.Call) {
	s := of(c)
	dialect := int64(0)
	if len(c.Args) > 1 {
		var ok bool
		if dialect, ok = resp.ParseInt(c.Args[1]); !ok {
			c.Error("ERR Protocol version is not an integer or out of range")
			return
		}
		if dialect != 2 && dialect != 3 {
			c.Error("NOPROTO unsupported protocol version")
			return
		}
	}
	var name []byte
	for i := 2; i < len(c.Args); i++ {
		left := len(c.Args) - i - 1
		switch {
		case c.Is(i, "auth") && left >= 2:
			if !s.login(string(c.Args[i+1]), string(c.Args[i+2])) {
				c.Error(errWrongPass)
				return
			}
			i += 2
		case c.Is(i, "setname") && left >= 1:
			i++
			if name = c.Args[i]; !nameOK(name) {
				c.Error(errName)
				return
			}
		default:
			c.Error("ERR Syntax error in HELLO option '" + c.Word(i) + "'")
			return
		}
	}
	if !s.authenticated {
		c.Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
		return
	}
	if name != nil {
		text := string(name)
		s.shown.name.Store(&text)
	}
	if dialect != 0 {
		s.setProtocol(c, dialect == 3)
	}
	c.Map(7)
	for _, pair := range [][2]string{{"server", "redis"}, {"version", s.worker.server.conf.RedisVersion()}} {
		c.BulkString(pair[0])
		c.BulkString(pair[1])
	}
	c.BulkString("proto")
	c.Int(map[bool]int64{false: 2, true: 3}[s.resp3])
	c.BulkString("id")
	c.Int(s.id)
	for _, pair := range [][2]string{{"mode", s.worker.mode()}, {"role", s.worker.server.replica.Role(s.relay)}} {
		c.BulkString(pair[0])
		c.BulkString(pair[1])
	}
	c.BulkString("modules")
	c.Array(0)
}

// setProtocol selects RESP2 or RESP3, starting with the current reply.
func (s *session) setProtocol(c *command.Call, resp3 bool) {
	s.resp3, c.RESP3 = resp3, resp3
	s.shown.resp3.Store(resp3)
}

func ping(c *command.Call) {
	s := of(c)
	switch {
	case len(c.Args) > 2:
		c.WrongNumber()
	case s.subs.any() && !s.resp3:
		c.Array(2)
		c.BulkString("pong")
		if len(c.Args) == 2 {
			c.Bulk(c.Args[1])
		} else {
			c.BulkString("")
		}
	case len(c.Args) == 2:
		c.Bulk(c.Args[1])
	default:
		c.Simple("PONG")
	}
}

func echo(c *command.Call) { c.Bulk(c.Args[1]) }

func quit(c *command.Call) {
	of(c).closing = true
	c.OK()
}

func selectDB(c *command.Call) {
	s := of(c)
	n, ok := c.IntArg(1)
	if !ok {
		return
	}
	if n != 0 && s.InCluster() {
		c.Error(errSelectInCluster)
		return
	}
	if n < 0 || n >= int64(s.worker.server.databases) {
		c.Error("ERR DB index is out of range")
		return
	}
	s.db = uint16(n)
	s.worker.space.Select(s.db)
	c.OK()
}

// reset returns the connection to its initial state.
func reset(c *command.Call) {
	s := of(c)
	s.tx = nil
	s.unwatch()
	if s.subs.any() {
		s.worker.forceSubscriptions(s.unsubscribeAll) // RESET must be answered even while a script is busy
	}
	s.stopTracking()
	s.stopMonitor()
	from := len(c.Buf)
	s.takeMail()
	if s.keepPushed(from); s.replies != repliesSkipping { // CLIENT REPLY SKIP applies to RESET, too
		s.replies = repliesOn
	}
	s.db = 0
	s.worker.space.Select(0)
	s.shown.name.Store(nil)
	s.noEvict.Store(false)
	s.setNoTouch(false)
	s.shown.user.Store(nil) // this must happen before the rules are read; see setUser
	s.user = s.worker.server.users.Default()
	s.authenticated = s.user.Open()
	s.limits()
	s.setProtocol(c, false)
	c.Simple("RESET")
}
