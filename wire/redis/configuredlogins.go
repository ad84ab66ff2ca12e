package redis

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/redis/acl"
	"github.com/pandabeardb/panda/wire/redis/conf"
)

// Configured describes the users that a configuration results in.
type Configured struct {
	Logins            acl.Logins
	UsersWithPassword []string
	// OverridesRequirepass is set if the default user's line gives it other passwords than exactly requirepass.
	OverridesRequirepass bool
}

// ConfiguredLogins describes the users that a server would have after New, RequirePassword and CarryUsers. The password
// may be "". The function needs no keyspace, so an upgrade can call it while the old process is still serving clients.
func ConfiguredLogins(settings *conf.Set, password string, changed map[string]string) (Configured, error) {
	srv := &Server{env: Env{Logger: slog.New(slog.DiscardHandler)}, conf: settings, table: newTable()}
	for _, step := range []func() error{srv.renameCommands, srv.openUsers} {
		if err := step(); err != nil {
			return Configured{}, err
		}
	}
	srv.RequirePassword(password)
	err, requirepass := srv.CarryUsers(changed), settings.Text("requirepass")
	return Configured{srv.users.Logins(), srv.UsersWithPassword(), requirepass != "" && !srv.users.Default().HasOnlyPassword(requirepass)}, err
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
