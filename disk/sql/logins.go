package sql

// Logins reports whether some account needs a login, and whether one that needs none can administer the server or read
// the attached database. The accounts of the user guarded, if there is one, count as needing a login.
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
