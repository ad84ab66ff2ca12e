package accounts

import (
	"slices"
	"strings"
)

// The constant `administrative` holds the global privileges that let an account stop the server, or read or change the
// grant tables.
// That includes indirect access through files and through other definers' programs.
const administrative = Select | Insert | Update | Delete | Drop | Alter | Trigger | Shutdown | File | GrantOption | Super | CreateUser | ReplicationSlave

// NeedsCredentials reports whether a client must present credentials to use the account.
func (l *Login) NeedsCredentials() bool {
	return l.Password != "" || l.Locked || !l.usesPassword() || l.TLS.Type == "X509" || l.TLS.Type == "SPECIFIED"
}

func (l *Login) usesPassword() bool {
	return l.Plugin == "" || l.Plugin == NativePlugin || l.Plugin == SHA2Plugin || l.Plugin == "mysql_old_password"
}

// Logins has two results: `login` is true if some account needs credentials, and `open` is true if a privileged account
// needs none.
// Privileged means having an administrative privilege, or any privilege within one of the schemas. The parameter
// `guarded` may name a user whose clients are authenticated by the caller.
func (a *Accounts) Logins(schemas []string, guarded string) (login, open bool) {
	mandatory, hasDynamic := slices.Clip(a.mandatoryRoles()), map[Name]bool{}
	for _, g := range a.dynamic {
		hasDynamic[g.to] = true
	}
	for i := range a.users {
		u := &a.users[i]
		if u.NeedsCredentials() || guarded != "" && u.User == guarded {
			login = login || !u.Locked
			continue
		}
		for _, n := range a.withInherited(append(mandatory, Name{u.User, strings.ToLower(u.Host)})) {
			open = open || (u.access|a.find(n).access)&administrative != 0 || slices.ContainsFunc(schemas, func(s string) bool { return a.isGranted(n.User, s) }) || hasDynamic[n]
		}
	}
	return login, open
}

// isGranted reports whether a user name has privileges within a schema, from any host.
func (a *Accounts) isGranted(user, schema string) bool {
	return a.byUser.schemas.first(user, func(i int32) bool {
		g := &a.schemas[i]
		return g.access != 0 && (g.schema == "" || matchWildcard(schema, g.schema))
	}) >= 0 || slices.ContainsFunc(a.byUser.tables[user], func(i int32) bool { return a.tables[i].schema == schema })
}
