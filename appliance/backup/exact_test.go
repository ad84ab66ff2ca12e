package backup_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A loggingServer is a process of panda mysqld whose binary log is in root/log.
type loggingServer struct {
	*mysqld.Server
	t       *testing.T
	root    string
	options []string
}

func startLogging(t *testing.T, options ...string) *loggingServer {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	s := &loggingServer{t: t, root: t.TempDir()}
	s.options = append(options, "--log-bin="+s.at("log/bin"), "--server-id=1")
	must(t, os.Mkdir(s.at("log"), 0o700), os.Mkdir(s.at("data"), 0o700))
	s.start()
	return s
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func (s *loggingServer) at(name string) string { return filepath.Join(s.root, name) }
func (s *loggingServer) start()                { s.Server = mysqld.StartPanda(s.t, s.at("data"), s.options...) }

func (s *loggingServer) backUp() {
	awaitBackups(s.t, strconv.Itoa(s.Pid()))
	panda(s.t, 0, "backup", s.at("backup"), "--pid", strconv.Itoa(s.Pid()))
}

// The method `restoring` returns the arguments of a restore into root/restored.
func (s *loggingServer) restoring(args ...string) []string {
	must(s.t, os.RemoveAll(s.at("restored")))
	return append([]string{"restore", s.at("backup"), "--mysql-datadir", s.at("restored")}, args...)
}

// The method `restored` runs statements on the data in root/restored, and returns their results.
func (s *loggingServer) restored(statements ...string) (results []string) {
	r := mysqld.StartPanda(s.t, s.at("restored"))
	defer r.Kill()
	for _, statement := range statements {
		results = append(results, query(s.t, r.Conn, statement))
	}
	return results
}

// editManifest replaces text in a backup's manifest, and corrects its checksum.
func editManifest(t *testing.T, dir, from, to string) {
	name := filepath.Join(dir, "BACKUP")
	text, err := os.ReadFile(name)
	must(t, err)
	lines := strings.SplitN(string(text), "\n", 4)
	if !strings.Contains(lines[3], from) {
		t.Fatalf("the manifest lacks %s", from)
	}
	lines[3] = strings.Replace(lines[3], from, to, 1)
	lines[2] = fmt.Sprintf("sha256 %x", sha256.Sum256([]byte(lines[3])))
	must(t, os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o600))
}

func TestUntilTellsCrashesFromIncompleteCopies(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (n INT PRIMARY KEY)")
	s.backUp()
	s.Must("INSERT INTO d.t VALUES (1)")
	inUse, err := os.ReadFile(s.at("log/bin.000001"))
	must(t, err)
	s.Must("INSERT INTO d.t VALUES (2)")
	crashedAt, _ := strconv.Atoi(string(s.Query("SHOW MASTER STATUS")[0][1]))
	s.Kill()
	s.start()
	s.Must("INSERT INTO d.t VALUES (3); FLUSH LOGS")
	must(t, os.CopyFS(s.at("copy"), os.DirFS(s.at("log"))))
	fromCopy := func(until string) []string { return s.restoring("--until", until, "--binlog-dir", s.at("copy")) }
	wantAll := func() {
		t.Helper()
		if got := s.restored("SELECT GROUP_CONCAT(n ORDER BY n) FROM d.t"); got[0] != "1,2,3" {
			t.Errorf("got the rows %s", got)
		}
	}
	panda(t, 0, fromCopy("end")...)
	wantAll()

	later := time.Now().Add(time.Hour).Format(time.DateTime)
	wantRefusal(t, "add the later files", fromCopy(later)...)
	wantRefusal(t, "before bin.000003:9999", fromCopy("bin.000003:9999")...)
	must(t, os.Remove(s.at("copy/bin.000003")))
	wantRefusal(t, "bin.000003 is missing", fromCopy(later)...)

	must(t, os.Truncate(s.at("copy/bin.000001"), int64(crashedAt)))
	wantRefusal(t, "bin.000001: the file is cut short", fromCopy("end")...)
	editManifest(t, s.at("backup"), `"complete": true`, `"complete": false`) // this is how 1.0.0-rc1 wrote the file
	if out := panda(t, 0, fromCopy("end")...); !strings.Contains(out, "bin.000001 has no closing event") {
		t.Errorf("the restore says:\n%s", out)
	}
	wantAll()
	must(t, os.WriteFile(s.at("copy/bin.000001"), inUse, 0o600))
	wantRefusal(t, "bin.000001: the file was copied while the server wrote it", fromCopy("end")...)
}

