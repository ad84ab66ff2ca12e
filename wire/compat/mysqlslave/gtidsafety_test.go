package mysqlslave

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func (n *node) expectRefusal(statement, text string) {
	n.t.Helper()
	if err := n.Each(statement, nil); err == nil || !strings.Contains(err.Error(), text) {
		n.t.Errorf("%s: %v", statement, err)
	}
}

// A replica whose unsynced log has lost GTIDs must not fetch their transactions again.
func TestReplicaWithLostGTIDs(t *testing.T) {
	testenv.LongOnly(t)
	source, replica := startSource(t, 1, gtidOptions...), startSource(t, 2, gtidOptions...)
	replica.followSource(source, ", SOURCE_AUTO_POSITION=1")
	source.Must("CREATE DATABASE w; CREATE TABLE w.t (n INT)")
	replica.catchUp(source)
	file, offset := replica.end()
	source.Must("INSERT w.t VALUES (1)")
	replica.catchUp(source)
	replica.Kill()
	synced, _ := strconv.ParseInt(offset, 10, 64)
	if err := os.Truncate(filepath.Join(replica.Dir, file), synced); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		replica.resume()
		replica.await("the refusal", func() bool {
			replica.expect("TABLE w.t", "1")
			return strings.Contains(replica.status()["Last_IO_Error"], "lost the GTIDs")
		})
		replica.Kill()
	}
	replica.resume()
	source.Must("INSERT w.t VALUES (2)")
	replica.Must("STOP REPLICA; CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION=0; START REPLICA")
	replica.catchUp(source)
	replica.Must("STOP REPLICA; RESET BINARY LOGS AND GTIDS; SET GLOBAL gtid_purged = '%s'; CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION=1; START REPLICA",
		source.text("SELECT @@gtid_executed"))
	source.Must("INSERT w.t VALUES (3)")
	replica.catchUp(source)
	replica.compare(source, "w")
}

// Turning GTIDs off must neither hide transactions from a replica nor make it repeat them.
func TestGTIDModeUnderAutoPosition(t *testing.T) {
	testenv.LongOnly(t)
	source, replica := startSource(t, 1), startSource(t, 2, gtidOptions...)
	source.Must("SET PERSIST_ONLY gtid_mode = ON; SET PERSIST_ONLY enforce_gtid_consistency = ON")
	source.Stop()
	source.resume()
	source.Must("RESET BINARY LOGS AND GTIDS")
	replica.followSource(source, ", SOURCE_AUTO_POSITION=1")
	replica.catchUp(source)
	const stepDown = "SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = OFF_PERMISSIVE; "
	source.Must(stepDown + "CREATE DATABASE w")
	replica.await("the refusal", func() bool { return strings.Contains(replica.status()["Last_IO_Error"], "anonymous transaction") })
	replica.expectRefusal(stepDown+"SET GLOBAL gtid_mode = OFF", "SOURCE_AUTO_POSITION")
}

// Panda and MySQL 8.4 follow each other.
func TestRingWithMySQL84(t *testing.T) {
	testenv.LongOnly(t)
	mysql, panda := startSource8(t, mysqld.StartMySQL84, gtidsOn...), startReplica8(t, 2, gtidsOn...)
	panda.followSource(mysql, ", SOURCE_AUTO_POSITION=1")
	schema := mysql.useFeatures("ROW")
	mysql.Must(`XA START 'a'; INSERT r VALUES (1, 'xa'); XA END 'a'; XA PREPARE 'a'; XA COMMIT 'a';
		CREATE TABLE kept (n INT); SET sql_log_bin = 0; DROP TABLE kept; SET sql_log_bin = 1; CREATE TABLE IF NOT EXISTS kept (n INT) SELECT 1 AS n`)
	mysql.Must("CREATE USER noted COMMENT 'on call'; CREATE TABLE placed (n INT) TABLESPACE innodb_system; ALTER TABLE placed TABLESPACE innodb_file_per_table; DROP TABLE placed")
	panda.catchUp(mysql)
	mysql.followSource(panda, ", SOURCE_AUTO_POSITION=1")
	panda.Must("USE %s; SET binlog_format = MIXED; CREATE TABLE bits (b BIT); CREATE TABLE derived SELECT COALESCE(b, 0) AS n FROM bits", schema)
	panda.Must(`CREATE TABLE days (a DATETIME) PARTITION BY KEY (a) PARTITIONS 3;
		INSERT days VALUES (240101), (240102), (240103), (240104), (240105), (240106), (240107), (240108);
		DELETE FROM days PARTITION (p0); ALTER TABLE days TRUNCATE PARTITION p1;
		CREATE TABLE k (a CHAR(9)) PARTITION BY KEY (a) PARTITIONS 2; ALTER TABLE k TRUNCATE PARTITION ALL`)
	panda.expectRefusal("ALTER TABLE k TRUNCATE PARTITION p0", "other rows in MySQL")
	panda.Must(`ALTER USER noted IDENTIFIED BY 'x' ATTRIBUTE '{"team": "é"}'`)
	mysql.reach(panda)
	mysql.compare(panda, schema)
	mysql.expect("SELECT User_attributes FROM mysql.user WHERE User = 'noted'", panda.text("SELECT User_attributes FROM mysql.user WHERE User = 'noted'"))
	mysql.expect("DESCRIBE derived", panda.text("DESCRIBE derived"))
}
