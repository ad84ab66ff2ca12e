package netio

// Post makes a loop call f between turns. Any goroutine may call it. If the loop has exited, f is not called.
func (s *Server) Post(loop int, f func()) { s.loops[loop].postSafely(func(any) { f() }) }
