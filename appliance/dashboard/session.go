package dashboard

import (
	"context"
	"crypto/rand"
	"net"
	"net/http"
	"sync"
	"time"
)

const (
	sessionHeader = "X-Panda-Session"
	sessionsMax   = 32               // each session has up to two connections; a login beyond the limit ends the longest-idle session
	idleMax       = 30 * time.Minute // an open page keeps its session alive
	loginTimeout  = 10 * time.Second
)

// A credentials value names an account of one protocol.
type credentials struct {
	Protocol string `json:"protocol"` // redis, mysql
	User     string `json:"user"`
	Password string `json:"password"`
}

// A loginError is a failure to connect or to log in.
type loginError struct{ error }

// A client holds a session's connections, and reopens them if they break.
type client interface {
	// connect logs in, and returns the account's name.
	connect(ctx context.Context) (account string, err error)
	close()
}

type session struct {
	client client
	used   time.Time
}

type sessions struct {
	mu      sync.Mutex
	byToken map[string]*session
}

func (x *sessions) add(c client) (token string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.byToken == nil {
		x.byToken = map[string]*session{}
	}
	if len(x.byToken) >= sessionsMax {
		for t, s := range x.byToken {
			if token == "" || s.used.Before(x.byToken[token].used) {
				token = t
			}
		}
		x.byToken[token].client.close()
		delete(x.byToken, token)
	}
	token = rand.Text()
	x.byToken[token] = &session{c, time.Now()}
	return token
}

// find returns a session's client, or nil.
func (x *sessions) find(token string) client {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := x.byToken[token]
	if s == nil {
		return nil
	}
	s.used = time.Now()
	return s.client
}

func (x *sessions) closeIf(ends func(*session) bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for token, s := range x.byToken {
		if ends(s) {
			s.client.close()
			delete(x.byToken, token)
		}
	}
}

func (c *Console) login(w http.ResponseWriter, r *http.Request) {
	var who credentials
	if !readJSON(w, r, &who) {
		return
	}
	var opened client
	switch refusal := c.gate.admitLogin(r, who); {
	case refusal != nil:
		writeJSON(w, failure{Error: refusal.Error()})
		return
	case who.Protocol == "redis" && c.servers.Redis != nil:
		opened = &redisClient{who: who, link: link{dial: c.servers.Redis}}
	case who.Protocol == "mysql" && c.servers.MySQL != nil:
		opened = newSQLClient(who, c.servers)
	case who.Protocol == "redis" || who.Protocol == "mysql":
		writeJSON(w, failure{Error: "The console's access to data is turned off by admin.data_pages."})
		return
	default:
		http.Error(w, "protocol must be redis or mysql", http.StatusBadRequest)
		return
	}
	account, err := opened.connect(r.Context())
	if err != nil {
		opened.close()
		writeJSON(w, failure{Error: err.Error()})
		return
	}
	writeJSON(w, map[string]string{"token": c.sessions.add(opened), "account": account})
}

func (c *Console) logout(w http.ResponseWriter, r *http.Request) {
	c.endSession(r)
	writeJSON(w, struct{}{})
}

func (c *Console) endSession(r *http.Request) {
	ending := c.sessions.find(r.Header.Get(sessionHeader))
	c.sessions.closeIf(func(s *session) bool { return s.client == ending })
}

// A link is a connection that is used by one request at a time. Any goroutine may close it permanently.
type link struct {
	dial Dialer
	busy sync.Mutex // held for a request

	mu     sync.Mutex
	conn   net.Conn
	closed bool
}

// open replaces the connection with a new one.
func (l *link) open(ctx context.Context) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	conn, err := l.dial(ctx)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		conn.Close()
		return nil, net.ErrClosed
	}
	l.conn = conn
	return conn, nil
}

func (l *link) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed = true; l.conn != nil {
		l.conn.Close()
	}
}
