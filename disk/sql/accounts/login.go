package accounts

// A Login is the part of an account that authentication needs.
type Login struct {
	User, Host string // as in mysql.user; Host may contain wildcards
	Password   string // the hash: empty, 41 characters (*…), or 16 from before 4.1
	Plugin     string // empty: authenticate by Password
	AuthString string // passed to the plugin
	TLS        TLSRequirement
	// Limits of the account; 0: none.
	QuestionsMax, UpdatesMax, ConnectionsMax, UserConnectionsMax uint32
	SkipGrants                                                   bool // accounts are not checked: --skip-grant-tables
}

// A TLSRequirement is the REQUIRE clause of an account.
type TLSRequirement struct {
	Type                    string // ssl_type: "", ANY, X509 or SPECIFIED
	Cipher, Issuer, Subject string
}

// Unprotected returns the accounts that have no password.
func (a *Accounts) Unprotected() (names []string) {
	for i := range a.users {
		if l := &a.users[i].Login; l.Password == "" && l.Plugin == "" {
			names = append(names, l.User+"@"+l.Host)
		}
	}
	return names
}
