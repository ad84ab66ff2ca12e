package sql

// Logins summarizes how the accounts are protected. The result `login` is true if some account requires a login. The
// result `open` is true if an account that needs no login can administer the server or read the attached database. If
// `guarded` is not empty, the accounts with that user name count as requiring a login.
func (s *Server) Logins(guarded string) (login, open bool) {
	a := s.accounts.Load()
	if a == nil {
		return false, true
	}
	schemas := []string{"mysql"}
	if s.virtualSchema != nil {
		schemas = append(schemas, s.virtualSchema.Name)
	}
	return a.Logins(schemas, guarded)
}
