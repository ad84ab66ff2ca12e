package accounts

import (
	_ "embed"
	"strings"
)

// schemaSQL defines the tables of the mysql schema, as SHOW CREATE TABLE prints them in MySQL 5.5.9. The log tables use
// MyISAM here; MySQL also allows that engine for them.
//
//go:embed schema.sql
var schemaSQL string

// createRootSQL creates the root account, which has no password and may connect only from the local host.
var createRootSQL = func() (statements []string) {
	var columns, yes string
	for i := range privilegeNames {
		columns += ", " + privilegeNames[i].column
		yes += ", 'Y'"
	}
	var users []string
	for _, host := range []string{"localhost", "127.0.0.1", "::1"} {
		users = append(users, "('"+host+"', 'root'"+yes+", '', '', '', '')")
		statements = append(statements, "REPLACE INTO proxies_priv (Host, User, With_grant) VALUES ('"+host+"', 'root', 1)")
	}
	// The users are inserted last, because their presence shows that the schema is complete.
	return append(statements, "REPLACE INTO user (Host, User"+columns+", ssl_cipher, x509_issuer, x509_subject, authentication_string) VALUES "+strings.Join(users, ", "))
}()

// BootstrapSQL returns the statements that fill an empty mysql schema with its tables and the root account.
func BootstrapSQL() []string {
	text := strings.ReplaceAll(strings.TrimSuffix(strings.TrimSpace(schemaSQL), ";"), "CREATE TABLE", "CREATE TABLE IF NOT EXISTS")
	statements := strings.Split(text, ";\n")
	return append(statements, createRootSQL...)
}
