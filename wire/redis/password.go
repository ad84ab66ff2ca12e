package redis

// RequirePassword gives the default user a password, unless it has one or is disabled; likewise after ACL LOAD. No client
// may be connected.
func (srv *Server) RequirePassword(password string) error {
	if srv.users.DefaultPassword = password; !srv.users.Default().Open() {
		return nil
	}
	defer srv.reportLogin()
	return srv.setPassword(password)
}