func TestUntilRepeatsStatementsAsTheyRan(t *testing.T) {
	t.Setenv("TZ", "America/St_Johns")
	s := startLogging(t, "--default-week-format=3", "--sysdate-is-now", "--ft-min-word-len=2")
	t.Setenv("TZ", "UTC")
	s.Must(`CREATE DATABASE d; USE d; CREATE TABLE r (id INT AUTO_INCREMENT PRIMARY KEY, v TEXT); CREATE TABLE words (v TEXT, FULLTEXT (v)) ENGINE=MyISAM;
		CREATE TABLE hits (n INT PRIMARY KEY) ENGINE=MEMORY; CREATE TABLE scratch LIKE hits; CREATE TABLE cleared LIKE hits;
		INSERT INTO hits VALUES (1); INSERT INTO cleared VALUES (1); INSERT INTO words VALUES ('ox'), ('cat')`)
	other, err := s.As("root")
	must(t, err)
	defer other.Close()
	must(t, other.Each("USE d; CREATE TABLE hidden (n INT); CREATE TEMPORARY TABLE hidden (n INT)", nil))
	s.backUp()
	for _, step := range [][2]string{
		{"", "WEEK('2021-01-01')"}, {"", "SYSDATE()"}, {"", "FROM_UNIXTIME(1600000000)"}, {"", "(SELECT v FROM words WHERE MATCH (v) AGAINST ('ox' IN BOOLEAN MODE))"},
		{"", "EXTRACT(WEEK FROM '2021-01-01')"}, {"", "LENGTH(REPEAT('x', 2000000))"}, {"", "LENGTH(REPEAT('x', 20))"},
		{"CREATE TEMPORARY TABLE own SELECT 4 AS n", "(SELECT n FROM own)"},
		{"SET default_week_format = 2; CREATE VIEW weekly AS SELECT WEEK('2021-01-01') w", "(SELECT w FROM weekly)"},
		{"DROP TABLE own; SET default_week_format = 0", "WEEK('2021-01-01')"},
		{"SET time_zone = '+03:00'", "FROM_UNIXTIME(1600000000)"}, {"SET time_zone = SYSTEM", "FROM_UNIXTIME(1600000000)"},
		{"SET group_concat_max_len = 5", "(SELECT GROUP_CONCAT(v ORDER BY v) FROM words)"},
		{"SET group_concat_max_len = DEFAULT", "(SELECT GROUP_CONCAT(v ORDER BY v) FROM words)"},
		{"SET div_precision_increment = 1", "2/3"}, {"SET div_precision_increment = 9", "2/3"}, {"", "(SELECT AVG(LENGTH(v)) FROM words)"},
		{"SET old_passwords = 1", "PASSWORD('x')"},
		{"INSERT INTO scratch VALUES (7)", "(SELECT SUM(n) FROM scratch)"},
		{"DELETE FROM cleared; INSERT INTO cleared VALUES (1), (2)", "(SELECT SUM(n) FROM cleared)"},
		{"RENAME TABLE hits TO seen; INSERT INTO scratch SELECT n FROM seen; SET binlog_format = ROW; UPDATE seen SET n = 2", "UUID()"},
	} {
		s.Must("%s", strings.TrimPrefix(step[0]+"; INSERT INTO r (v) VALUES ("+step[1]+")", "; "))
	}
	s.Must(`SET storage_engine = MyISAM; CREATE TABLE a (n INT); CREATE TABLE b SELECT 1 AS n; SET storage_engine = DEFAULT; CREATE TABLE c (n INT);
		CREATE USER u IDENTIFIED BY 'x'; GRANT SELECT ON d.r TO u; SET binlog_format = STATEMENT`)
	checks := []string{"SELECT * FROM d.r ORDER BY id", "SELECT TABLE_NAME, ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'd' ORDER BY 1", "SHOW GRANTS FOR u"}
	panda(t, 0, s.restoring("--until", "end")...)
	for i, got := range s.restored(checks...) {
		if want := query(t, s.Conn, checks[i]); got != want {
			t.Errorf("%s:\n got %s\nwant %s", checks[i], got, want)
		}
	}

	s.Must("INSERT INTO r (v) SELECT n FROM scratch; INSERT INTO r (v) VALUES (UUID()); ALTER TABLE seen ENGINE=InnoDB")
	must(t, other.Each("INSERT INTO hidden VALUES (1)", nil))
	wantRefusal(t, "uses the MEMORY table d.scratch", s.restoring("--until", "end")...)
	out := panda(t, 0, s.restoring("--until", "end", "--allow-inexact")...)
	for _, want := range []string{"uses the MEMORY table d.scratch", "a value that is not in the log", "converts a MEMORY table", "uses a temporary table"} {
		if !strings.Contains(out, want) {
			t.Errorf("no warning has %q:\n%s", want, out)
		}
	}
}

