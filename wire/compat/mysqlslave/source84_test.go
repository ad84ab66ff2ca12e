package mysqlslave

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var gtidOptions = []string{"--gtid-mode=ON", "--enforce-gtid-consistency"}

// startSource starts panda with the personality of MySQL 8.4, and with a root account for TCP.
func startSource(t *testing.T, id int, options ...string) *node {
	n := startIn(t, mysqld.StartPanda, t.TempDir(), id, append([]string{"--panda-mysql-version=8.4", "--skip-grant-tables=0", "--sync-binlog=0", "--secure-file-priv="}, options...)...)
	n.Must("SET NAMES utf8mb4; SET sql_log_bin = 0; CREATE USER IF NOT EXISTS root@127.0.0.1; GRANT ALL ON *.* TO root@127.0.0.1; SET sql_log_bin = 1")
	return n
}

func startRealReplica(t *testing.T, options ...string) *node {
	n := startIn(t, mysqld.StartMySQL84, t.TempDir(), 2, append([]string{"--skip-grant-tables=0", "--sync-binlog=0", "--local-infile", "--innodb-log-writer-threads=OFF"}, options...)...)
	n.Must("SET NAMES utf8mb4")
	return n
}

func (n *node) followSource(source *node, settings string) {
	n.t.Helper()
	n.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%s, SOURCE_USER='root', SOURCE_CONNECT_RETRY=1, SOURCE_HEARTBEAT_PERIOD=0.2 %s; START REPLICA",
		source.port, settings)
}

const replicaErrors = `SELECT last_error_message FROM performance_schema.replication_applier_status_by_worker WHERE last_error_number
	UNION ALL SELECT last_error_message FROM performance_schema.replication_applier_status_by_coordinator WHERE last_error_number
	UNION ALL SELECT last_error_message FROM performance_schema.replication_connection_status WHERE last_error_number AND service_state = 'OFF'`

// reach waits until MySQL 8.4 has its source's position and GTIDs.
func (n *node) reach(source *node) {
	n.t.Helper()
	file, offset := source.end()
	n.await("the source's position", func() bool {
		if failure := n.text(replicaErrors); failure != "" {
			n.t.Fatal(failure)
		}
		return n.text(fmt.Sprintf("SELECT SOURCE_POS_WAIT('%s', %s, 1) >= 0", file, offset)) == "1"
	})
	n.expect("SELECT @@gtid_executed", source.text("SELECT @@gtid_executed"))
}

// useFeatures fills a new database, which is named after the format, with statements that MySQL 5.5 lacks.
func (n *node) useFeatures(format string) (schema string) {
	script, err := os.ReadFile("testdata/features84.sql")
	if err != nil {
		n.t.Fatal(err)
	}
	schema = "in_" + format
	n.Must("SET binlog_format = %s, sql_mode = DEFAULT; CREATE DATABASE %s; USE %[2]s", format, schema)
	for statement := range strings.Lines(string(script)) {
		if err := n.Each(statement, nil); err != nil {
			n.t.Errorf("%s%v", statement, err)
		}
	}
	n.Must("SET time_zone = DEFAULT")
	return schema
}

// alterOnline makes changes in place for which MySQL must copy the table, so only panda can be their source.
func (n *node) alterOnline() {
	n.Must("CREATE TABLE online (id INT PRIMARY KEY, s VARCHAR(50), algorithm INT, FULLTEXT (s))")
	n.Must("ALTER TABLE online MODIFY s VARCHAR(100), CHANGE algorithm instant INT, ALGORITHM=INPLACE, LOCK NONE")
	n.Must("ALTER TABLE online ADD z INT /*!80012 , ALGORITHM`instant`*/")
	n.Must("CREATE INDEX z ON online (z) ALGORITHM=INPLACE LOCK=NONE")
}

func (n *node) compareAccounts(source *node) {
	n.t.Helper()
	for _, query := range []string{"SHOW GRANTS FOR ann", "SHOW GRANTS FOR readers", "SELECT * FROM mysql.default_roles",
		"SELECT user, plugin, HEX(authentication_string), account_locked, password_expired FROM mysql.user WHERE host = '%' ORDER BY user"} {
		n.expect(query, source.text(query))
	}
}

