package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

// TestConvertKeepsMembers cannot use recorded results, because MySQL corrupts the ENUM members and empties the values.
func TestConvertKeepsMembers(t *testing.T) {
	s, err := sqltest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	const (
		columns = " (kind ENUM('Bild', 'Münze') DEFAULT 'Münze', tags SET('ä', 'b'), KEY (kind)) ENGINE=InnoDB CHARSET "
		rows    = " VALUES ('Münze', 'ä,b'), ('Bild', ''), (DEFAULT, NULL)"
	)
	describe := func() string {
		return sqltest.Run(s, "SHOW CREATE TABLE t; SELECT kind, kind + 0, tags, HEX(tags) FROM t ORDER BY 1, 3; SELECT column_name, character_octet_length FROM information_schema.columns WHERE table_name = 't'")
	}
	sqltest.Run(s, "SET NAMES utf8")
	for _, charsets := range [][2]string{{"latin1", "utf8"}, {"utf8mb4", "latin1"}, {"latin1", "ucs2"}} {
		sqltest.Run(s, "DROP TABLE IF EXISTS t; CREATE TABLE t"+columns+charsets[1]+"; INSERT INTO t"+rows)
		want := describe()
		sqltest.Run(s, "DROP TABLE t; CREATE TABLE t"+columns+charsets[0]+"; INSERT INTO t"+rows+"; ALTER TABLE t CONVERT TO CHARACTER SET "+charsets[1])
		if have := describe(); have != want {
			t.Errorf("from %s to %s:\n%s\nwant\n%s", charsets[0], charsets[1], have, want)
		}
	}
	for members, message := range map[string]string{"'да', 'x'": "Data truncated", "'a', 'A'": "duplicated value"} {
		sqltest.Run(s, "DROP TABLE t; CREATE TABLE t (e ENUM("+members+")) COLLATE utf8_bin")
		if have := sqltest.Run(s, "ALTER TABLE t CONVERT TO CHARACTER SET latin1"); !strings.Contains(have, message) {
			t.Errorf("%s: %s, want %s", members, have, message)
		}
		if have := sqltest.Run(s, "ALTER TABLE t MODIFY e ENUM("+members+") COLLATE utf8_bin, CONVERT TO CHARACTER SET latin1"); strings.Contains(have, "ERROR") {
			t.Errorf("%s, defined again: %s", members, have)
		}
	}
}
