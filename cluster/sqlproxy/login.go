package sqlproxy

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A connection ID has 31 bits, because some clients store it in a signed integer. It has two parts: the node number of
// the client's front, and a counter.
const (
	idsPerNode     = sql.InternalIDMax + 1
	nodeNumbersMax = 1<<31/idsPerNode - 1
)

// nodeNumber returns the part of a connection ID that identifies a node. Two nodes may have the same number once more
// than nodeNumbersMax nodes have joined.
func nodeNumber(node route.NodeID) uint64 { return (uint64(node)-1)%nodeNumbersMax + 1 }

func (f *Front) nextID() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	for {
		if id := nodeNumber(f.config.Self)*idsPerNode + f.lastID.Add(1)%idsPerNode; f.sessions[id] == nil {
			return id
		}
	}
}

// Protocol returns the configuration of a mysql.Server for the node's clients. The caller may also set TLS and Host.
// With readOnly, sessions run on the nearest replica and cannot write.
func (f *Front) Protocol(readOnly bool) mysql.Config {
	e := &engine{front: f, readOnly: readOnly}
	return mysql.Config{Engine: e, Recovered: f.panics.Recovered, LoggedIn: e.loggedIn, Aborted: e.aborted}
}

// An engine is the mysql.Engine of one port.
type engine struct {
	front    *Front
	readOnly bool
}

// greetTimeout is how long a greeting waits for the home shard's leader before it asks any replica.
const greetTimeout = time.Second

// Greet gets the greeting from the home shard's leader, which knows the newest accounts and counts each host's failed
// handshakes.
func (e *engine) Greet(host, ip string, open int) (mysql.Greeting, error) {
	f := e.front
	q := call{Op: callGreet, Access: onAnyReplica, Client: sql.Client{Host: host, IP: ip}, Open: open}
	a, err := e.askHomeLeader(&q)
	if _, refused := err.(*errno.Error); err != nil && !refused {
		a, err = f.ask(search{shard: sql.HomeShard, access: onAnyReplica, anyShard: true}, q)
	}
	if err != nil {
		return mysql.Greeting{}, err
	}
	a.Greeting.ID = f.nextID()
	return a.Greeting, nil
}

func (e *engine) askHomeLeader(q *call) (*answer, error) {
	leader, _ := e.front.config.Directory.Leader(sql.HomeShard)
	if leader == 0 {
		return nil, errUnavailable
	}
	ctx, cancel := context.WithTimeout(e.front.ctx, greetTimeout)
	defer cancel()
	return e.front.call(ctx, leader, q)
}

func (e *engine) aborted(host, ip string, why error) {
	q := call{Op: callAborted, Access: onAnyReplica, Client: sql.Client{Host: host, IP: ip}}
	errors.As(why, &q.Error)
	e.askHomeLeader(&q)
}

// Login is like LoginTo, but without a database. It returns nil if no shard can be reached.
func (e *engine) Login(user, host, ip string) *accounts.Login {
	login, _ := e.LoginTo(user, host, ip, "")
	return login
}

// LoginTo looks for the account in the shard that the session will begin in.
func (e *engine) LoginTo(user, host, ip, database string) (*accounts.Login, error) {
	name, shard := e.front.splitUser(user)
	want := search{shard: e.front.shardOf(database, shard), anyShard: true}
	if e.readOnly {
		want.access = onCurrentReplica
	}
	a, err := e.front.ask(want, call{Op: callLogin, Client: sql.Client{User: user, AccountUser: name, Host: host, IP: ip}})
	if err != nil {
		return nil, err
	}
	return a.Login, nil
}

// findAccount answers callLogin. If an account's full name matches, including a suffix such as #7, it takes precedence
// over the account without the suffix.
func findAccount(e Engine, c *sql.Client) *accounts.Login {
	login := e.Login(c.User, c.Host, c.IP)
	if c.AccountUser == c.User || login != nil && login.User == c.User && !login.SkipGrants {
		return login
	}
	return e.Login(c.AccountUser, c.Host, c.IP)
}

// splitUser parses a user name such as repl#7, whose suffix selects a shard.
func (f *Front) splitUser(user string) (name string, shard int) {
	if at := strings.LastIndexByte(user, '#'); at >= 0 {
		if n, err := strconv.ParseUint(user[at+1:], 10, 16); err == nil && f.hasShard(int(n)) {
			return user[:at], int(n)
		}
	}
	return user, sql.HomeShard
}

func (f *Front) hasShard(shard int) bool { return slices.Contains(f.config.Directory.Shards(), shard) }

// shardOf returns the shard of a database. It returns the fallback `otherwise` if the name is empty or the shard does
// not exist.
func (f *Front) shardOf(database string, otherwise int) int {
	if shard, _ := f.config.Directory.ShardOf(database); database != "" && f.hasShard(shard) {
		return shard
	}
	return otherwise
}

// Connect opens the session of an authenticated client.
func (e *engine) Connect(c *sql.Client, hangUp func()) (mysql.Session, error) {
	f := e.front
	s := &session{front: f, connection: c, client: *c, hangUp: hangUp, image: sql.Image{}, connected: time.Now()}
	s.client.Schema, s.client.ReadOnly = "", e.readOnly // the protocol layer selects the database by calling Use
	if c.User != c.AccountUser {
		s.client.User, s.defaultShard = f.splitUser(c.User)
	}
	s.shard = f.shardOf(c.Schema, s.defaultShard)
	if _, err := s.do(request{op: opPing}, nil); err != nil {
		s.Close()
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sessions[c.ID] = s
	return s, nil
}

func (e *engine) loggedIn(s mysql.Session) error {
	_, err := s.(*session).do(request{op: opLoggedIn}, nil)
	return err
}

// Exclude marks a connection of this node as belonging to the console, until the connection ends. The connection's
// statements are not counted in the statistics, and its EXPLAIN statements run no stored functions.
func (f *Front) Exclude(connection uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if s := f.sessions[connection]; s != nil {
		s.console.Store(true)
	}
}

var _ mysql.LoginKeeper = (*session)(nil)

func (s *session) LoginState() sql.LoginState { return s.image.LoginState() }