// client84 runs one of MySQL 8.4's programs against the node.
func (n *node) client84(program, input string, args ...string) string {
	n.t.Helper()
	c := command(n.t, filepath.Join(mysqld.Home(n.t, "mysql-8.4"), "bin", program), append([]string{"--no-defaults", "-uroot", "-S", n.Socket()}, args...)...)
	c.Stdin = strings.NewReader(input)
	return output(n.t, c)
}

// MySQL 8.4 follows panda through all formats, crashes and changes of the log's settings.
func TestMySQL84FollowsSource(t *testing.T) {
	testenv.LongOnly(t)
	for name, options := range map[string][]string{"positions": nil, "GTIDs": gtidOptions} {
		t.Run(name, func(t *testing.T) {
			source, replica := startSource(t, 1, append(options, "--max-binlog-size=200000")...), startRealReplica(t, options...)
			replica.followSource(source, fmt.Sprint(", SOURCE_AUTO_POSITION=", min(len(options), 1)))
			createSchema(source)
			source.Must("CREATE PROCEDURE deposit(who INT, amount INT) UPDATE account SET balance = balance + amount WHERE id = who")
			source.Must("CREATE TABLE volatile (a INT) ENGINE=MEMORY; INSERT INTO volatile VALUES (1)")
			source.Must("SET GLOBAL automatic_sp_privileges = 0") // logs a comment for restores
			if options == nil {
				source.Must("CREATE TABLE copied ENGINE=MyISAM SELECT * FROM account")
			}
			for i, format := range []string{"ROW", "MIXED", "STATEMENT"} {
				seed, schema := testenv.Seed(t)+uint64(i), source.useFeatures(format)
				source.alterOnline()
				source.Must("SET GLOBAL binlog_format = %s, binlog_row_metadata = %d, binlog_checksum = %d", format, (i+1)%2, (i+1)%2)
				write(t, source, seed, 40, mix{myisam: true, temporary: true}, nil)
				write(t, source, seed+100, 30, mix{}, source.Kill)
				source.resume()
				source.Must("SET NAMES utf8mb4")
				replica.reach(source)
				replica.compare(source, "w")
				replica.compare(source, schema)
				replica.compareAccounts(source)
				replica.Must("STOP REPLICA; START REPLICA")
			}
		})
	}
}

// The output of mysqlbinlog rebuilds the tables on both servers. With GTIDs, a second run changes nothing.
func TestMySQL84Binlog(t *testing.T) {
	testenv.LongOnly(t)
	source := startSource(t, 1, append(gtidOptions, "--max-binlog-size=100000")...)
	createSchema(source)
	write(t, source, testenv.Seed(t), 20, mix{myisam: true, temporary: true}, nil)
	schemas := []string{"w", source.useFeatures("ROW"), source.useFeatures("STATEMENT")}
	source.alterOnline()
	files, _ := filepath.Glob(filepath.Join(source.Dir, "binlog.0*"))
	for i, target := range []*node{startRealReplica(t, gtidOptions...), startSource(t, 3, gtidOptions...)} {
		for _, from := range [][]string{{"--read-from-remote-source=BINLOG-DUMP-GTIDS", "--to-last-log", "binlog.000001"}, files} {
			target.client84("mysql", source.client84("mysqlbinlog", "", append(from, "--verify-binlog-checksum")...), "--binary-mode",
				fmt.Sprint("--comments=", i)) // MySQL refuses a comment after CREATE TABLE … START TRANSACTION, in its own log too
			for _, schema := range schemas {
				target.compare(source, schema)
			}
			target.expect(fmt.Sprintf("SELECT GTID_SUBTRACT('%s', @@gtid_executed)", source.text("SELECT @@gtid_executed")), "")
		}
	}
}

