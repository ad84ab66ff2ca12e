package mysqlslave

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func startMariaDBSlave(t *testing.T, options ...string) *node {
	return startIn(t, mysqld.StartMariaDB, t.TempDir(), 2, options...)
}

// Newer servers replicate from panda through the whole workload.
func TestNewerSlaves(t *testing.T) {
	testenv.LongOnly(t)
	for name, startSlave := range map[string]func(t *testing.T) *node{
		"MariaDB-10.11": func(t *testing.T) *node { return startMariaDBSlave(t) },
		"MySQL-5.7":     func(t *testing.T) *node { return startIn(t, mysqld.StartMySQL57, t.TempDir(), 2) },
		"MySQL-8.0": func(t *testing.T) *node {
			return startIn(t, mysqld.StartMySQL80, t.TempDir(), 2, "--skip-grant-tables=0", "--skip-log-bin", "--character-set-server=latin1", "--slave-parallel-workers=0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			slave, master := startSlave(t), start(t, mysqld.StartPanda, 1, "--log-bin=log", "--max-binlog-size=200000")
			createSchema(master)
			slave.follow(master, "")
			for i, format := range []string{"STATEMENT", "MIXED", "ROW"} {
				master.Must("SET GLOBAL binlog_format = %s", format)
				write(t, master, testenv.Seed(t)+uint64(i), 40, mix{myisam: true, temporary: true}, nil)
				slave.catchUp(master)
				slave.compare(master, "w")
			}
		})
	}
}

// tool returns a command of Percona Toolkit, mydumper or MariaDB's clients.
func tool(t *testing.T, name string, args ...string) *exec.Cmd {
	t.Helper()
	usr := filepath.Join(mysqld.Home(t, "mysql-tools"), "usr")
	libraries, _ := filepath.Glob(filepath.Join(usr, "..", "*", "*-linux-gnu"))
	more, _ := filepath.Glob(filepath.Join(usr, "lib", "*-linux-gnu"))
	modules, _ := filepath.Glob(filepath.Join(usr, "lib", "*-linux-gnu", "perl5", "*"))
	c := command(t, filepath.Join(usr, "bin", name), args...)
	c.Env = append(os.Environ(), "LD_LIBRARY_PATH="+strings.Join(append(libraries, more...), ":"), "PERL5LIB="+strings.Join(modules, ":"), "HOME="+t.TempDir())
	return c
}

func command(t *testing.T, program string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), hangLimit)
	t.Cleanup(cancel)
	return exec.CommandContext(ctx, program, args...)
}

func output(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	var problems bytes.Buffer
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%.3000s\n%.3000s", c, err, out, &problems)
	}
	return string(out)
}

func (n *node) feed(script string) {
	n.t.Helper()
	c := tool(n.t, "mariadb", "--no-defaults", "--binary-mode", "--local-infile", "-uroot", "-S", n.Socket())
	c.Stdin = strings.NewReader(script)
	output(n.t, c)
}

// newerVariables matches the session variables that only MariaDB has.
var newerVariables = regexp.MustCompile(`, @@session\.(check_constraint_checks|sql_if_exists|explicit_defaults_for_timestamp|system_versioning_insert_history)=\d`)

// mariadb-binlog reads both the files and the stream, and its output rebuilds the tables on both servers.
func TestMariaDBBinlog(t *testing.T) {
	testenv.LongOnly(t)
	master := start(t, mysqld.StartPanda, 1, "--log-bin=log", "--max-binlog-size=200000")
	createSchema(master)
	for i, format := range []string{"STATEMENT", "ROW"} {
		master.Must("SET GLOBAL binlog_format = %s", format)
		write(t, master, testenv.Seed(t)+uint64(i), 30, mix{myisam: true, temporary: true}, nil)
	}
	files, _ := filepath.Glob(filepath.Join(master.Dir, "log.0*"))
	for name, from := range map[string][]string{"mysql": files, "panda": {"-R", "-uroot", "-h127.0.0.1", "-P" + master.port, "--to-last-log", "log.000001"}} {
		script := output(t, tool(t, "mariadb-binlog", append([]string{"--no-defaults", "--local-load=" + t.TempDir()}, from...)...))
		restored := start(t, programs[name], 2)
		restored.feed(newerVariables.ReplaceAllString(script, ""))
		restored.compare(master, "w")
	}
}

