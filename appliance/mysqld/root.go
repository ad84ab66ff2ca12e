package mysqld

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/appliance/optionfile"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/wire/mysql"
)

// A rootGuard protects the root accounts that have no password. It acts at each login, so it also covers a cluster's
// accounts, and accounts that are created or restored later.
type rootGuard struct {
	bySocket bool   // only the system's root may use them
	hash     string // hash of the password that they need; "": none
	sha2Hash string // the same for caching_sha2_password

	onOpenLogin func(from mysql.Socket) // may be nil
}

// Secure adds a TLS certificate, and a Unix socket for root's logins, if the node's settings require them and my.cnf
// has none.
func (c *Config) Secure(s *config.Secure) error {
	if s.MySQLTLS && c.isUnset("ssl") {
		c.warn("%s: mysql.tls is ignored, and connections are not encrypted, because this option turns TLS off", c.given["ssl"].Where)
	}
	if cert, _ := c.text("ssl_cert"); s.MySQLTLS && cert == "" {
		if s.Certificate.ChainCert == "" {
			return errors.New("mysql.tls needs tls.certificate")
		}
		c.Variables = append(c.Variables, optionfile.Option{Name: "ssl_cert", Value: s.Certificate.ChainCert, Given: true},
			optionfile.Option{Name: "ssl_key", Value: s.Certificate.Key, Given: true})
		if _, err := c.clone().loadTLS(); err != nil {
			return fmt.Errorf("mysql.tls: %w", err)
		}
	}
	if c.root.bySocket && c.Socket == "" {
		c.Socket = config.ServiceSocket
	}
	return nil
}

// WatchOpenLogins registers f, which is called before a client logs in to an account that needs no credentials.
func (c *Config) WatchOpenLogins(f func(from mysql.Socket)) { c.root.onOpenLogin = f }

func (g *rootGuard) read(m *config.MySQL) error {
	if g.bySocket = m.RootBySocket; m.RootPasswordFile == "" {
		return nil
	}
	password, err := credentials.ReadPassword(m.RootPasswordFile)
	if err != nil {
		return fmt.Errorf("mysql.root_password_file: %w", err)
	}
	g.hash, g.sha2Hash = accounts.Hash([]byte(password)), accounts.SHA2Hash([]byte(password))
	return nil
}

// user returns the name of the guarded accounts, or "".
func (g rootGuard) user() string {
	if g.bySocket || g.hash != "" {
		return "root"
	}
	return ""
}

// account implements mysql.Config.Account.
func (g rootGuard) account(found *accounts.Login, from mysql.Socket) *accounts.Login {
	switch {
	case found.User != "root" || found.SkipGrants || found.NeedsCredentials():
	case g.hash != "":
		found = new(*found)
		if found.Password = g.hash; found.Plugin == accounts.SHA2Plugin {
			found.Password = g.sha2Hash
		}
	case g.bySocket && (from.LocalAddr().Network() != "unix" || from.PeerUser() != 0):
		return nil
	}
	if g.onOpenLogin != nil && !found.NeedsCredentials() {
		g.onOpenLogin(from)
	}
	return found
}

func isRoot(account string) bool { return strings.HasPrefix(account, "root@") }

// unprotected returns the accounts that admit a client without a password.
func (g rootGuard) unprotected(e *Engine) []string {
	return slices.DeleteFunc(e.Unprotected(), func(account string) bool { return g.user() != "" && isRoot(account) })
}

// storePassword writes the password to the grant tables, so that it applies to backups and to any other server that
// opens the directory. The change is not replicated to slaves.
func (g rootGuard) storePassword(e *Engine) error {
	if g.hash == "" || !slices.ContainsFunc(e.Unprotected(), isRoot) {
		return nil
	}
	update := "Password = '" + g.hash + "' WHERE Password = ''"
	if e.Personality().HasRoles() {
		update = fmt.Sprintf("authentication_string = IF(plugin = '%s', '%s', '%s') WHERE IFNULL(authentication_string, '') = ''", accounts.SHA2Plugin, g.sha2Hash, g.hash)
	}
	err := e.runAlone([]byte("SET sql_log_bin = 0, sql_safe_updates = 0; UPDATE mysql.user SET " + update + " AND User = 'root'; FLUSH PRIVILEGES"))
	if err != nil {
		return fmt.Errorf("mysql.root_password_file: %w", err)
	}
	return nil
}
