package accounts

// An Identity holds enough information to rebuild a SecurityContext on another server that has the same accounts.
type Identity struct {
	User, Host                string // the account
	LoginName, ClientHost, IP string
	Global                    Privileges // without those of the roles
	Roles                     []Name
}

// Identity returns the context's identity, or nil for a context that allows everything. r may be nil.
func (r *SecurityContext) Identity() *Identity {
	if r == nil || r.unrestricted {
		return nil
	}
	return &Identity{r.name, r.host, r.loginName, r.clientHost, r.ip, r.ownGlobal, r.activeRoles}
}
