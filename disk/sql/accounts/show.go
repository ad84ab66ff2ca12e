package accounts

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// ShowGrants returns the statements that recreate an account and its grants.
func (a *Accounts) ShowGrants(name, host string) (lines []string, err error) {
	u := a.findUser(name, host)
	if u == nil {
		return nil, errno.New(errno.NonexistingGrant, name, host)
	}
	to := " TO '" + name + "'@'" + u.Host + "'"
	lines = append(lines, "GRANT "+formatPrivileges(u.access, allPrivileges)+" ON *.*"+to+u.formatOptions())
	for _, s := range a.schemas {
		if s.user == name && strings.EqualFold(s.host, host) && s.access != 0 {
			lines = append(lines, "GRANT "+formatPrivileges(s.access, schemaPrivileges)+" ON "+frm.QuoteIdentifier(s.schema)+".*"+to+grantOptionClause(s.access))
		}
	}
	for i := range a.tables {
		if t := &a.tables[i]; t.user == name && strings.EqualFold(t.host, host) {
			lines = append(lines, "GRANT "+t.formatPrivileges()+" ON "+frm.QuoteIdentifier(t.schema)+"."+frm.QuoteIdentifier(t.name)+to+grantOptionClause(t.access))
		}
	}
	for _, function := range []bool{false, true} {
		kind := map[bool]string{false: "PROCEDURE", true: "FUNCTION"}[function]
		for _, r := range a.routines {
			if r.function == function && r.user == name && strings.EqualFold(r.host, host) {
				lines = append(lines, "GRANT "+formatPrivileges(r.access, 0)+" ON "+kind+" "+frm.QuoteIdentifier(r.schema)+"."+frm.QuoteIdentifier(r.name)+to+grantOptionClause(r.access))
			}
		}
	}
	for _, p := range a.proxies {
		if p.user == name && strings.EqualFold(p.host, host) {
			line := "GRANT PROXY ON '" + p.proxiedUser + "'@'" + p.proxiedHost + "'" + to
			if p.withGrant {
				line += grantOptionClause(GrantOption)
			}
			lines = append(lines, line)
		}
	}
	return lines, nil
}

func grantOptionClause(p Privileges) string {
	if p&GrantOption != 0 {
		return " WITH GRANT OPTION"
	}
	return ""
}

// formatPrivileges lists privileges for SHOW GRANTS; the full set is shown as ALL PRIVILEGES.
func formatPrivileges(p, all Privileges) string {
	p &^= GrantOption
	if p == 0 {
		return "USAGE"
	}
	if p == all&^GrantOption {
		return "ALL PRIVILEGES"
	}
	var names []string
	for i := range privilegeNames {
		if p>>i&1 != 0 {
			names = append(names, privilegeNames[i].name)
		}
	}
	return strings.Join(names, ", ")
}

// formatPrivileges lists the privileges of a table grant. Each column privilege is followed by its columns.
func (t *objectGrant) formatPrivileges() string {
	if t.access&^GrantOption == TablePrivileges&^GrantOption {
		return "ALL PRIVILEGES"
	}
	var names []string
	for i := range privilegeNames {
		if bit := Privileges(1) << i; bit != GrantOption {
			if t.access&bit != 0 {
				names = append(names, privilegeNames[i].name)
			}
			var columns []string
			for _, c := range t.columns {
				if c.access&bit != 0 {
					columns = append(columns, c.name)
				}
			}
			if columns != nil {
				names = append(names, privilegeNames[i].name+" ("+strings.Join(columns, ", ")+")")
			}
		}
	}
	if names == nil {
		return "USAGE"
	}
	return strings.Join(names, ", ")
}

// formatOptions returns the clauses that follow the account in the first line of SHOW GRANTS: password, REQUIRE and
// resource limits.
func (u *userRow) formatOptions() string {
	var b strings.Builder
	if u.Password != "" {
		fmt.Fprintf(&b, " IDENTIFIED BY PASSWORD '%s'", u.Password)
	}
	switch u.TLS.Type {
	case "ANY":
		b.WriteString(" REQUIRE SSL")
	case "X509":
		b.WriteString(" REQUIRE X509")
	case "SPECIFIED":
		b.WriteString(" REQUIRE")
		for _, part := range [][2]string{{"ISSUER", u.TLS.Issuer}, {"SUBJECT", u.TLS.Subject}, {"CIPHER", u.TLS.Cipher}} {
			if part[1] != "" {
				fmt.Fprintf(&b, " %s '%s'", part[0], part[1])
			}
		}
	}
	with := " WITH"
	add := func(text string) {
		b.WriteString(with + " " + text)
		with = ""
	}
	if u.access&GrantOption != 0 {
		add("GRANT OPTION")
	}
	for _, limit := range resourceLimits {
		if n := limit.of(&u.Login); n != 0 {
			add(fmt.Sprint(strings.ToUpper(limit.name), " ", n))
		}
	}
	return b.String()
}

// resourceLimits maps the limits in GRANT … WITH to their columns in mysql.user.
var resourceLimits = []struct {
	name, column string
	of           func(l *Login) uint32
}{
	{"max_queries_per_hour", "max_questions", func(l *Login) uint32 { return l.QuestionsMax }},
	{"max_updates_per_hour", "max_updates", func(l *Login) uint32 { return l.UpdatesMax }},
	{"max_connections_per_hour", "max_connections", func(l *Login) uint32 { return l.ConnectionsMax }},
	{"max_user_connections", "max_user_connections", func(l *Login) uint32 { return l.UserConnectionsMax }},
}
