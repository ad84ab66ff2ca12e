package mysql8

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestDumpRoundTrip moves the new kinds of objects to MySQL with mysqldump, and then MySQL's whole contents back.
func TestDumpRoundTrip(t *testing.T) {
	p := newPair(t)
	run := func(s *mysqld.Server, program string, input []byte, args ...string) []byte {
		t.Helper()
		args = append([]string{"--no-defaults", "--default-character-set=utf8mb4", "-uroot", "-S", s.Socket()}, args...)
		var complaints bytes.Buffer
		cmd := exec.Command(filepath.Join(mysqld.Home(t, "mysql-8.4"), "bin", program), args...)
		cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &complaints
		out, err := cmd.Output()
		if err != nil || complaints.Len() > 0 {
			t.Fatalf("%s: %v: %s", program, err, &complaints)
		}
		return out
	}
	read := func(s *mysqld.Server) string {
		return string(run(s, "mysql", []byte("source testdata/features_read.sql")))
	}
	run(p.panda, "mysql", []byte("source testdata/features.sql"))
	run(p.mysql, "mysql", run(p.panda, "mysqldump", nil, "--routines", "--events", "--single-transaction", "--databases", "shop"))
	want := read(p.mysql)
	p.check("before the dump", "features_read.sql", read(p.panda), want)
	p.mustOn(p.panda, "DROP DATABASE shop")
	p.mustOn(p.mysql, "CREATE ROLE r; GRANT SELECT ON shop.* TO r; CREATE USER ann IDENTIFIED BY 'one' DEFAULT ROLE r COMMENT 'née Lee'")
	run(p.panda, "mysql", run(p.mysql, "mysqldump", nil, "--routines", "--events", "--all-databases", "--flush-privileges"))
	p.check("after the round trip", "features_read.sql", read(p.panda), want)
	p.exec("SHOW GRANTS FOR ann USING r")
	p.exec("SELECT * FROM information_schema.user_attributes WHERE user = 'ann'")
	p.exec("CALL shop.claim()")
	p.must("INSERT shop.item (price, title) VALUES (2, 'new')")
	p.exec("SELECT id, price, title, k, gross FROM shop.item")
}