func TestUntilNoticesThatARestartUndidSetGlobal(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("SET GLOBAL automatic_sp_privileges = 0")
	s.backUp()
	s.Stop()
	s.start()
	s.Must("CREATE DATABASE d")
	wantRefusal(t, "restarted with another time zone or other options", s.restoring("--until", "end")...)
}

func TestUntilDoesNotDependOnGlobalStopwords(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--panda-mysql-version=8.4")
	s.Must("CREATE DATABASE d; SET GLOBAL innodb_ft_enable_stopword = OFF")
	s.backUp()
	s.Stop()
	s.options = append(s.options, "--innodb-ft-enable-stopword=OFF")
	s.start()
	s.Must("CREATE TABLE d.every (v TEXT, FULLTEXT (v)); INSERT INTO d.every VALUES ('about')")
	s.Stop()
	s.options = s.options[:len(s.options)-1]
	s.start()
	s.Must("CREATE TABLE d.usual (v TEXT, FULLTEXT (v)); INSERT INTO d.usual VALUES ('about')")
	panda(t, 0, s.restoring("--until", "end")...)
	const search = " WHERE MATCH (v) AGAINST ('about')"
	checks := []string{"SELECT COUNT(*) FROM d.every" + search, "SELECT COUNT(*) FROM d.usual" + search}
	for i, got := range s.restored(checks...) {
		if want := query(t, s.Conn, checks[i]); got != want {
			t.Errorf("%s:\n got %s\nwant %s", checks[i], got, want)
		}
	}
}

func TestUntilNoticesWhatHappenedAtARestart(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (n INT PRIMARY KEY)")
	s.backUp()
	logged := s.options
	restart := func(options ...string) {
		s.Stop()
		s.options = options
		s.start()
	}
	restart(append(logged, "--default-storage-engine=MyISAM")...)
	s.Must("CREATE TABLE d.u (n INT)")
	wantRefusal(t, "restarted with another time zone or other options", s.restoring("--until", "end")...)
	must(t, os.Rename(s.at("log/bin.000002"), s.at("away")))
	wantRefusal(t, "bin.000002 is missing", s.restoring("--until", "end")...)
	must(t, os.Rename(s.at("away"), s.at("log/bin.000002")))
	restart()
	restart(logged...)
	s.Must("SET GLOBAL automatic_sp_privileges = 0; CHANGE MASTER TO MASTER_HOST = 'localhost'; START SLAVE SQL_THREAD")
	testenv.Await(t, "the slave's note", func() bool {
		return strings.Contains(query(t, s.Conn, "SHOW BINLOG EVENTS IN 'bin.000003'"), "as a slave")
	})
	s.Must("STOP SLAVE; RESET SLAVE ALL; SET GLOBAL automatic_sp_privileges = 1")
	out := panda(t, 0, s.restoring("--until", "end", "--allow-inexact")...)
	for _, want := range []string{"has run without its binary log", "changed automatic_sp_privileges", "as a slave"} {
		if !strings.Contains(out, want) {
			t.Errorf("no warning has %q:\n%s", want, out)
		}
	}

	must(t, os.RemoveAll(s.at("backup")))
	s.backUp()
	durable, _ := strconv.ParseInt(string(s.Query("SHOW MASTER STATUS")[0][1]), 10, 64)
	s.Must("INSERT INTO d.t VALUES (1)")
	s.Kill()
	must(t, os.Truncate(s.at("log/bin.000003"), durable)) // as after a power failure with sync_binlog=0
	lost := time.Now().Add(time.Second).Truncate(time.Second)
	testenv.Await(t, "the next second", func() bool { return time.Now().After(lost) })
	s.start()
	wantRefusal(t, "noted a gap in its log", s.restoring("--until", lost.Format(time.DateTime))...)
}

