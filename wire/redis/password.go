package redis

// RequirePassword gives the default user a password, unless the user has one or is disabled. The same applies after
// each ACL LOAD. RequirePassword must be called before clients connect.
func (srv *Server) RequirePassword(password string) error {
	if srv.users.DefaultPassword = password; !srv.users.Default().Open() {
		return nil
	}
	defer srv.reportLogin()
	return srv.setPassword(password)
}
