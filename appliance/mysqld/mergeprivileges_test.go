package mysqld

import "testing"

// A MERGE table reads and changes its member tables, so every statement that names the members requires privileges on
// them.
func TestMergeMembersNeedPrivileges(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE DATABASE own; CREATE TABLE d.secret (n INT) ENGINE=MyISAM; CREATE TABLE d.whole (n INT) ENGINE=MERGE UNION=(d.secret); "+
		"CREATE TABLE own.a (n INT) ENGINE=MERGE; GRANT ALL ON own.* TO tenant@localhost; GRANT SELECT ON d.whole TO tenant@localhost", "")
	s.expect("root", "CREATE TABLE own.secret LIKE d.secret; CREATE TABLE own.beside (n INT) ENGINE=MERGE UNION=(own.secret); GRANT ALL ON d.moved TO tenant@localhost", "")
	for _, statement := range []string{
		"CREATE TABLE own.b (n INT) ENGINE=MERGE UNION=(d.secret)",
		"CREATE TABLE own.b LIKE d.whole",
		"RENAME TABLE own.beside TO d.moved",
		"ALTER TABLE own.beside RENAME TO d.moved",
		"ALTER TABLE own.a UNION=(d.secret)",
		"ALTER TABLE own.a UNION=(d.secret), RENAME TO own.b",
		"ALTER TABLE own.a RENAME TO own.b, RENAME TO d.b",
	} {
		s.expect("tenant", statement, "E1142")
	}
	s.expect("tenant", "ALTER TABLE own.a RENAME TO own.b", "")
}