func TestDamagedPageIsRefused(t *testing.T) {
	t.Parallel()
	s := startLogging(t)
	s.Must("CREATE DATABASE d; CREATE TABLE d.t (v CHAR(20)); INSERT INTO d.t VALUES ('needleneedle')")
	s.Stop()
	s.start()
	s.backUp()
	damage := func(name string) (before, after string) {
		content, err := os.ReadFile(name)
		must(t, err)
		damaged := bytes.Replace(content, []byte("needleneedle"), []byte("noodleneedle"), 1)
		must(t, os.WriteFile(name, damaged, 0o600))
		return fmt.Sprintf("%x", sha256.Sum256(content)), fmt.Sprintf("%x", sha256.Sum256(damaged))
	}
	damage(s.at("data/d/t.ibd"))
	wantRefusal(t, "the server's data is damaged: d/t.ibd", "backup", s.at("second"), "--pid", strconv.Itoa(s.Pid()))

	before, after := damage(s.at("backup/mysql/d/t.ibd"))
	editManifest(t, s.at("backup"), before, after) // as if 1.0.0-rc1 had backed up the damaged file
	b, err := backup.Open(s.at("backup"))
	must(t, err)
	if err := b.Verify(context.Background(), new(backup.Progress)); err == nil || !strings.Contains(err.Error(), "t.ibd was damaged before") {
		t.Errorf("Verify: %v", err)
	}
	wantRefusal(t, "t.ibd was damaged before", s.restoring()...)
	panda(t, 0, s.restoring("--allow-inexact")...)
}

func TestUntilRestoresKeysAsOfTheBackup(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	n := startNode(t, "--data", filepath.Join(root, "data"), "--mysql", "--mysql-binary-log")
	n.dialRedis().Call("SET", "key", "value")
	panda(t, 0, "backup", filepath.Join(root, "backup"), "--pid", n.id)
	n.dialRedis().Call("SET", "key", "later")
	restore := []string{"restore", filepath.Join(root, "backup"), "--until", "end", "--data"}
	const warning = "WARNING: the keys are restored as of the backup"
	if out := panda(t, 0, append(restore, filepath.Join(root, "all"))...); !strings.Contains(out, warning) {
		t.Errorf("with the keys: %s", out)
	}
	if out := panda(t, 0, append(restore, filepath.Join(root, "tables"), "--only", "tables")...); strings.Contains(out, warning) {
		t.Errorf("without the keys: %s", out)
	}
	if got := startNode(t, "--data", filepath.Join(root, "all"), "--mysql").dialRedis().Call("GET", "key"); !bytes.Contains(got, []byte("value")) {
		t.Errorf("the restored key is %q", got)
	}
}

func TestUntilReplaysSpreadShards(t *testing.T) {
	n, root := newClusterHistory(t).nodes[0], t.TempDir()
	sql := n.dialSQL()
	must(t, sql.Each("CREATE DATABASE tenant_0; CREATE TABLE tenant_0.t (n INT); INSERT INTO tenant_0.t VALUES (1)", nil))
	n.awaitArchived(time.Now()) // a node runs one backup at a time
	panda(t, 0, "backup", filepath.Join(root, "backup"), "--pid", n.id, "--only", "tables")
	must(t, sql.Each("INSERT INTO tenant_0.t VALUES (2)", nil))
	must(t, sql.Each("CREATE USER app; CREATE FUNCTION tenant_0.f() RETURNS INT DETERMINISTIC RETURN 1;"+ // the accounts are in another shard than their objects
		"GRANT SELECT, UPDATE (n) ON tenant_0.t TO app; GRANT EXECUTE ON FUNCTION tenant_0.f TO app", nil))
	must(t, sql.Each("CREATE DEFINER = app VIEW tenant_0.v AS SELECT n, tenant_0.f() AS f FROM tenant_0.t; CREATE VIEW tenant_0.w AS SELECT * FROM tenant_0.v", nil))
	restore := []string{"restore", filepath.Join(root, "backup"), "--until", n.nextSecond(), "--data"}
	must(t, sql.Each("DROP TABLE tenant_0.t", nil))
	panda(t, 0, append(restore, filepath.Join(root, "restored"))...)
	const grants = "SELECT CONCAT(Table_priv, ' ', Column_priv, ' ', Proc_priv) FROM mysql.tables_priv JOIN mysql.procs_priv USING (User) WHERE User = 'app'"
	if got := query(t, mysqld.StartPanda(t, filepath.Join(root, "restored/mysql")).Conn, grants); got != "Select Update Execute" {
		t.Errorf("got the privileges %s", got)
	}
	shards, _ := filepath.Glob(filepath.Join(root, "restored/mysql-shards/*/tenant_0"))
	if got := query(t, mysqld.StartPanda(t, filepath.Dir(shards[0])).Conn, "SELECT GROUP_CONCAT(n ORDER BY n) FROM tenant_0.t"); got != "1,2" {
		t.Errorf("got the rows %s", got)
	}
	must(t, sql.Each("CREATE DATABASE tenant_1; CREATE DATABASE tenant_2; CREATE DATABASE tenant_3", nil))
	n.awaitArchived(time.Now())
	wantRefusal(t, "has created a shard since the backup", append(restore, filepath.Join(root, "refused"))...)
}

