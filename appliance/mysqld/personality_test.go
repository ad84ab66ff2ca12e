package mysqld

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
)

func expectRefusedStart(t *testing.T, dir, reason string, options ...string) {
	t.Helper()
	c, exit := Read(append([]string{"--no-defaults", "--datadir=" + dir, "--skip-networking", "--socket="}, options...))
	if exit != nil {
		t.Fatal(exit.Stderr)
	}
	server, err := Open(c, func() {})
	if err == nil {
		server.Close()
	}
	if err == nil || !strings.Contains(err.Error(), reason) {
		t.Errorf("%v; want %q", err, reason)
	}
}

func TestDirectoryKeepsItsPersonality(t *testing.T) {
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "my.cnf")
	s := startWith(t, "--no-defaults", "--datadir="+dir, "--panda-mysql-version=8.4")
	id := s.ask("root", "SELECT @@server_uuid")
	s.close()
	if err := os.WriteFile(file, []byte("[mysqld-8.4]\nreplica_net_timeout=7\n[mysqld-5.5]\nslave_net_timeout=8\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	s = startWith(t, "--defaults-file="+file, "--datadir="+dir)
	s.expect("root", "SELECT @@panda_mysql_version, @@slave_net_timeout, @@server_uuid", "8.4 7 "+id)
	for _, refused := range []string{"SET optimizer_switch = 'use_invisible_indexes=on'", "SET GLOBAL offline_mode = ON",
		"DO (SELECT /*+ SET_VAR(sql_mode = '') */ 1)", "CREATE DATABASE e ENCRYPTION 'Y'", "STOP REPLICA FOR CHANNEL 'c'", "LOCK INSTANCE FOR BACKUP"} {
		s.expect("root", refused, "E1235")
	}
	s.close()

	expectRefusedStart(t, dir, "is for MySQL 8.4", "--panda-mysql-version=5.5")
	record := filepath.Join(dir, datadir.PersonalityFile)
	if err := os.Truncate(record, 0); err != nil {
		t.Fatal(err)
	}
	expectRefusedStart(t, dir, "is damaged")
	if err := os.Remove(record); err != nil {
		t.Fatal(err)
	}
	expectRefusedStart(t, dir, "is missing")
}

func TestConvert(t *testing.T) {
	s := start(t)
	dir := s.config.DataDir
	s.expect("root", "SELECT @@server_uuid", "E1193")
	s.expect("root", "SELECT COUNT(*) FROM information_schema.COLUMNS NATURAL JOIN (SELECT 9 DATETIME_PRECISION) p WHERE TABLE_NAME = 'db'", "0")
	s.expect("root", "CREATE TABLE d.t (n INT, a TIMESTAMP, b TIMESTAMP); INSERT d.t (n) VALUES (5); SET sql_mode = TRADITIONAL; CREATE PROCEDURE d.p() SELECT n FROM t", "")
	s.expect("root", "CREATE TABLE d.y (y YEAR(2)); INSERT d.y VALUES (1965), (2000); SET old_passwords = 1; CREATE USER early IDENTIFIED BY 'x'", "")
	s.close()
	for _, apply := range []bool{false, true} {
		expectRefusedStart(t, dir, "panda convert", "--panda-mysql-version=8.4")
		var out strings.Builder
		if err := Convert(dir, personality.MySQL84, apply, &out); err != nil {
			t.Fatal(err)
		}
		for _, line := range []string{"d.t.b", "d.y.y", "early@%", "procedure d.p", `character_set_server: "latin1" becomes "utf8mb4"`} {
			if !strings.Contains(out.String(), line) {
				t.Errorf("%q is missing from:\n%s", line, &out)
			}
		}
	}
	s = startWith(t, "--no-defaults", "--datadir="+dir)
	s.expect("app", "SELECT variable_value FROM performance_schema.global_variables WHERE variable_name = 'panda_mysql_version'; CALL d.p()", "8.4 5")
	s.expect("root", "SELECT COLUMN_TYPE FROM information_schema.COLUMNS WHERE TABLE_NAME = 'y'; ALTER TABLE d.y MODIFY y YEAR; SELECT SUM(y) FROM d.y", "year(2) 3965")
}

func TestSetPersist(t *testing.T) {
	options := []string{"--no-defaults", "--datadir=" + t.TempDir(), "--panda-mysql-version=8.4", "--max-connections=50", "--log-bin=bin"}
	const show = "SELECT @@max_connections, @@server_id, @@global.time_zone, @@read_only, @@global.div_precision_increment"
	s := startWith(t, options...)
	s.expect("root", "SET PERSIST max_connections = 60, server_id = 7, div_precision_increment = 2; SET @@persist_only.time_zone = '+02:00', PERSIST_ONLY super_read_only = ON", "")
	s.expect("root", show, "60 7 SYSTEM 0 2")
	s.expect("root", "RESET PERSIST div_precision_increment; SELECT COUNT(*) FROM performance_schema.persisted_variables", "4")
	s.expect("root", "RESET PERSIST div_precision_increment", "E3615")
	s.expect("root", "SET PERSIST_ONLY init_file = 'f'", "E1238")
	s.close()
	s = startWith(t, append(options, "--skip-grant-tables")...)
	s.expect("root", show, "60 7 +02:00 1 4")
	s.expect("root", "CREATE DATABASE e", "E1290")
	s.expect("root", "SELECT /*+ MAX_EXECUTION_TIME(1) */ SLEEP(60)", "1")
	s.close()
	s = startWith(t, append(options, "--persisted-globals-load=OFF")...)
	s.expect("root", show, "50 1 SYSTEM 0 4")
	s.close()
	if err := os.Chmod(filepath.Join(s.config.DataDir, persistedFile), 0o666); err != nil {
		t.Fatal(err)
	}
	expectRefusedStart(t, s.config.DataDir, "every user may write")
}

// A strict statement cannot add a surrogate under 8.4, but the rows that have one stay whole and usable.
func TestStoredSurrogates(t *testing.T) {
	const text, hex = "a\xed\xa0\xbdb", "61EDA0BD62"
	dir := t.TempDir()
	s := startWith(t, "--no-defaults", "--datadir="+dir)
	s.expect("root", "CREATE DATABASE d; CREATE TABLE d.t (n INT PRIMARY KEY, s VARCHAR(20), KEY (s)) COLLATE utf8mb4_general_ci; INSERT d.t VALUES (1, x'"+hex+"')", "")
	s.close()
	if err := Convert(dir, personality.MySQL84, true, io.Discard); err != nil {
		t.Fatal(err)
	}
	s = startWith(t, "--no-defaults", "--datadir="+dir)
	const reset = "SET NAMES utf8mb4, sql_mode = DEFAULT, pseudo_replica_mode = 0; "
	for _, query := range []string{
		"SELECT HEX(s) FROM d.t WHERE s = _utf8mb3'" + text + "'",
		"SELECT HEX(s) FROM (SELECT s FROM d.t UNION SELECT s FROM d.t) u",
		"SELECT HEX(c) FROM (SELECT CONCAT(s) c FROM d.t GROUP BY c) g",
		"CREATE TABLE d.copy SELECT * FROM d.t; SELECT HEX(s) FROM d.copy",
		"CREATE FUNCTION d.f() RETURNS TEXT CHARSET utf8mb4 COLLATE utf8mb4_bin READS SQL DATA RETURN (SELECT s FROM d.t); SELECT HEX(d.f())",
		"ALTER TABLE d.t MODIFY s VARCHAR(19) COLLATE utf8mb4_bin, ADD g VARCHAR(19) AS (CONCAT(s)), ADD KEY (g); SELECT HEX(g) FROM d.t",
		"UPDATE d.t SET n = 2, s = CONCAT(s, 'x'); UPDATE d.t SET s = LEFT(s, 3); SELECT HEX(g) FROM d.t",
		"DELETE FROM d.copy; SET pseudo_replica_mode = 1; INSERT d.copy VALUES (1, x'" + hex + "'); SELECT HEX(s) FROM d.copy",
		"DELETE FROM d.copy; SET sql_mode = NO_AUTO_VALUE_ON_ZERO; INSERT d.copy VALUES (1, '" + text + "'); SELECT HEX(s) FROM d.copy", // as mysqldump writes it
	} {
		s.expect("root", reset+query, hex)
	}
	s.expect("root", reset+"INSERT d.copy VALUES (2, '"+text+"')", "E1366")
	s.expect("root", reset+"INSERT d.copy SELECT 2, b FROM (SELECT x'"+hex+"' b) bytes", "E1366")
}
