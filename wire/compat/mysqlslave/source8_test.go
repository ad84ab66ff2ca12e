package mysqlslave

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var gtidsOn = []string{"--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--log-bin=bin", "--log-slave-updates"}

func startSource8(t *testing.T, p program, options ...string) *node {
	n := startIn(t, p, t.TempDir(), 1, append([]string{"--skip-grant-tables=0", "--secure-file-priv=", "--sync-binlog=0", "--max-binlog-size=400000",
		"--character-set-server=utf8mb4", "--collation-server=utf8mb4_0900_ai_ci"}, options...)...)
	n.Must("SET NAMES utf8mb4; CREATE USER root@'%%'; GRANT ALL ON *.* TO root@'%%'")
	return n
}

func startReplica8(t *testing.T, id int, options ...string) *node {
	n := startIn(t, mysqld.StartPanda, t.TempDir(), id, append([]string{"--panda-mysql-version=8.4", "--skip-grant-tables=0"}, options...)...)
	n.Must("SET NAMES utf8mb4")
	return n
}

// unreliable returns a stand-in for a node, whose connections break after a random number of bytes.
func unreliable(n *node, seed uint64) *node {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { l.Close() })
	go func() {
		for r := rand.New(rand.NewPCG(seed, 0)); ; {
			slave, err := l.Accept()
			if err != nil {
				return
			}
			if master, err := net.Dial("tcp", "127.0.0.1:"+n.port); err == nil {
				go func() { io.Copy(master, slave); master.Close() }()
				io.CopyN(slave, master, 4000+r.Int64N(1<<(12+r.IntN(12))))
			}
			slave.Close()
		}
	}()
	return &node{port: fmt.Sprint(l.Addr().(*net.TCPAddr).Port)}
}

const schemaOf8 = `CREATE PROCEDURE deposit(who INT, amount INT) UPDATE account SET balance = balance + amount WHERE id = who;
	CREATE TABLE derived (id INT PRIMARY KEY, twice INT AS (a * 2), a INT CHECK (a >= 0), s VARCHAR(20), loud TEXT AS (UPPER(s)), size INT AS (LENGTH(s)) STORED,
		secret INT INVISIBLE DEFAULT 7, token CHAR(36) DEFAULT (UUID()), seen TIMESTAMP, at DATETIME(6) DEFAULT NOW(6) ON UPDATE NOW(6), KEY (twice), KEY sum ((a + secret)));
	CREATE TABLE documents (id INT PRIMARY KEY, other JSON, j JSON, n INT AS (JSON_LENGTH(j, '$.list')), KEY (n));
	CREATE TABLE unkeyed (id INT, other JSON, j JSON, label TEXT AS (j ->> '$.name'));
	CREATE TABLE padded (s VARCHAR(5) PRIMARY KEY, words TEXT, FULLTEXT (words)); INSERT padded VALUES ('a', 'bamboo'), ('a ', 'leaves');
	CREATE TABLE branches (n INT, filler MEDIUMTEXT);
	SET sql_generate_invisible_primary_key = 1; CREATE TABLE numbered (a INT); SET sql_generate_invisible_primary_key = 0;
	CREATE TABLE widened LIKE numbered; ALTER TABLE widened ADD b BIGINT FIRST, MODIFY a BIGINT FIRST; INSERT widened VALUES (2, 3);
	CREATE TABLE filled (at TIMESTAMP); INSERT filled VALUES (NULL); ALTER TABLE filled MODIFY at TIMESTAMP NOT NULL;
	CREATE TABLE local (at TIMESTAMP CHECK (HOUR(at) = 2)); SET time_zone = '+05:00'; INSERT local VALUES ('2020-01-02 02:00'); SET time_zone = DEFAULT`

// A writer8 makes the statements that only MySQL 8 logs.
type writer8 struct {
	*rand.Rand
	step     int
	prepared []string
}