func TestUntilNumbersRowsAsTheClusterDid(t *testing.T) {
	testenv.LongOnly(t)
	n, root := newClusterHistory(t).nodes[0], t.TempDir()
	sql := n.dialSQL()
	must(t, sql.Each("CREATE DATABASE d; CREATE TABLE d.t (n INT); INSERT INTO d.t VALUES (3), (1), (2)", nil))
	n.awaitArchived(time.Now()) // a node runs one backup at a time
	panda(t, 0, "backup", root+"/backup", "--pid", n.id, "--only", "tables")
	must(t, sql.Each("ALTER TABLE d.t ADD id SERIAL", nil))
	must(t, sql.Each("CREATE TABLE d.prefix (s CHAR(9) NOT NULL, UNIQUE (s(3))); INSERT INTO d.prefix VALUES (2), (1); ALTER TABLE d.prefix ADD id SERIAL", nil))
	panda(t, 0, "restore", root+"/backup", "--until", n.nextSecond(), "--data", root+"/restored")
	const rows = "SELECT GROUP_CONCAT(id, ':', n, ':', s ORDER BY id) FROM d.t JOIN d.prefix USING (id)"
	if got, want := query(t, mysqld.StartPanda(t, root+"/restored/mysql").Conn, rows), query(t, sql, rows); got != want {
		t.Errorf("got the rows %s, want %s", got, want)
	}
	restore := []string{"restore", root + "/backup", "--until", n.nextSecond(), "--data", root + "/refused"}
	editManifest(t, root+"/backup", `"complete": true`, `"complete": false`) // as older releases wrote the manifest
	wantRefusal(t, "rows of d.t in an order", restore...)
}

func TestServiceFindsOrRefusesARestoredFolder(t *testing.T) {
	root := t.TempDir()
	dir, state := filepath.Join(root, "backup"), filepath.Join(root, "state")
	n := startNode(t)
	n.dialRedis().Call("SET", "key", "7")
	panda(t, 0, "backup", dir, "--pid", n.id)
	t.Setenv("STATE_DIRECTORY", state)
	panda(t, 0, "restore", dir, "--data", state)
	if out := panda(t, 71, "serve", "--config", os.DevNull, "--persist", "log", "--listen", n.memcache); !strings.Contains(out, "move the data there") {
		t.Errorf("the service says: %s", out)
	}
	panda(t, 0, "restore", dir, "--data", filepath.Join(state, "panda-data"))
	if got := numbers(startNode(t, "--persist", "log").dialRedis().Call("GET", "key")); len(got) != 1 || got[0] != 7 {
		t.Errorf("the service has %v", got)
	}
}