// A replica starts from mysqldump's default output, and is refused if its GTIDs do not fit the log.
func TestAutoPosition(t *testing.T) {
	testenv.LongOnly(t)
	source, replica := startSource(t, 1, gtidOptions...), startRealReplica(t, gtidOptions...)
	refused := func(text string) {
		t.Helper()
		replica.await(text, func() bool { return strings.Contains(replica.text(replicaErrors), text) })
		replica.Must("STOP REPLICA")
	}
	source.Must("CREATE DATABASE w; CREATE TABLE w.t (id INT AUTO_INCREMENT PRIMARY KEY); FLUSH LOGS; PURGE BINARY LOGS TO 'binlog.000002'")
	replica.followSource(source, ", SOURCE_AUTO_POSITION=1")
	refused("purged required binary logs")

	stop := source.keepWriting("INSERT INTO w.t VALUES (); DO SLEEP(0.002)")
	script := source.client84("mysqldump", "", "--single-transaction", "--databases", "w")
	replica.client84("mysql", script)
	replica.Must("START REPLICA")
	stop()
	replica.reach(source)
	replica.compare(source, "w")
	source.expect("SHOW REPLICAS", replica.text("SELECT 2, '', @@port, 1, @@server_uuid"))

	unlogged := startSource(t, 3, "--skip-log-bin")
	unlogged.client84("mysql", script)
	unlogged.Kill()
	unlogged.resume()
	unlogged.expect("SELECT @@gtid_executed", replica.text("SELECT @@gtid_purged"))

	replica.Must("STOP REPLICA")
	source.Must("RESET BINARY LOGS AND GTIDS")
	replica.Must("START REPLICA")
	refused("more GTIDs than the source")
}

// Both servers give the same answers and log the same groups.
func TestGTIDStatements(t *testing.T) {
	testenv.LongOnly(t)
	script, err := os.ReadFile("testdata/gtids.sql")
	if err != nil {
		t.Fatal(err)
	}
	ours, theirs := startSource(t, 2), startRealReplica(t)
	answer := func(n *node, statement string) string {
		own := n.text("SELECT @@server_uuid")
		rows, err := n.Rows(strings.NewReplacer("OWN", own, "OTHER", "ffffffff-ffff-ffff-ffff-ffffffffffff").Replace(statement))
		return strings.ReplaceAll(fmt.Sprintf("%q %v; executed, purged: %s", rows, err, n.text("SELECT @@gtid_executed, @@gtid_purged")), own, "OWN")
	}
	for statement := range strings.Lines(string(script)) {
		if got, want := answer(ours, statement), answer(theirs, statement); got != want {
			t.Errorf("%spanda: %s\nMySQL: %s", statement, got, want)
		}
	}
	described := func(n *node) (lines []string) {
		n.Must("SET GLOBAL binlog_row_metadata = FULL; FLUSH LOGS")
		file, _ := n.end()
		createSchema(n)
		n.Must(`INSERT INTO typed (id) VALUES (1); CREATE TABLE k (a TEXT, b INT INVISIBLE DEFAULT 1, j JSON, c VARCHAR(3), PRIMARY KEY (a(5), b), KEY ((b + 1)));
			INSERT INTO k (a) VALUES ('')`)
		for line := range strings.Lines(n.client84("mysqlbinlog", "", "--print-table-metadata", filepath.Join(n.Dir, file))) {
			if strings.HasPrefix(line, "# Columns") || strings.HasPrefix(line, "#    ") || strings.HasPrefix(line, "# Primary") {
				lines = append(lines, line)
			}
		}
		return lines
	}
	if got, want := described(ours), described(theirs); len(want) == 0 || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("panda's table maps:\n%s\nMySQL's:\n%s", got, want)
	}
}

// A directory keeps its log through a conversion, and then continues it in the new format.
func TestConvertedLog(t *testing.T) {
	testenv.LongOnly(t)
	source := startIn(t, mysqld.StartPanda, t.TempDir(), 1, "--log-bin=log", "--binlog-format=ROW")
	slave := startSource(t, 2)
	source.Must("CREATE DATABASE w; CREATE TABLE w.t (a DATETIME) ENGINE=InnoDB; INSERT INTO w.t VALUES (NOW())")
	source.Kill()
	output(t, command(t, testenv.Binary(t), "convert", source.Dir, "--mysql-version=8.4", "--apply"))
	source.options = append(source.options, gtidOptions...)
	source.resume()
	source.Must("UPDATE w.t SET a = a + INTERVAL 1 DAY")
	source.expect("SELECT REPLACE(@@gtid_executed, @@server_uuid, ''), @@gtid_purged", ":1 ")
	slave.follow(source, "")
	slave.catchUp(source)
	slave.compare(source, "w")
}

