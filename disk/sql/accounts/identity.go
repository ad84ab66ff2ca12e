package accounts

// An Identity is what another server with the same accounts needs in order to build the same SecurityContext.
type Identity struct {
	User, Host                string // the account
	LoginName, ClientHost, IP string
	Global                    Privileges
}

// Identity returns nil for a context that allows everything. r may be nil.
func (r *SecurityContext) Identity() *Identity {
	if r == nil || r.unrestricted {
		return nil
	}
	return &Identity{r.name, r.host, r.loginName, r.clientHost, r.ip, r.Global}
}