func TestUntilRefusesUnloggedChanges(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE t (n INT); CREATE TABLE m (n INT) ENGINE=MyISAM")
	before := query(t, s.Conn, "SHOW MASTER STATUS")
	s.Must("SET sql_log_bin = 0; INSERT INTO t VALUES (1)")
	if after := query(t, s.Conn, "SHOW MASTER STATUS"); after != before {
		t.Errorf("without a backup, the log has grown from %s to %s", before, after)
	}
	for _, c := range [][3]string{
		{"", "CREATE TEMPORARY TABLE x SELECT 1; DROP TABLE x; BEGIN; DELETE FROM t; ROLLBACK; ANALYZE TABLE t", ""},
		{"BEGIN; INSERT INTO t VALUES (2)", "COMMIT", "the table d.t"},
		{"", "INSERT INTO m VALUES (1)", "the table d.m"},
		{"", "DROP TABLE m", "a definition"},
		{"", "CREATE USER u", "an account"},
	} {
		s.Must("%s", cmp.Or(c[0], "DO 0"))
		must(t, os.RemoveAll(s.at("backup")))
		s.backUp()
		if c[2] == "an account" {
			s.Stop()
			s.start()
			s.Must("SET sql_log_bin = 0")
		}
		if s.Must("%s", c[1]); c[2] == "" {
			panda(t, 0, s.restoring("--until", "end")...)
		} else {
			wantRefusal(t, c[2], s.restoring("--until", "end")...)
		}
	}
}

func TestUntilRefusesDefinitionsThatUseOldTemporaryTables(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t)
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE t (n INT); CREATE TEMPORARY TABLE t (v TEXT); CREATE TEMPORARY TABLE unused (n INT)")
	s.backUp()
	s.Must("CREATE TABLE other (n INT); DROP TABLE unused")
	panda(t, 0, s.restoring("--until", "end")...)
	statements := []string{"CREATE TABLE copy LIKE t", "CREATE TEMPORARY TABLE scratch SELECT * FROM t", "TRUNCATE t", "ALTER TABLE t ADD w INT"}
	s.Must("%s", strings.Join(statements, ";"))
	wantRefusal(t, "uses a temporary table", s.restoring("--until", "end")...)
	out := panda(t, 0, s.restoring("--until", "end", "--allow-inexact")...)
	for _, statement := range statements {
		if !strings.Contains(out, statement) {
			t.Errorf("no warning names %s:\n%s", statement, out)
		}
	}
}

func TestUntilRefusesTimesThatGoBack(t *testing.T) {
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.backUp()
	ahead := time.Now().Add(time.Hour)
	s.Must("SET timestamp = %d; CREATE DATABASE early; SET timestamp = DEFAULT; FLUSH LOGS; CREATE DATABASE late", ahead.Unix())
	wantRefusal(t, "the clock may have been set back", s.restoring("--until", ahead.Add(-time.Minute).Format(time.DateTime))...)
}

func TestUntilRefusesAStatementFromTheFuture(t *testing.T) {
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE t (n INT); CREATE TABLE m (n INT) ENGINE=MyISAM")
	s.Must("CREATE TRIGGER copies AFTER INSERT ON t FOR EACH ROW INSERT INTO m VALUES (NEW.n)")
	s.backUp()
	ahead := time.Now().Add(time.Hour)
	until := s.restoring("--until", ahead.Add(-time.Minute).Format(time.DateTime))
	s.Must("SET timestamp = %d; INSERT INTO t VALUES (1)", ahead.Unix())
	slow, err := s.As("root") // its statement began before the stop time, and commits twice after it
	must(t, err)
	defer slow.Close()
	must(t, slow.Each("INSERT INTO d.t VALUES (3)", nil))
	panda(t, 0, until...)
	s.Must("SET timestamp = DEFAULT; INSERT INTO t VALUES (2)")
	must(t, os.RemoveAll(s.at("restored")))
	wantRefusal(t, "may have used SET timestamp", until...)
}

