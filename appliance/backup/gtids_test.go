package backup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A restored directory has the GTIDs of exactly the restored transactions, and its own server_uuid.
func TestRestoreKeepsGTIDs(t *testing.T) {
	testenv.LongOnly(t)
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	must(t, os.WriteFile(at("my.cnf"), []byte("[mysqld]\ngtid_mode=ON\nenforce_gtid_consistency=ON\n"), 0o600))
	n := startNode(t, "--data", at("data"), "--mysql", "--mysql-version", "8.4", "--set", "mysql.config="+at("my.cnf"), "--archive", at("archive"))
	c := n.dialSQL()
	const state = "SELECT @@gtid_executed, GROUP_CONCAT(n, at ORDER BY n) FROM d.t WHERE n + 1 > 0"
	step := func(statements string) string {
		must(t, c.Each(statements, nil))
		return query(t, c, state)
	}
	first := step("CREATE DATABASE d; USE d; CREATE TABLE t (n INT, at DATETIME DEFAULT NOW(), KEY ((n + 1))); INSERT INTO t (n) VALUES (1);" +
		"CREATE TABLE days (at TIMESTAMP, UNIQUE ((DATE(at))))")
	n.awaitArchived(time.Now())
	panda(t, 0, "backup", at("backup"), "--pid", n.id)
	step("SET time_zone = '+09:00'; INSERT INTO days VALUES ('2020-01-01 23:00'), ('2020-01-02 01:00'); SET time_zone = DEFAULT") // one day in UTC
	second := step("UPDATE t SET n = 2; FLUSH LOGS; CREATE TABLE u SELECT n FROM t; SET binlog_format = STATEMENT; INSERT INTO t (n) SELECT n + 1 FROM u")
	accident := time.Now().Add(time.Hour)
	last := step(fmt.Sprintf("BEGIN; INSERT INTO t (n) VALUES (4); SET timestamp = %d; DELETE FROM t WHERE n < 3; COMMIT", accident.Unix()))
	n.awaitArchived(time.Now())
	panda(t, 0, "backup", "--verify", at("archive"))
	for want, args := range map[string][]string{first: {at("backup")}, second: {at("backup"), "--until", accident.Format(time.DateTime)}, last: {at("archive"), "--until", "end"}} {
		dir := t.TempDir()
		panda(t, 0, append([]string{"restore", "--mysql-datadir", dir}, args...)...)
		restored := mysqld.StartPanda(t, dir)
		if got := query(t, restored.Conn, state); got != want || query(t, restored.Conn, "SELECT LOCATE(@@server_uuid, @@gtid_executed)") != "0" {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
		restored.Kill()
	}
}