// A dump that is taken under load has the position from which a slave must continue.
func TestSeedUnderLoad(t *testing.T) {
	testenv.LongOnly(t)
	for name, seed := range map[string]func(t *testing.T, master, slave *node) (position string){
		"mysqldump": func(t *testing.T, master, slave *node) string {
			script := output(t, command(t, filepath.Join(mysqld.Home(t, "mysql-5.7"), "bin", "mysqldump"), "--no-defaults", "-uroot", "-S", master.Socket(), "--single-transaction", "--master-data=2", "--databases", "w"))
			slave.feed(script)
			return ", " + regexp.MustCompile(`MASTER_LOG_FILE=[^;]*`).FindString(script)
		},
		"mydumper": func(t *testing.T, master, slave *node) string {
			dir := t.TempDir()
			output(t, tool(t, "mydumper", "-u", "root", "-S", master.Socket(), "-B", "w", "-o", dir))
			output(t, tool(t, "myloader", "-u", "root", "-S", slave.Socket(), "-d", dir))
			metadata, _ := os.ReadFile(filepath.Join(dir, "metadata"))
			return string(regexp.MustCompile(`(?s).*Log: (\S+)\s+Pos: (\d+).*`).ReplaceAll(metadata, []byte(", MASTER_LOG_FILE='$1', MASTER_LOG_POS=$2")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			master, slave := start(t, mysqld.StartPanda, 1, "--log-bin=log"), start(t, mysqld.Start, 2)
			master.Must("CREATE DATABASE w; CREATE TABLE w.t (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE=InnoDB; CREATE TABLE w.n (n INT) ENGINE=InnoDB; INSERT INTO w.n VALUES (0)")
			stop := master.keepWriting("INSERT INTO w.t VALUES (); DO SLEEP(0.001)", "BEGIN; UPDATE w.n SET n = n + 1; INSERT INTO w.t VALUES (); COMMIT; DO SLEEP(0.001)")
			position := seed(t, master, slave)
			stop()
			slave.follow(master, position)
			slave.catchUp(master)
			slave.compare(master, "w")
		})
	}
}

func TestPerconaToolkit(t *testing.T) {
	testenv.LongOnly(t)
	master := start(t, mysqld.StartPanda, 1, "--log-bin=log")
	slave := start(t, mysqld.Start, 2, "--report-host=127.0.0.1")
	master.Must("CREATE DATABASE w; CREATE TABLE w.t (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(20), f DOUBLE) ENGINE=InnoDB; INSERT INTO w.t VALUES (NULL, 'é', 0.1)")
	for range 11 {
		master.Must("INSERT INTO w.t SELECT NULL, CONCAT('v', id), id / 7 FROM w.t ORDER BY id")
	}
	slave.follow(master, "")
	slave.catchUp(master)
	at := func(n *node) string { return "h=127.0.0.1,u=root,P=" + n.port }

	checksum := []string{"--no-version-check", "--recursion-method=hosts", "--databases=w", "--chunk-size=500", at(master)}
	output(t, tool(t, "pt-table-checksum", checksum...))
	slave.Must("UPDATE w.t SET v = 'drifted' WHERE id = 1")
	const differencesFound = 16
	drifted := tool(t, "pt-table-checksum", checksum...)
	if out, _ := drifted.CombinedOutput(); drifted.ProcessState.ExitCode() != differencesFound {
		t.Errorf("pt-table-checksum misses a difference:\n%s", out)
	}
	slave.Must("UPDATE w.t SET v = 'é' WHERE id = 1")

	output(t, tool(t, "pt-heartbeat", "--no-version-check", "-D", "percona", "--create-table", "--update", "--run-time=2", at(master)))
	slave.catchUp(master)
	if lag := output(t, tool(t, "pt-heartbeat", "--no-version-check", "-D", "percona", "--check", "--master-server-id=1", at(slave))); !regexp.MustCompile(`^\d+\.\d\d\n$`).MatchString(lag) {
		t.Errorf("pt-heartbeat prints %q", lag)
	}

	stop := master.keepWriting("INSERT INTO w.t (v) VALUES ('new'); DO SLEEP(0.005)", "UPDATE w.t SET f = f + 1 WHERE id = 2; DO SLEEP(0.005)")
	output(t, tool(t, "pt-online-schema-change", "--no-version-check", "--recursion-method=hosts", "--chunk-size=300", "--alter=ADD c INT DEFAULT 5", "--execute", at(master)+",D=w,t=t"))
	stop()
	master.expect("SELECT DISTINCT c FROM w.t", "5")
	slave.catchUp(master)
	slave.compare(master, "w")
}

// Libraries for change data capture decode the same rows from panda's log as from MySQL's.
func TestChangeDataCapture(t *testing.T) {
	testenv.LongOnly(t)
	nodes := map[string]*node{}
	for name, p := range programs {
		n := start(t, p, 1, "--log-bin=log", "--binlog-format=ROW")
		n.Must(`SET time_zone = '+00:00'; CREATE TABLE test.t (id INT PRIMARY KEY, u BIGINT UNSIGNED, d DECIMAL(12,3), f DOUBLE, s VARCHAR(300) CHARSET utf8, c CHAR(3),
				b BLOB, e ENUM('x','y'), m SET('p','q'), bits BIT(10), day DATE, clock TIME, moment DATETIME, stamp TIMESTAMP NULL, y YEAR) ENGINE=InnoDB;
			INSERT INTO test.t VALUES (-1, 18446744073709551615, -12.345, 0.25, 'één', 'ab', 'blob', 'y', 'q', 515, '2011-02-28', '12:34:56', '2011-02-28 01:02:03', '2020-01-01', 1999);
			FLUSH LOGS; INSERT INTO test.t (id) VALUES (2); UPDATE test.t SET s = 'two' WHERE id = 2; DELETE FROM test.t`)
		nodes[name] = n
	}
	for name, program := range map[string]func(t *testing.T) []string{
		"python-mysql-replication": func(t *testing.T) []string {
			return []string{filepath.Join(mysqld.Home(t, "mysql-replication-python"), "bin", "python"), "testdata/follow.py"}
		},
		"mysql-binlog-connector-java": func(t *testing.T) []string {
			return []string{"java", "-cp", filepath.Join(mysqld.Home(t, "mysql-replication-java"), "*"), "testdata/Follow.java"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			args := program(t)
			follow := func(from string) string { return output(t, command(t, args[0], append(args[1:], from)...)) }
			original := nodes["mysql"].port
			if args[0] == "java" { // the Java library cannot read the greeting of 5.5.9, which lacks a final zero byte
				original = nodes["mysql"].Dir
			}
			if want, have := follow(original), follow(nodes["panda"].port); have != want || strings.Count(have, "\n") != 5 {
				t.Errorf("MySQL:\n%spanda:\n%s", want, have)
			}
		})
	}
}
