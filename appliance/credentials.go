package appliance

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/wire"
	"github.com/pandabeardb/panda/wire/memcache"
)

// ErrSASL means that SASL (-S) could not be initialized.
var ErrSASL = errors.New("Error initializing sasl.") //lint:ignore ST1005 memcached's sentence

// authLogEvery is the minimum interval between log lines about failed logins, so that password guessing cannot fill the
// log.
const authLogEvery = time.Second

// authentication holds the accepted credentials and rate-limits the logging of failed logins.
type authentication struct {
	tokens *credentials.Tokens // -Y; nil: none
	sasl   *credentials.SASL   // -S; nil: none

	loggedAt atomic.Int64 // loop time
	silent   atomic.Int64 // failed attempts that were not logged since loggedAt
}

// openCredentials reads the configured credential files and passes them to the sessions through env.
func (n *Node) openCredentials(env *memcache.Env) (err error) {
	c, a := &n.config, &n.auth
	if c.AuthFile != "" {
		if a.tokens, err = credentials.OpenTokens(c.AuthFile); err != nil {
			return err
		}
		env.Token = a.tokens.Check
		n.log.Info("clients must authenticate", "file", c.AuthFile, "users", a.tokens.Users())
		n.noteTokens()
		warnReadable(n.log, c.AuthFile)
	}
	if c.SASL {
		if a.sasl, err = credentials.OpenSASL(os.Getenv, n.log); err != nil {
			return fmt.Errorf("%w\n%w", err, ErrSASL)
		}
		env.SASL = a.sasl
		n.log.Info("clients must authenticate", "sasl", a.sasl.Mechanisms())
	}
	env.AuthFailed = n.authFailed
	return nil
}

// readPasswordSetting returns the password in the file that a setting names, or "" if it names none.
func readPasswordSetting(setting, file string) (string, error) {
	if file == "" {
		return "", nil
	}
	password, err := credentials.ReadPassword(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", setting, err)
	}
	return password, nil
}

// noteTokens logs the lines of the authentication file that are probably mistakes.
func (n *Node) noteTokens() {
	for _, note := range n.auth.tokens.Notes() {
		n.log.Warn("the authentication file: "+note, "file", n.config.AuthFile)
	}
}

// warnReadable logs a warning if every user of this host can read a password file.
func warnReadable(log *slog.Logger, name string) {
	if info, err := os.Stat(name); err == nil && info.Mode()&0o004 != 0 {
		log.Info("every user of this host can read the passwords", "file", name)
	}
}

// reloadCredentials reads the files again. memcached prints nothing about this, even on failure.
func (n *Node) reloadCredentials() {
	a := &n.auth
	if a.tokens != nil {
		if err := a.tokens.Reload(); err != nil {
			n.log.Warn("keeping the previous users", "error", err)
		} else {
			n.log.Info("reloaded the users", "users", a.tokens.Users())
			n.noteTokens()
		}
	}
	if a.sasl != nil {
		a.sasl.Reload()
		n.log.Info("reloaded the SASL passwords")
	}
}

// authFailed records a failed login. It runs on an event loop.
func (n *Node) authFailed(peer *wire.Peer) {
	a, now := &n.auth, n.clocks.loop.NowMS()
	last := a.loggedAt.Load()
	if now-last < authLogEvery.Milliseconds() || !a.loggedAt.CompareAndSwap(last, now) {
		a.silent.Add(1)
		return
	}
	n.log.Warn("a client failed to authenticate", "client", peer.Remote, "network", peer.Network, "others_since_last", a.silent.Swap(0))
}
