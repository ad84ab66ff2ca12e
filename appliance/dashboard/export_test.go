package dashboard

// AgeLogins makes the MySQL logins of all sessions due for renewal.
func (c *Console) AgeLogins() {
	c.sessions.closeIf(func(s *session) bool {
		pages := &s.client.(*sqlClient).pages
		pages.busy.Lock()
		defer pages.busy.Unlock()
		pages.since = pages.since.Add(-loginAgeMax)
		return false
	})
}
