package admin

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/pandabeardb/panda/appliance/access"
)

// Values of Source.Commands.
const (
	Anyone = "anyone"
	Owner  = "owner"
)

// guessDelay slows the guessing of the password, to 640 attempts a second over all connections.
const guessDelay = 100 * time.Millisecond

type (
	callerKey   struct{} // the function that returns the client's user
	passwordKey struct{} // marks a request that has the port's password
)

// withCaller prepares the lookup of a connection's user. The lookup runs at most once.
func withCaller(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, callerKey{}, sync.OnceValues(func() (int, error) { return access.PeerUser(c.RemoteAddr(), c.LocalAddr()) }))
}

func (s *Source) doors() access.Doors {
	if s.Doors == nil {
		return access.Doors{}
	}
	return s.Doors()
}

func (s *Source) password() *string {
	if s.Password == nil {
		return nil
	}
	return s.Password()
}

// identify marks a request that has the port's password.
func (s *Server) identify(r *http.Request) *http.Request {
	_, given, ok := r.BasicAuth()
	want := s.source.password()
	if !ok || want == nil {
		return r
	}
	a, b := sha256.Sum256([]byte(given)), sha256.Sum256([]byte(*want))
	if subtle.ConstantTimeCompare(a[:], b[:]) == 0 {
		time.Sleep(guessDelay)
		return r
	}
	return r.WithContext(context.WithValue(r.Context(), passwordKey{}, true))
}

// checkUser returns an error unless the request comes from root or the node's own user. The error's text is meant to
// complete the caller's sentence.
func checkUser(r *http.Request) error {
	user := r.Context().Value(callerKey{}).(func() (int, error))
	uid, err := user()
	owner := os.Geteuid()
	if err == nil && uid != 0 && uid != owner {
		err = fmt.Errorf("you are user %d", uid)
	}
	if err != nil {
		return fmt.Errorf("admits only root and user %d, and %w", owner, err)
	}
	return nil
}

// CheckOwner returns an error unless the request comes from root or the node's own user, or has the port's password.
// The error's text is meant to complete the caller's sentence.
func CheckOwner(r *http.Request) error {
	if r.Context().Value(passwordKey{}) != nil {
		return nil
	}
	return checkUser(r)
}

func admitAll(*http.Request) error { return nil }

// admitPrivate guards the routes that could bypass another port's login.
func (s *Server) admitPrivate(r *http.Request) error {
	if s.source.Commands == Anyone || !s.source.doors().HasLogin() {
		return nil
	}
	if err := CheckOwner(r); err != nil {
		return fmt.Errorf("this node has logins; unless you give the password in admin.password_file, this path %w; use sudo, or see docs/security.md", err)
	}
	return nil
}

// admitConsole guards the console's pages if the port has a password. The pages also have logins of their own.
func (s *Server) admitConsole(r *http.Request) error {
	if s.source.password() == nil {
		return nil
	}
	if err := CheckOwner(r); err != nil {
		return fmt.Errorf("when no password is given, the console %w", err)
	}
	return nil
}

// admitCluster guards the routes that issue cluster tokens, change the cluster or check it.
func (s *Server) admitCluster(r *http.Request) error {
	if s.source.Commands != Owner || r.Method != http.MethodPost {
		return s.admitPrivate(r)
	}
	if err := checkUser(r); err != nil {
		return fmt.Errorf("admin.cluster_commands %w", err)
	}
	return nil
}

// refuse answers a request that was not admitted. If the port has a password, a browser then asks for it.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, why error) {
	code := http.StatusForbidden
	if s.source.password() != nil && r.Context().Value(passwordKey{}) == nil {
		w.Header().Set("WWW-Authenticate", `Basic realm="panda", charset="UTF-8"`)
		code = http.StatusUnauthorized
	}
	http.Error(w, why.Error(), code)
}
