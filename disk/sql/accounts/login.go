package accounts

import "time"

// A Login is the part of an account that authentication needs.
type Login struct {
	User, Host string // as in mysql.user; Host may contain wildcards
	Password   string // the hash: empty, 41 characters (*…), 16 from before 4.1, or that of caching_sha2_password
	Plugin     string // empty: authenticate by Password
	AuthString string // passed to the plugin
	TLS        TLSRequirement
	// Limits of the account; 0: none.
	QuestionsMax, UpdatesMax, ConnectionsMax, UserConnectionsMax uint32
	SkipGrants                                                   bool // accounts are not checked: --skip-grant-tables

	Locked, Expired bool
	HasLifetime     bool   // the account has its own password lifetime
	LifetimeDays    uint32 // 0: the password never expires
	PasswordChanged uint32 // Unix time; 0: unknown
	attributes      string // see attributesColumn
}

// HasExpired reports whether the password must be changed.
func (l *Login) HasExpired(now time.Time) bool {
	return l.Expired || l.LifetimeDays > 0 && now.After(time.Unix(int64(l.PasswordChanged), 0).AddDate(0, 0, int(l.LifetimeDays)))
}

// A TLSRequirement is the REQUIRE clause of an account.
type TLSRequirement struct {
	Type                    string // ssl_type: "", ANY, X509 or SPECIFIED
	Cipher, Issuer, Subject string
}

// Unprotected returns the accounts that have no password.
func (a *Accounts) Unprotected() (names []string) {
	for i := range a.users {
		if l := &a.users[i].Login; l.Password == "" && l.usesPassword() && !l.Locked {
			names = append(names, l.User+"@"+l.Host)
		}
	}
	return names
}
