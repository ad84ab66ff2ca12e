package redis

import (
	"maps"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// UserLines returns the current users as the lines of an ACL file.
func (srv *Server) UserLines() []string { return srv.users.Lines() }

func (srv *Server) usersByName() map[string]string {
	lines := map[string]string{}
	for _, line := range srv.users.Lines() {
		lines[strings.SplitN(line, " ", 3)[1]] = line
	}
	return lines
}

// noteUsersInFiles records that the files contain the current users, so that an upgrade reads the users from those
// files.
func (srv *Server) noteUsersInFiles() { srv.configuredUsers.Store(new(srv.usersByName())) }

// noteUserInFiles is noteUsersInFiles for one user. It must follow a call of that method.
func (srv *Server) noteUserInFiles(u *acl.User) {
	users := maps.Clone(*srv.configuredUsers.Load())
	users[u.Name] = u.Line(srv.users)
	srv.configuredUsers.Store(&users)
}

// noteUsersRewritten is noteUsersInFiles for CONFIG REWRITE, which cannot change the command line or included files.
func (srv *Server) noteUsersRewritten() {
	users := srv.usersByName()
	if srv.conf.HasOutsideUsers() && srv.configuredUsers.Load() != nil {
		for name := range srv.ChangedUsers() {
			users[name] = conf.Uncertain
		}
	}
	srv.configuredUsers.Store(&users)
}

// CarryUsers is called once, before any client is served. It applies the ChangedUsers of the previous process.
func (srv *Server) CarryUsers(changed map[string]string) error {
	if srv.noteUsersInFiles(); len(changed) == 0 {
		return nil
	}
	lines := srv.usersByName()
	maps.Copy(lines, changed)
	defer srv.reportLogin()
	return srv.users.Load("the users of the previous process", strings.Join(slices.Collect(maps.Values(lines)), "\n"), func(u *acl.User) *acl.User {
		if u.Open() && srv.password.fromFile != "" {
			return u.WithPassword(srv.password.fromFile)
		}
		return u
	})
}

// ChangedUsers returns the lines of the users that differ from the files, and "" for deleted ones.
func (srv *Server) ChangedUsers() map[string]string {
	changed := srv.usersByName()
	for name, line := range *srv.configuredUsers.Load() {
		if now := changed[name]; now == line {
			delete(changed, name)
		} else {
			changed[name] = now
		}
	}
	if u := srv.users.Default(); u.Open() && srv.conf.Text("requirepass") != "" { // requirepass would override a saved nopass
		changed["default"] = u.Line(srv.users)
	}
	return changed
}