func (w *writer8) next() string {
	w.step++
	r, n, table := w.Rand, w.IntN(12), oneOf("documents", "unkeyed")(w.Rand)
	switch w.IntN(14) {
	case 0:
		return fmt.Sprintf("SET binlog_row_image = %s, binlog_row_value_options = '%s', binlog_transaction_compression = %d, binlog_rows_query_log_events = %d",
			oneOf("'FULL'", "MINIMAL", "NOBLOB")(r), oneOf("", "PARTIAL_JSON", "PARTIAL_JSON")(r), n%2, w.IntN(2))
	case 1:
		return fmt.Sprintf("INSERT derived (id, a, s) VALUES (%d, %d, %s) AS new ON DUPLICATE KEY UPDATE a = new.a", n, w.step, letters(9)(r))
	case 2:
		return fmt.Sprintf(oneOf("UPDATE derived SET secret = secret + 1, s = 'x' WHERE id > %d", "DELETE FROM derived WHERE id = %d", "REPLACE derived (id) VALUES (%d)")(r), n)
	case 3, 4:
		return fmt.Sprintf(`REPLACE %s (id, other, j) VALUES (%d, %s, JSON_OBJECT('name', REPEAT('long', 40), 'list', JSON_ARRAY(1, 'two', 3.50), 'a b', JSON_OBJECT('x', NOW())))`,
			table, n, oneOf("NULL", "JSON_ARRAY(REPEAT('z', 80), 1)")(r))
	case 5, 6, 7:
		edited := "j"
		for range 1 + w.IntN(3) {
			path := oneOf("$.name", "$.new", "$.list[0]", "$.list[last]", "$.list[last-7]", "$.list[9]", `$."a b".x`, `$."a b".y`, "$.name[0]", "$.name[1]")(r)
			edited = fmt.Sprintf(oneOf("JSON_SET(%s, '%s', %s)", "JSON_REPLACE(%s, '%s', %s)", "JSON_REMOVE(%s, '%s'%.0s)")(r), edited, path,
				oneOf("'é'", "70000", "NULL", "1.10", "JSON_ARRAY(1e3)")(r))
		}
		return fmt.Sprintf("UPDATE %s SET j = %s%s WHERE id %% 3 = %d", table, edited, oneOf("", ", other = JSON_SET(other, '$[1]', id)")(r), n%3)
	case 8:
		return fmt.Sprintf("INSERT numbered VALUES (%d), (%[1]d); DELETE FROM numbered WHERE a = %d LIMIT 1; DELETE FROM unkeyed WHERE id = %[2]d", n, w.IntN(12))
	case 9:
		return fmt.Sprintf("DROP TABLE IF EXISTS copy%d; CREATE TABLE copy%[1]d %s SELECT id, a, s FROM derived WHERE id > %d; %[4]s", n%3,
			oneOf("", "(KEY ((a + 1))) ENGINE=InnoDB COMMENT 'c'", "PARTITION BY HASH (id) PARTITIONS 2")(r), n,
			fmt.Sprintf(oneOf("ALTER TABLE copy%d ADD b TIMESTAMP DEFAULT NOW()", "ALTER TABLE copy%d ADD v INT AS (a + 1)", "ANALYZE TABLE copy%d UPDATE HISTOGRAM ON a")(r), n%3))
	case 10, 11:
		xid := fmt.Sprintf("'x%d', 'b'", w.step)
		text := fmt.Sprintf("XA START %s; INSERT branches VALUES (%d, ''); SAVEPOINT s; INSERT branches VALUES (0, ''); XA END %[1]s; ", xid, w.step)
		if n < 3 {
			return text + "XA COMMIT " + xid + " ONE PHASE"
		}
		w.prepared = append(w.prepared, xid)
		return text + "XA PREPARE " + xid
	}
	if len(w.prepared) < 3 {
		return "DO 0"
	}
	xid := w.prepared[0]
	w.prepared = w.prepared[1:]
	return oneOf("XA COMMIT ", "XA COMMIT ", "XA ROLLBACK ")(r) + xid
}

