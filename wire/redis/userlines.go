package redis

// UserLines returns the lines of an ACL file with the present users.
func (srv *Server) UserLines() []string { return srv.users.Lines() }
