package accounts

import (
	_ "embed"
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
)

// schemaSQL defines the tables of the mysql schema, as SHOW CREATE TABLE prints them in MySQL 5.5.9. The log tables use
// MyISAM here; MySQL also allows that engine for them.
//
//go:embed schema.sql
var schemaSQL string

// createRootSQL creates the root account, which has no password and may connect only from the local host.
func createRootSQL(hosts ...string) (statements []string) {
	var columns, yes string
	for i := 0; allPrivileges>>i != 0; i++ {
		columns += ", " + privilegeNames[i].column
		yes += ", 'Y'"
	}
	var users []string
	for _, host := range hosts {
		users = append(users, "('"+host+"', 'root'"+yes+", '', '', '', '')")
		statements = append(statements, "REPLACE INTO proxies_priv (Host, User, With_grant) VALUES ('"+host+"', 'root', 1)")
	}
	// The users are inserted last, because their presence shows that the schema is complete.
	return append(statements, "REPLACE INTO user (Host, User"+columns+", ssl_cipher, x509_issuer, x509_subject, authentication_string) VALUES "+strings.Join(users, ", "))
}

// BootstrapSQL returns the statements that fill an empty mysql schema with its tables and the root account.
func BootstrapSQL(p personality.Personality) []string {
	if p.HasRoles() { // setup scripts for MySQL 8 give only this account a password
		return append(createTablesSQL(), createRootSQL("localhost")...)
	}
	return append(createTablesSQL(), createRootSQL("localhost", "127.0.0.1", "::1")...)
}

func createTablesSQL() []string {
	text := strings.ReplaceAll(strings.TrimSuffix(strings.TrimSpace(schemaSQL), ";"), "CREATE TABLE", "CREATE TABLE IF NOT EXISTS")
	return strings.Split(text, ";\n")
}
