package dashboard

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/appliance/status"
	"github.com/pandabeardb/panda/disk"
)

const (
	// Path is the prefix of all console URLs except that of the start page.
	Path = "/console/"
	// APIPath is the prefix of the URLs that accept a POST.
	APIPath = Path + "api/"
	// HeaderValue is the value of status.SnapshotHeader that a POST needs.
	HeaderValue = "console"

	requestMax = 1 << 20 // enough for a long statement
	replyMax   = 8 << 20 // a browser cannot usefully display more

	policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
)

//go:embed assets
var assets embed.FS

// A Dialer connects to one of the node's own listeners.
type Dialer func(ctx context.Context) (net.Conn, error)

// Servers gives the console access to the node's data. If a field is nil, the page that needs it is unavailable.
type Servers struct {
	Redis, MySQL Dialer
	// SQL returns the server that the MySQL dialer connects to. It is valid after a successful dial.
	SQL func() SQLServer

	Archive Archive
}

// An SQLServer provides monitoring data that is not available through SQL.
type SQLServer interface {
	Statements() *fingerprint.Table
	// Exclude marks a connection as the console's own: Statements does not count its statements, and EXPLAIN evaluates
	// nothing on it. The mark takes effect only if the connection runs a statement before `done` is called.
	Exclude(connection uint64) (done func())
	// WatchAccounts returns a function that reports whether an account, given as user@host, has since been dropped or
	// locked, or has other credentials or global privileges.
	WatchAccounts() (changed func(account string) bool)
	LockWaits() (rows, tables []disk.LockWait)
	Deadlocks() []*disk.Deadlock
}

// A Console serves the pages and their API.
type Console struct {
	servers  Servers
	gate     Gate
	history  history
	sessions sessions
	mux      *http.ServeMux
	stop     chan struct{}
	stopOnce sync.Once
	running  sync.WaitGroup
}

// New returns a Console. After Start, the Console calls the function `read` every few seconds.
func New(read func() (*status.Reading, error), servers Servers, gate Gate) *Console {
	c := &Console{servers: servers, gate: gate, history: history{read: read}, mux: http.NewServeMux(), stop: make(chan struct{})}
	files, _ := fs.Sub(assets, "assets") // the name is valid
	c.mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, files, "index.html") })
	c.mux.Handle("GET "+Path, http.StripPrefix(Path, http.FileServerFS(files)))
	c.mux.HandleFunc("GET "+APIPath+"overview", c.overview)
	c.mux.HandleFunc("POST "+APIPath+"login", c.login)
	c.mux.HandleFunc("POST "+APIPath+"logout", c.logout)
	c.mux.HandleFunc("POST "+APIPath+"backups", c.backups)
	handle(c, "redis", runRedis)
	handle(c, "keys", listKeys)
	handle(c, "edit", editKey)
	handle(c, "users", manageUsers)
	handle(c, "sql", runSQL)
	handle(c, "cancel", cancelSQL)
	handle(c, "accounts", manageAccounts)
	handleActivity(c, "statements", c.statements)
	handleActivity(c, "explain", c.explain)
	handleActivity(c, "locks", c.locks)
	handleActivity(c, "deadlocks", c.deadlocks)
	return c
}

// ServeHTTP implements http.Handler.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	c.mux.ServeHTTP(w, r)
}

// Start begins to record the history.
func (c *Console) Start() {
	c.running.Go(func() {
		tick := time.NewTicker(sampleEvery)
		defer tick.Stop()
		c.history.sample()
		for {
			select {
			case <-c.stop:
				return
			case now := <-tick.C:
				c.history.sample()
				c.sessions.closeIf(func(s *session) bool { return now.Sub(s.used) > idleMax })
			}
		}
	})
}

// Close stops recording the history, and ends all sessions. It may be called more than once.
func (c *Console) Close() {
	c.stopOnce.Do(func() { close(c.stop) })
	c.running.Wait()
	c.sessions.closeIf(func(*session) bool { return true })
}

// A failure is the reply to a valid request that did not succeed. Its HTTP status is 200, because a wrong password or a
// missing privilege is not an error of the page.
type failure struct {
	Error    string `json:"error"`
	LoggedIn bool   `json:"logged_in"`
}

func writeJSON(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // fails only if the client has disconnected
}

// readJSON reads a request's body, or answers with an error.
func readJSON(w http.ResponseWriter, r *http.Request, v any) bool {
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, requestMax)).Decode(v)
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		http.Error(w, "the request is larger than 1 MiB", http.StatusRequestEntityTooLarge)
	} else if err != nil {
		http.Error(w, "the request is not the JSON that this path expects", http.StatusBadRequest)
	}
	return err == nil
}

// handle registers an API path that requires a session with a client of type C.
func handle[C, Request any](c *Console, name string, run func(context.Context, C, Request) (any, error)) {
	handleRequest(c, name, func(r *http.Request, client C, request Request) (any, error) {
		return run(r.Context(), client, request)
	})
}

// handleRequest is like handle, for a function that needs the HTTP request.
func handleRequest[C, Request any](c *Console, name string, run func(*http.Request, C, Request) (any, error)) {
	c.mux.HandleFunc("POST "+APIPath+name, func(w http.ResponseWriter, r *http.Request) {
		var request Request
		client, ok := c.sessions.find(r.Header.Get(sessionHeader)).(C)
		if !ok {
			writeJSON(w, failure{Error: "The session has ended. Log in again."})
			return
		}
		if sql, ok := any(client).(*sqlClient); ok && sql.isRevoked() {
			c.endSession(r)
			writeJSON(w, failure{Error: "The account has changed, so the session has ended. Log in again."})
			return
		}
		if !readJSON(w, r, &request) {
			return
		}
		reply, err := run(r, client, request)
		if err != nil {
			login, refused := errors.AsType[*loginError](err)
			if refused && refusesAccount(login.error) {
				c.endSession(r)
			}
			reply = failure{err.Error(), !refused}
		}
		writeJSON(w, reply)
	})
}
