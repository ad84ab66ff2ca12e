package redis

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// ConfiguredLogins returns the logins and the UsersWithPassword that a server would have after New, RequirePassword and
// CarryUsers. The password may be "". The function needs no keyspace, so an upgrade can call it while the old process
// is still serving clients.
func ConfiguredLogins(settings *conf.Set, password string, changed map[string]string) (acl.Logins, []string, error) {
	srv := &Server{conf: settings, table: newTable()}
	for _, step := range []func() error{srv.renameCommands, srv.openUsers, srv.applyPassword} {
		if err := step(); err != nil {
			return acl.Logins{}, nil, err
		}
	}
	if password != "" {
		if err := srv.RequirePassword(password); err != nil {
			return acl.Logins{}, nil, err
		}
	}
	err := srv.CarryUsers(changed)
	return srv.users.Logins(), srv.UsersWithPassword(), err
}

// UsersWithPassword names the users that have a password, whether or not they are enabled.
func (srv *Server) UsersWithPassword() (names []string) {
	for name, line := range srv.usersByName() {
		if rules := strings.Split(line, " ")[2:]; slices.ContainsFunc(rules, func(rule string) bool { return strings.HasPrefix(rule, "#") }) {
			names = append(names, name)
		}
	}
	return names
}
