package accounts

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A HashFormat says how SHOW CREATE USER prints a password's hash.
type HashFormat uint8

const (
	HashHidden HashFormat = iota
	HashQuoted
	HashHex // if it has unprintable characters
)

// ShowCreateUser returns the statement that recreates an account without its privileges.
func (a *Accounts) ShowCreateUser(n Name, format HashFormat) (string, error) {
	u := a.find(n)
	if u == nil {
		return "", errno.New(errno.CannotUser, "SHOW CREATE USER", n.literal())
	}
	text := "CREATE USER " + n.String() + " IDENTIFIED WITH " + quote(cmp.Or(u.Plugin, NativePlugin))
	switch {
	case u.Password == "":
	case format == HashHidden:
		text += " AS <secret>"
	case format == HashHex && strings.ContainsFunc(u.Password, func(r rune) bool { return r < ' ' || r > '~' }):
		text += fmt.Sprintf(" AS 0x%X", u.Password)
	default:
		text += " AS " + quote(u.Password)
	}
	if roles := rolesOf(n, a.defaultRoles); roles != nil {
		text += " DEFAULT ROLE " + joinNames(roles)
	}
	text += " REQUIRE" + u.TLS.clause()
	limits := userRow{Login: u.Login}
	limits.Password, limits.TLS = "", TLSRequirement{}
	text += limits.formatOptions() + " PASSWORD EXPIRE" + u.expiryClause() + " ACCOUNT "
	if !u.Locked {
		text += "UN"
	}
	text += "LOCK PASSWORD HISTORY DEFAULT PASSWORD REUSE INTERVAL DEFAULT PASSWORD REQUIRE CURRENT DEFAULT"
	if metadata := u.attribute(metadataKey); metadata != "" {
		text += " ATTRIBUTE '" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(metadata) + "'"
	}
	return text, nil
}

func (t *TLSRequirement) clause() (text string) {
	for _, part := range [][2]string{{" SUBJECT ", t.Subject}, {" ISSUER ", t.Issuer}, {" CIPHER ", t.Cipher}} {
		if part[1] != "" {
			text += part[0] + quote(part[1])
		}
	}
	return cmp.Or(map[string]string{"": " NONE", "X509": " X509"}[t.Type], text, " SSL")
}

func (l *Login) expiryClause() string {
	switch {
	case l.Expired:
		return ""
	case !l.HasLifetime:
		return " DEFAULT"
	case l.LifetimeDays == 0:
		return " NEVER"
	}
	return fmt.Sprintf(" INTERVAL %d DAY", l.LifetimeDays)
}
