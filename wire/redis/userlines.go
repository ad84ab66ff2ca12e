package redis

import (
	"maps"
	"slices"
	"strings"
)

// UserLines returns the lines of an ACL file with the present users.
func (srv *Server) UserLines() []string { return srv.users.Lines() }

func (srv *Server) usersByName() map[string]string {
	lines := map[string]string{}
	for _, line := range srv.users.Lines() {
		lines[strings.Fields(line)[1]] = line
	}
	return lines
}

// CarryUsers is called once, before any client is served. It applies the ChangedUsers of the previous process, and
// returns the lines of the configured users by name.
func (srv *Server) CarryUsers(changed map[string]string) (configured map[string]string, err error) {
	if configured = srv.usersByName(); len(changed) == 0 {
		return configured, nil
	}
	lines := maps.Clone(configured)
	maps.Copy(lines, changed)
	err = srv.users.Load("the users of the previous process", strings.Join(slices.Collect(maps.Values(lines)), "\n"))
	srv.reportLogin()
	return configured, err
}

// ChangedUsers returns the lines of the users that differ from the configuration, and "" for deleted ones.
func (srv *Server) ChangedUsers(configured map[string]string) map[string]string {
	changed := srv.usersByName()
	for name, line := range configured {
		if now := changed[name]; now == line {
			delete(changed, name)
		} else {
			changed[name] = now
		}
	}
	return changed
}