func TestUntilRepeatsDefinitionsAsTheyRan(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--panda-mysql-version=8.4")
	s.backUp()
	s.Must(`CREATE DATABASE d; USE d; CREATE TABLE w (d DATE); INSERT INTO w VALUES ('2021-01-01'); CREATE TABLE late (v TEXT);
		SET innodb_strict_mode = OFF, innodb_ft_enable_stopword = OFF, default_week_format = 3;
		CREATE TABLE legacy (n INT) ROW_FORMAT=FIXED; CREATE TABLE early (v TEXT, FULLTEXT (v)); CREATE FULLTEXT INDEX f ON late (v);
		ALTER TABLE w ADD a INT DEFAULT (WEEK(d)); CREATE TABLE g (d DATE, b INT AS (WEEK(d)) STORED);
		SET innodb_ft_enable_stopword = ON; CREATE TABLE usual (v TEXT, FULLTEXT (v)); CREATE TABLE k (s CHAR(10), KEY ((CAST(s AS DATE))));
		SET sql_mode = ''; CREATE TRIGGER lenient AFTER INSERT ON legacy FOR EACH ROW INSERT INTO k VALUES ('2020-00-00');
		SET sql_mode = DEFAULT; BEGIN; INSERT INTO usual VALUES (''); SAVEPOINT a; INSERT INTO legacy VALUES (1); COMMIT`)
	checks := []string{"SELECT COUNT(*) FROM d.k FORCE INDEX (functional_index) WHERE CAST(s AS DATE) > '2000-01-01'", "SELECT * FROM d.w", "SHOW CREATE TABLE d.g", "SELECT COUNT(*) FROM d.legacy"}
	for _, table := range []string{"early", "late", "usual"} {
		s.Must("INSERT INTO %s VALUES ('about the')", table)
		checks = append(checks, "SELECT COUNT(*) FROM d."+table+" WHERE MATCH (v) AGAINST ('about')")
	}
	panda(t, 0, s.restoring("--until", "end")...)
	for i, got := range s.restored(checks...) {
		if want := query(t, s.Conn, checks[i]); got != want {
			t.Errorf("%s:\n got %s\nwant %s", checks[i], got, want)
		}
	}
}

func TestNoServerStartsOnAKilledRestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, ".panda-restoring"), 0o700))
	for code, args := range map[int][]string{
		71: {"serve", "--config", os.DevNull, "--data", dir, "--mysql"},
		1:  {"mysqld", "--no-defaults", "--user=root", "--datadir=" + dir, "--skip-networking", "--log-error=log"},
	} {
		if out := panda(t, code, args...); !strings.Contains(out, "has not finished") {
			t.Errorf("%s says: %s", args[0], out)
		}
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("the restore cannot be repeated beside %v", entries)
	}
}

// A database may be on a disk of its own, which a host can fail to mount.
func TestAbsentDatabaseIsNotGivenUp(t *testing.T) {
	t.Parallel()
	s := startLogging(t, "--innodb-file-per-table")
	must(t, os.Mkdir(s.at("disk"), 0o700), os.Symlink(s.at("disk"), s.at("data/d")))
	s.Must("CREATE TABLE d.t (n INT PRIMARY KEY) ENGINE=InnoDB; INSERT INTO d.t VALUES (1), (2)")
	awaitBackups(t, strconv.Itoa(s.Pid()))
	must(t, os.Rename(s.at("disk"), s.at("away")))
	wantRefusal(t, "mount its disk", "backup", s.at("backup"), "--pid", strconv.Itoa(s.Pid()))
	s.Must("INSERT INTO d.t VALUES (3)")
	s.Kill()
	for range 2 { // a dangling link, and then an empty mount point
		wantRefusal(t, "mount its disk", "mysqld", "--no-defaults", "--user=root", "--skip-networking", "--datadir="+s.at("data"))
		must(t, os.MkdirAll(s.at("disk"), 0o700))
	}
	must(t, os.Remove(s.at("disk")), os.Rename(s.at("away"), s.at("disk")))
	s.start()
	if got := query(t, s.Conn, "SELECT COUNT(*) FROM d.t"); got != "3" {
		t.Errorf("the table has %s rows", got)
	}
}

func TestRestoreLeavesPreparedBranchToTheLog(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	s := startLogging(t, "--binlog-format=ROW")
	s.Must("CREATE DATABASE d; USE d; CREATE TABLE t (n INT PRIMARY KEY); XA START 'x'; INSERT t VALUES (1); XA END 'x'; XA PREPARE 'x'")
	s.backUp()
	s.Must("XA COMMIT 'x'")
	for want, args := range [][]string{nil, {"--until", "end"}} {
		panda(t, 0, s.restoring(args...)...)
		if have := s.restored("SELECT COUNT(*) FROM d.t LOCK IN SHARE MODE")[0]; have != strconv.Itoa(want) {
			t.Errorf("%v: %s rows", args, have)
		}
	}
}