// TestMySQL8Source runs random workloads on MySQL 8, while the replica is killed and loses its connection. A second
// replica follows the first.
func TestMySQL8Source(t *testing.T) {
	testenv.LongOnly(t)
	for version, p := range map[string]program{"8.0": mysqld.StartMySQL80, "8.4": mysqld.StartMySQL84} {
		t.Run(version+"-positions", func(t *testing.T) { followSource8(t, startSource8(t, p), startReplica8(t, 2, "--skip-log-bin"), "") })
		t.Run(version+"-gtids", func(t *testing.T) {
			source, replica, last := startSource8(t, p, gtidsOn...), startReplica8(t, 2, gtidsOn...), startReplica8(t, 3, gtidsOn...)
			followSource8(t, source, replica, ", SOURCE_AUTO_POSITION=1")
			last.follow(replica, ", SOURCE_AUTO_POSITION=1")
			last.catchUp(replica)
			last.compare(source, "w")
			last.expect("SELECT GTID_SUBTRACT('"+source.text("SELECT @@gtid_executed")+"', @@gtid_executed)", "")
			last.expect("SELECT @@gtid_executed", replica.text("SELECT @@gtid_executed"))

			source.Must("INSERT branches VALUES (-1, 'after the change of source')")
			last.Must("STOP REPLICA")
			last.follow(source, "")
			last.catchUp(source)
			last.compare(source, "w")
		})
	}
}

func followSource8(t *testing.T, source, replica *node, settings string) {
	seed := testenv.Seed(t)
	createSchema(source)
	source.Must("%s", schemaOf8)
	replica.follow(unreliable(source, seed), settings)
	replica.catchUp(source)
	crash := func() {
		replica.Kill()
		replica.resume()
		replica.Must("SET NAMES utf8mb4")
	}
	w := &writer8{Rand: rand.New(rand.NewPCG(seed, 8))}
	for round, image := range []string{"FULL", "MINIMAL", "NOBLOB"} {
		source.Must("SET GLOBAL binlog_row_image = '%s', GLOBAL binlog_transaction_compression = %d", image, round%2)
		write(t, source, seed+uint64(round), 30, mix{}, crash)
		replica.catchUp(source)
		for step := range 200 {
			if source.Must("%s", w.next()); step%50 == 40 {
				crash()
			}
		}
		replica.catchUp(source)
		replica.compare(source, "w")
		for _, query := range []string{"SELECT id, secret FROM w.derived FORCE INDEX (sum) WHERE a + secret > 9 ORDER BY id", "SELECT my_row_id FROM w.numbered ORDER BY 1"} {
			replica.expect(query, source.text(query))
		}
	}
	source.Must(`SET binlog_transaction_compression = 1; XA START 'large'; INSERT branches VALUES (1, REPEAT('x', 1500000)); XA END 'large'; XA PREPARE 'large';
		XA COMMIT 'large'`)
	for _, xid := range w.prepared {
		source.Must("XA COMMIT %s", xid)
	}
	source.Must("CREATE TABLE larger SELECT * FROM branches")
	replica.catchUp(source)
	replica.compare(source, "w")
	replica.expect("SELECT COUNT(*) FROM mysql.panda_prepared_xa; SELECT s FROM w.padded WHERE MATCH (words) AGAINST ('bamboo')", "0\na")
}

func (n *node) expectLogin(user, password string, accepted bool) {
	n.t.Helper()
	c, err := mysqld.DialWithPassword(n.Socket(), user, password)
	if err == nil {
		c.Close()
	}
	if (err == nil) != accepted {
		n.t.Errorf("login of %s with %q: %v", user, password, err)
	}
}

// skipFailure waits for an error of the SQL thread, and skips its group.
func (n *node) skipFailure(text string) {
	n.t.Helper()
	if got := n.awaitStatus("Slave_SQL_Running", "No")["Last_SQL_Error"]; !strings.Contains(got, text) {
		n.t.Fatalf("the error is %q, want %q", got, text)
	}
	n.Must("SET GLOBAL sql_slave_skip_counter = 1; START SLAVE")
}

