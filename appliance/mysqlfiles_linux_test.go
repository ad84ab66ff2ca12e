package appliance

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestMySQLWritesNoFilesOfOthers(t *testing.T) {
	root, mysql := t.TempDir(), ports.Address(t)
	for name, text := range map[string]string{"/my.cnf": "[mysqld]\nserver-id=1\nlog-bin=" + root + "/bin\n", "/redis.conf": "requirepass secret\n"} {
		if err := os.WriteFile(root+name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	serve := func(dir string) *exec.Cmd {
		return exec.Command(program(t, "panda"), "serve", "--config", os.DevNull, "--admin", "", "--listen", ports.Address(t), "--redis-listen", ports.Address(t),
			"--mysql-listen", mysql, "--mysql-datadir", root+dir, "--set", "mysql.config="+root+"/my.cnf", "--set", "redis.config="+root+"/redis.conf")
	}
	ask := func(statement string) (code int, printed string) {
		return runProgram(t, exec.Command(program(t, "panda"), "sql", mysql, "-e", statement))
	}
	pid := launchProgram(t, serve("/original")).Process.Pid
	testenv.Await(t, "MySQL", func() bool { code, _ := ask("DO 1"); return code == 0 })
	if _, printed := ask("SELECT 1 INTO OUTFILE '" + root + "/settings.toml'"); !strings.Contains(printed, "Redis needs a login") {
		t.Errorf("MySQL without a login can write a file next to the configuration: %s", printed)
	}
	if code, printed := ask("SELECT 1 INTO OUTFILE './rows.txt'"); code != 0 {
		t.Errorf("in its own directory: %s", printed)
	}
	for file, refusal := range map[string]string{root + "/redis.conf": "Redis needs a login", "../redis.conf": "Redis needs a login", "mysql": "1231", "my.cnf": "1231"} {
		for _, variable := range []string{"general_log_file", "slow_query_log_file"} {
			if _, printed := ask("SET GLOBAL " + variable + " = '" + file + "'"); !strings.Contains(printed, refusal) {
				t.Errorf("%s = %s: %s", variable, file, printed)
			}
		}
	}
	if code, printed := ask("SET GLOBAL slow_query_log_file = 'slow.log'; SET GLOBAL general_log = 1; DO 1; SET GLOBAL general_log = 0"); code != 0 {
		t.Errorf("a log in its own directory: %s", printed)
	}
	endProcess(t, pid)
	if text, _ := os.ReadFile(root + "/redis.conf"); string(text) != "requirepass secret\n" {
		t.Errorf("MySQL without a login has written its log into the configuration file: %s", text)
	}

	if err := exec.Command("cp", "-a", root+"/original", root+"/copy").Run(); err != nil {
		t.Fatal(err)
	}
	if code, printed := runProgram(t, serve("/copy")); code == 0 || !strings.Contains(printed, "belongs to the data directory "+root+"/original") {
		t.Errorf("a copy with the original's binary log: exit code %d: %s", code, printed)
	}
}

func TestMySQLDNoticesARemovedFile(t *testing.T) {
	testenv.LongOnly(t) // two scans take ten seconds
	s := mysqld.StartPanda(t, mysqld.NewDir(t))
	s.Must("CREATE DATABASE d; CREATE TABLE d.t ENGINE=MyISAM SELECT 1 a; INSERT INTO d.t VALUES (2)")
	if err := os.Remove(s.Dir + "/d/t.MYD"); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "the error", func() bool { return strings.Contains(s.Log(), "a data file was removed") })
}

func TestMySQLDLogsEachDamagedTable(t *testing.T) {
	dir := t.TempDir()
	s := mysqld.StartPanda(t, dir)
	s.Must("CREATE DATABASE d; CREATE TABLE d.ok (a INT); CREATE TABLE d.c (a INT NOT NULL) ENGINE=CSV")
	s.Must("CREATE TABLE d.t1 ENGINE=MyISAM SELECT 1 a; CREATE TABLE d.t2 ENGINE=MyISAM SELECT 1 a")
	s.Must("CREATE DATABASE e; CREATE TABLE d.same ENGINE=MyISAM SELECT 1 a; CREATE TABLE e.same ENGINE=MyISAM SELECT 1 a")
	s.Stop()
	files := []string{"d/t1.MYD", "d/t2.MYD", "d/c.CSV"}
	for _, name := range append(files, "d/same.MYI", "e/same.MYI") {
		if err := os.Remove(dir + "/" + name); err != nil {
			t.Fatal(err)
		}
	}
	s = mysqld.StartPanda(t, dir)
	c, err := s.As("root")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	fails := func(statement, text string) {
		t.Helper()
		if err := c.Each(statement, func([][]byte) error { return nil }); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: %v", statement, err)
		}
	}
	for _, name := range []string{"d/input.MYD", "d/input.CSV"} {
		fails("LOAD DATA INFILE './"+name+"' INTO TABLE d.ok", name)
	}
	fails("SELECT a FROM d.same", "'same'") // the client's error names no database
	s.Must("CREATE PROCEDURE e.p() BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION RESIGNAL; SELECT a FROM e.same; END")
	fails("CALL e.p()", "'same'")
	fails("SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1194, MESSAGE_TEXT = 'input'", "input")
	for _, name := range append(files, files...) {
		fails("SELECT a FROM d."+name[2:len(name)-4], name)
	}
	testenv.Await(t, "the last table's line", func() bool { return strings.Contains(s.Log(), "'./d/c.CSV'") })
	if log := s.Log(); strings.Count(log, "found a damaged table") != len(files)+2 || !strings.Contains(log, "e/same: ") || strings.Contains(log, "input") {
		t.Errorf("want one line for each of %v:\n%s", files, log)
	}
}
