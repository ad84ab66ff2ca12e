package redis

import (
	"cmp"
	"fmt"
	"sync"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// The default user's password has three sources. In order of precedence, they are the user's own line, requirepass and
// the node's password file. Unlike in Redis, a line with `nopass` or without a rule about passwords does not override
// the other two. CONFIG REWRITE leaves the password in one source, so that a stale copy cannot override a later change.

// defaultPassword holds the state of those sources.
type defaultPassword struct {
	mu       sync.Mutex // held while requirepass and the default user change together, or are saved
	fromFile string     // see RequirePassword
}

// RequirePassword gives the default user a password, unless the user is disabled or another source applies. The same
// holds after each ACL LOAD. RequirePassword must be called before clients connect.
func (srv *Server) RequirePassword(password string) {
	srv.password.fromFile = password
	if srv.conf.Text("requirepass") == "" {
		srv.users.ChangeDefault(srv.resolvePassword)
		srv.reportLogin()
	}
}

// resolvePassword returns the default user that results from its line and the settings, and logs a conflict.
func (srv *Server) resolvePassword(u *acl.User) *acl.User {
	setting, password := "requirepass", srv.conf.Text("requirepass")
	if password == "" && u.Enabled() {
		setting, password = "redis.password_file", srv.password.fromFile
	}
	line := "`user default` in " + cmp.Or(srv.conf.Text("aclfile"), "Redis's configuration")
	switch log := srv.env.Logger; {
	case password == "" || u.HasPassword(password):
		return u
	case u.HasPasswordRules():
		log.Warn(fmt.Sprintf("%s is ignored, because %s does not have that password and takes precedence; remove one of the two", setting, line))
		return u
	case u.Enabled() && !u.IsImplicit() && (u.Open() || setting == "requirepass"):
		log.Warn(fmt.Sprintf("%s applies, because %s has no password of its own", setting, line))
	}
	return u.WithPassword(password)
}

// applyRequirepass completes a CONFIG SET that has changed requirepass from `before` to `password`. An empty value that
// was empty before removes no password, so that replaying the output of CONFIG GET cannot open the server.
func (srv *Server) applyRequirepass(before, password string) error {
	if password == "" && before == "" && !srv.hasOneOwner() { // a former owner may have set a password
		return nil
	}
	defer srv.reportLogin()
	srv.password.mu.Lock()
	defer srv.password.mu.Unlock()
	srv.conf.SetRequirepass(password) // a concurrent command may have replaced it
	rules := []string{"resetpass", ">" + password}
	if password == "" {
		rules[1] = "nopass"
	}
	set := func() error { return srv.users.Set("default", rules) }
	if !srv.hasOneOwner() {
		return set()
	}
	defer func() { go srv.env.Cluster.ShareDefinitions(false) }() // share the password, because clients cannot run CONFIG SET on the other nodes
	return srv.changeUsers(nil, set)
}

// hasOneOwner reports whether the server is in a cluster whose clients all have their sessions on one node.
func (srv *Server) hasOneOwner() bool { return srv.isMember() && srv.env.Cluster.Whole() }

// rewriteConfig writes the configuration file, without requirepass if that password has been revoked.
func (srv *Server) rewriteConfig() (err error) {
	srv.password.mu.Lock()
	defer srv.password.mu.Unlock()
	u, password := srv.users.Default(), srv.conf.Text("requirepass")
	hasACLFile := srv.conf.Text("aclfile") != ""
	if password != "" && !u.HasPassword(password) && (!hasACLFile || srv.isInACLFile(u)) { // otherwise the next start could be open
		srv.conf.SetRequirepass("")
		defer func() {
			if err != nil {
				srv.conf.SetRequirepass(password)
			}
		}()
	}
	var lines []string
	if !hasACLFile {
		lines = srv.linesForRewrite(u)
	}
	switch err = srv.conf.Rewrite(lines); {
	case err != nil:
	case !hasACLFile:
		srv.noteUsersRewritten()
	case srv.hasSavedPasswords(u) && (srv.conf.Text("requirepass") == "" || u.HasPassword(password)):
	case password != "" && u.HasOnlyPassword(password):
		return srv.savePasswordInACLFile(password)
	default:
		srv.env.Logger.Warn("CONFIG REWRITE has not saved the default user's passwords, so a restart restores earlier ones; run ACL SAVE")
	}
	return err
}

// linesForRewrite returns the `user` lines for the configuration file, with u as the default user.
func (srv *Server) linesForRewrite(u *acl.User) (lines []string) {
	const unrestricted = "~* &* +@all"
	requirepass := srv.conf.Text("requirepass")
	password := cmp.Or(requirepass, srv.password.fromFile)
	line := u.Line(srv.users)
	if password != "" && u.HasOnlyPassword(password) && !srv.conf.MayBeOverridden("requirepass") {
		line = u.LineWithoutPasswords(srv.users)
	}
	isImplied := line == "user default on "+unrestricted && requirepass != "" ||
		line == "user default on nopass "+unrestricted && password == "" && !srv.conf.HasOutsideUsers()
	if !isImplied || srv.conf.IsOutside("user") {
		lines = append(lines, line)
	}
	for _, other := range srv.users.All() {
		if other.Name != "default" {
			lines = append(lines, other.Line(srv.users))
		}
	}
	return lines
}

// isInACLFile reports whether the ACL file itself gives the default user the passwords of u.
func (srv *Server) isInACLFile(u *acl.User) bool {
	data, err := configfiles.ReadCurrent(srv.conf.Text("aclfile"))
	users := acl.New(srv.table)
	return err == nil && users.Load("", conf.Text(data), nil) == nil && users.Default().HasSamePasswords(u)
}

// savedDefaultUser returns the default user as of the last start, ACL LOAD or ACL SAVE, or nil if that is unknown.
func (srv *Server) savedDefaultUser() *acl.User {
	saved, users := srv.configuredUsers.Load(), acl.New(srv.table)
	if saved == nil || users.Load("", (*saved)["default"], nil) != nil {
		return nil
	}
	return users.Default()
}

func (srv *Server) hasSavedPasswords(u *acl.User) bool {
	saved := srv.savedDefaultUser()
	return saved != nil && saved.HasSamePasswords(u)
}

// savePasswordInACLFile replaces the default user's passwords in the ACL file, which would override a new requirepass.
func (srv *Server) savePasswordInACLFile(password string) error {
	name := srv.conf.Text("aclfile")
	data, err := configfiles.ReadCurrent(name)
	if text := acl.ReplaceDefaultPasswords(conf.Text(data), password); err == nil && text != conf.Text(data) {
		err = writeACLFile(name, text)
	}
	if err != nil {
		return fmt.Errorf("the configuration was rewritten, but the aclfile may still override requirepass: %w", err)
	}
	if saved := srv.savedDefaultUser(); saved != nil {
		srv.noteUserInFiles(saved.WithPassword(password))
	}
	return nil
}