func TestOperatingReplicaOf8(t *testing.T) {
	testenv.LongOnly(t)
	source, replica := startSource8(t, mysqld.StartMySQL84, gtidsOn...), startReplica8(t, 2, append(gtidsOn, "--replicate-ignore-db=secret")...)
	source.Must(`CREATE DATABASE secret; CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, j JSON); CREATE ROLE reader; GRANT SELECT ON d.* TO reader;
		CREATE USER repl IDENTIFIED BY 'first' DEFAULT ROLE reader; SET PASSWORD FOR repl = 'second'; GRANT REPLICATION SLAVE, BACKUP_ADMIN ON *.* TO repl;
		CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM t; CREATE VIEW v AS WITH c AS (SELECT id FROM t) SELECT * FROM c;
		SET default_collation_for_utf8mb4 = utf8mb4_general_ci, explicit_defaults_for_timestamp = 0; CREATE TABLE old (s TEXT, at TIMESTAMP) CHARSET utf8mb4;
		ALTER TABLE old ADD size INT AS (LENGTH(s)), ALGORITHM=INSTANT`)

	t.Log("the personality 5.5 gets advice")
	older := start(t, mysqld.StartPanda, 3)
	older.follow(source, "")
	if text := older.awaitStatus("Slave_IO_Running", "No")["Last_IO_Error"]; !strings.Contains(text, "--panda-mysql-version=8.4") {
		t.Error(text)
	}

	t.Log("each way to send the password; FLUSH PRIVILEGES empties the source's cache")
	replica.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%s, SOURCE_USER='repl', SOURCE_PASSWORD='second', "+
		"SOURCE_AUTO_POSITION=1, SOURCE_RETRY_COUNT=1; START REPLICA", source.port)
	if s := replica.awaitStatus("Slave_IO_Running", "No"); s["Last_IO_Errno"] != "2061" || s["Last_IO_Error_Timestamp"] == "" {
		t.Fatal(s)
	}
	for _, way := range []string{"SOURCE_SSL=1", "SOURCE_SSL=0, GET_SOURCE_PUBLIC_KEY=1", "GET_SOURCE_PUBLIC_KEY=0, SOURCE_PUBLIC_KEY_PATH='" + source.Dir + "/public_key.pem'"} {
		replica.Must("STOP REPLICA")
		source.Must("FLUSH PRIVILEGES")
		replica.Must("CHANGE REPLICATION SOURCE TO %s; START REPLICA", way)
		replica.catchUp(source)
	}
	for _, query := range []string{"SHOW GRANTS FOR repl USING reader", "SELECT plugin, authentication_string FROM mysql.user WHERE user = 'repl'", "SHOW FULL COLUMNS FROM d.old", "SELECT @@gtid_executed"} {
		replica.expect(query, source.text(query))
	}
	replica.expectLogin("repl", "second", true)
	uuid, executed := source.text("SELECT @@server_uuid"), source.text("SELECT @@gtid_executed")
	if s := replica.status(); s["Master_UUID"] != uuid || s["Executed_Gtid_Set"] != executed || s["Retrieved_Gtid_Set"] != uuid+":"+executed[strings.LastIndex(executed, "-")+1:] {
		t.Error(s)
	}
	want, _ := source.Ask("SHOW REPLICA STATUS")
	got, _ := replica.Ask("SHOW REPLICA STATUS")
	for i, c := range want.Columns {
		if got.Columns[i].Name != c.Name {
			t.Errorf("column %d is %s, want %s", i, got.Columns[i].Name, c.Name)
		}
	}

	t.Log("UNTIL, an empty transaction in place of one of the source, and a delay")
	const other = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"
	replica.Must("STOP REPLICA SQL_THREAD")
	for i := 1; i <= 4; i++ {
		source.Must("SET gtid_next = '%s:%d'; INSERT t VALUES (%[2]d, JSON_ARRAY(REPEAT('x', 99), 1)); SET gtid_next = AUTOMATIC", other, i)
	}
	replica.Must("SET gtid_next = '%s:2'; BEGIN; COMMIT; SET gtid_next = AUTOMATIC", other)
	for _, c := range [][2]string{{"BEFORE", "1"}, {"AFTER", "1\n3"}} {
		replica.Must("START REPLICA UNTIL SQL_%s_GTIDS = '%s:3'", c[0], other)
		replica.awaitStatus("Slave_SQL_Running", "No")
		replica.expect("SELECT id FROM d.t", c[1])
	}
	replica.Must("STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_DELAY=3600; START REPLICA")
	replica.await("the delay", func() bool { return replica.status()["SQL_Remaining_Delay"] != "" })
	replica.expect("SELECT MAX(id) FROM d.t", "3")
	replica.Must("STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_DELAY=0; START REPLICA")

	t.Log("changes that do not fit")
	replica.Must("ALTER TABLE d.t ADD CONSTRAINT small CHECK (id < 9); UPDATE d.t SET j = '{}' WHERE id = 1; CREATE TABLE d.k (a BIGINT, b BIGINT)")
	source.Must("SET binlog_transaction_compression = 1; INSERT t VALUES (8, NULL), (9, NULL)")
	replica.skipFailure("'small' is violated")
	source.Must("SET binlog_row_value_options = PARTIAL_JSON; UPDATE t SET j = JSON_SET(j, '$[1]', 2) WHERE id = 1")
	replica.skipFailure("partial JSON update")
	source.Must("SET sql_generate_invisible_primary_key = 1; CREATE TABLE k (a BIGINT, b BIGINT); INSERT k VALUES (5, 6)")
	replica.skipFailure("already exists")
	replica.skipFailure("generated primary key")
	source.Must("SET binlog_format = STATEMENT; XA START 'a'; DELETE FROM t; XA END 'a'; XA PREPARE 'a'; XA COMMIT 'a'")
	replica.skipFailure("logged as statements")
	replica.skipFailure("lacks its changes")
	replica.catchUp(source)
	replica.expect("SELECT GROUP_CONCAT(id), GTID_SUBSET('"+source.text("SELECT @@gtid_executed")+"', @@gtid_executed) FROM d.t", "1,3,4 1")
	source.Must("SET gtid_next = 'AUTOMATIC:tag'; DROP TABLE k")
	replica.await("the refusal", func() bool { return strings.Contains(replica.status()["Last_SQL_Error"], "tagged GTIDs") })
}