// gh-ost changes a table under load. A twin table, which gets the same writes, shows whether any was lost.
func TestGhost(t *testing.T) {
	testenv.LongOnly(t)
	ghost, err := exec.LookPath("gh-ost")
	if err != nil {
		t.Skip("needs gh-ost in PATH")
	}
	source, replica := startSource(t, 1, gtidOptions...), startRealReplica(t, gtidOptions...)
	replica.followSource(source, ", SOURCE_AUTO_POSITION=1")
	source.Must(`CREATE DATABASE w; USE w;
		CREATE TABLE t (id INT UNSIGNED PRIMARY KEY, n INT DEFAULT 0, twice INT AS (n * 2), at DATETIME, j JSON, s VARCHAR(9), KEY ((n + 1)));
		INSERT INTO t (id) WITH RECURSIVE c (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < 900) SELECT n FROM c;
		CREATE TABLE twin LIKE t; INSERT INTO twin (id) SELECT id FROM t`)
	both := func(statement string) string {
		return "SET NAMES utf8mb4, @id = FLOOR(RAND() * 1000), @at = NOW(); SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; " +
			fmt.Sprintf(statement, "w.twin") + "; " + fmt.Sprintf(statement, "w.t") + "; COMMIT; DO SLEEP(0.02)"
	}
	const upsert = "INSERT INTO %s (id) VALUES (@id) ON DUPLICATE KEY UPDATE n = n + 1, at = @at, j = JSON_OBJECT('n', n), s = 'é🐼'"
	stop := source.keepWriting(both(upsert), both(upsert), both(upsert+"; DELETE FROM %[1]s WHERE id = @id"))
	for round := range 3 {
		output(t, command(t, ghost, "--host=127.0.0.1", "--port="+source.port, "--user=root", "--database=w", "--table=t", fmt.Sprintf("--alter=ADD c%d INT DEFAULT 5", round),
			fmt.Sprint("--gtid=", round == 1), "--throttle-additional-flag-file=",
			"--allow-on-master", "--chunk-size=100", "--ok-to-drop-table", "--default-retries=3", "--serve-socket-file="+source.Socket()+".ghost", "--execute"))
	}
	stop()
	source.expect("(TABLE t EXCEPT SELECT *, 5, 5, 5 FROM twin) UNION ALL (SELECT *, 5, 5, 5 FROM twin EXCEPT TABLE t)", "")
	replica.reach(source)
	replica.compare(source, "w")
}

// Debezium reports the same snapshot and changes from panda as from MySQL, and resumes by its GTIDs.
func TestDebezium(t *testing.T) {
	testenv.LongOnly(t)
	libraries := filepath.Join(mysqld.Home(t, "debezium"), "*")
	capture := func(n *node) (changes string) {
		state := t.TempDir()
		n.Must(`CREATE USER capture IDENTIFIED BY 'secret'; GRANT SELECT, RELOAD, SHOW DATABASES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO capture`)
		createSchema(n)
		n.Must("CREATE TABLE zdone (a INT); CREATE TABLE g (id INT PRIMARY KEY, v INT AS (id + 1), j JSON, at DATETIME(6), KEY ((id * 2))); SET timestamp = 1700000000.25")
		r := rand.New(rand.NewPCG(1, 1))
		for round := range 2 {
			for range 10 {
				n.Must("INSERT INTO typed VALUES (NULL, %s)", strings.ReplaceAll(typedValues(r), "2001-00-00", "2001-01-01"))
			}
			n.Must(`UPDATE typed SET c0 = 1 WHERE id = 2 + %d; DELETE FROM typed WHERE id = 5 + %[1]d; ALTER TABLE g ADD c%[1]d INT DEFAULT 4; FLUSH LOGS;
				INSERT INTO g (id, j, at) VALUES (%[1]d, '{"a": [1, 2.5, "é"]}', NOW(6)); CREATE TABLE copy%[1]d SELECT id FROM g; INSERT INTO zdone VALUES (1)`, round)
			changes += output(t, command(t, "java", "-XX:TieredStopAtLevel=1", "-cp", libraries, "testdata/Capture.java", n.port, state))
		}
		return changes
	}
	got, want := strings.Split(capture(startSource(t, 1, gtidOptions...)), "\n"), strings.Split(capture(startRealReplica(t, gtidOptions...)), "\n")
	if len(got) != len(want) || strings.Count(fmt.Sprint(got), `"before":{`) != 2 {
		t.Fatalf("%d changes, from MySQL %d: %.100s", len(got), len(want), got)
	}
	for i := range got {
		if got[i] != want[i] {
			t.Errorf("panda: %.3000s\nMySQL: %.3000s", got[i], want[i])
		}
	}
}