// The statements of an older master keep their meaning in the personality 8.4, and in its log.
func TestOlderMasterOf84(t *testing.T) {
	testenv.LongOnly(t)
	options := []string{"--log-bin=bin", "--binlog-format=ROW", "--skip-grant-tables=0", "--secure-file-priv="}
	t.Run("5.5", func(t *testing.T) {
		master := start(t, mysqld.Start, 1, options...)
		slave := followOlder(t, master)
		master.Must("ALTER TABLE loose ADD at TIMESTAMP DEFAULT NOW()")
		slave.skipFailure("zero in the master's")
		master.Must("ALTER TABLE loose MODIFY day INT")
		slave.skipFailure("as the master does")
	})
	t.Run("5.7", func(t *testing.T) {
		master := startIn(t, mysqld.StartMySQL57, t.TempDir(), 1, options...)
		slave := followOlder(t, master)
		master.Must("ALTER TABLE loose ADD at TIMESTAMP DEFAULT NOW(), MODIFY day INT")
		slave.catchUp(master)
		slave.compare(master, "w")
	})
}

func followOlder(t *testing.T, master *node) *node {
	slave, last := startReplica8(t, 2, "--log-bin=bin", "--log-slave-updates"), startReplica8(t, 3)
	createSchema(master)
	master.Must(`SET NAMES utf8mb4; GRANT ALL ON *.* TO root@'%%'; GRANT SELECT ON w.* TO a IDENTIFIED BY 'one', b IDENTIFIED BY 'two' WITH MAX_USER_CONNECTIONS 5 GRANT OPTION;
		SET PASSWORD FOR b = PASSWORD('three'); CREATE USER c IDENTIFIED BY 'four'; GRANT USAGE ON *.* TO c REQUIRE SSL; CREATE TABLE gone (a INT);
		CREATE TABLE loose (n INT CHECK (n > 0), s VARCHAR(3) UNIQUE, day DATE, CONSTRAINT never CHECK (unknown)) CHARSET utf8mb4;
		INSERT loose VALUES (-1, 'ß', '2020-01-02'), (-2, 'ss', NULL)`)
	master.Each("DROP TABLE gone, missing", nil)
	write(t, master, testenv.Seed(t), 25, mix{myisam: true, temporary: true}, nil)
	slave.follow(master, "")
	slave.catchUp(master)
	last.follow(slave, "")
	last.catchUp(slave)
	last.compare(master, "w")
	last.expectLogin("a", "one", true)
	last.expectLogin("b", "three", true)
	last.expectLogin("b", master.text("SELECT PASSWORD('three')"), false)
	const accounts = "SELECT user, ssl_type, max_user_connections, db.grant_priv FROM mysql.user LEFT JOIN mysql.db USING (user) WHERE LENGTH(user) = 1 ORDER BY 1"
	last.expect(accounts, master.text(accounts))
	return slave
}
