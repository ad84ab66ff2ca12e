package mysqlslave

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestMariaDBMaster(t *testing.T) {
	testenv.LongOnly(t)
	master := startIn(t, mysqld.StartMariaDB, t.TempDir(), 1, "--log-bin=master-bin", "--binlog-format=ROW", "--rpl-semi-sync-master-enabled",
		"--rpl-semi-sync-master-timeout=100000")
	slave := start(t, mysqld.StartPanda, 2, "--plugin-load=rpl_semi_sync_slave=semisync_slave.so", "--rpl-semi-sync-slave-enabled")
	slave.follow(master, "")
	slave.awaitStatus("Slave_IO_Running", "Yes")
	followNewer(t, master, slave)
	slave.expect("SHOW STATUS LIKE 'Rpl_semi_sync_slave_status'", "Rpl_semi_sync_slave_status ON")
	master.expect("SHOW STATUS LIKE 'Rpl_semi_sync_master_no_tx'", "Rpl_semi_sync_master_no_tx 0")
	if acknowledged := master.text("SHOW STATUS LIKE 'Rpl_semi_sync_master_yes_tx'"); strings.HasSuffix(acknowledged, " 0") {
		t.Error(acknowledged)
	}
}

// A collation that the slave lacks must get one substitute, whether a table names it, inherits it from the master's
// collation_server, or has it as the default of its character set.
func TestSubstituteOfMastersCollation(t *testing.T) {
	testenv.LongOnly(t)
	for collation, c := range map[string]struct {
		start  func(*testing.T) *node
		tables []string
	}{
		"utf8mb4_uca1400_ai_ci": {func(t *testing.T) *node {
			return startIn(t, mysqld.StartMariaDB, t.TempDir(), 1, "--log-bin=bin", "--binlog-format=ROW", "--character-set-server=utf8mb4",
				"--collation-server=utf8mb4_uca1400_ai_ci")
		}, []string{"(s VARCHAR(9), KEY (s))"}},
		"utf8mb4_0900_ai_ci": {func(t *testing.T) *node { return startSource8(t, mysqld.StartMySQL80, "--log-bin=bin") },
			[]string{"(s VARCHAR(9), KEY (s))", "(s VARCHAR(9)) DEFAULT CHARSET=utf8mb4", "(s VARCHAR(9) CHARACTER SET utf8mb4) CHARSET latin1",
				"(s VARCHAR(9)) /*!50600 DEFAULT CHARSET=utf8mb4 */"}},
	} {
		t.Run(collation, func(t *testing.T) {
			master, slave := c.start(t), start(t, mysqld.StartPanda, 2, "--replicate-wild-ignore-table=mysql.%")
			slave.follow(master, "")
			slave.Must("SET NAMES utf8mb4")
			master.Must(`SET NAMES utf8mb4; CREATE DATABASE w; CREATE TABLE w.named (s VARCHAR(9)) COLLATE %s;
				INSERT w.named VALUES ('🐼'), ('🐻'), ('ß'), ('s')`, collation)
			for _, definition := range c.tables {
				master.Must("DROP TABLE IF EXISTS w.implied; CREATE TABLE w.implied %s; INSERT w.implied SELECT s FROM w.named", definition)
				slave.catchUp(master)
				for _, n := range []*node{master, slave} {
					n.expect("SELECT COUNT(*) FROM w.implied WHERE s = '🐼'", "1")
					n.expect("SELECT COUNT(DISTINCT s) FROM w.implied", "4")
					n.expect("SELECT COUNT(*) FROM w.implied JOIN w.named USING (s)", "4")
				}
			}
		})
	}
}

func TestMySQL57Master(t *testing.T) {
	testenv.LongOnly(t)
	master := startIn(t, mysqld.StartMySQL57, t.TempDir(), 1, "--log-bin=master-bin", "--binlog-format=ROW", "--secure-file-priv=", "--gtid-mode=OFF_PERMISSIVE")
	slave := start(t, mysqld.StartPanda, 2)
	slave.follow(master, "")
	followNewer(t, master, slave)

	master.Must("SET sql_log_bin = 0; CREATE TABLE w.document (j JSON); SET sql_log_bin = 1")
	slave.Must("SET GLOBAL sql_slave_skip_counter = 1; CREATE TABLE w.document (j LONGTEXT); START SLAVE")
	master.Must("INSERT INTO w.document VALUES ('{}')")
	slave.await("the refusal of JSON", func() bool { return strings.Contains(slave.status()["Last_SQL_Error"], "from type 'json'") })
}

// The slave's own log must have the versioned comments that the slave executed and the timestamps that it filled in,
// even if the statement succeeds only on the second try.
func TestChainBelowNewerMaster(t *testing.T) {
	testenv.LongOnly(t)
	master := startIn(t, mysqld.StartMySQL57, t.TempDir(), 1, "--log-bin=master-bin", "--binlog-format=ROW")
	middle := start(t, mysqld.StartPanda, 2, "--log-bin=middle-bin", "--log-slave-updates")
	last := start(t, mysqld.Start, 3)
	middle.follow(master, "")
	last.follow(middle, "")
	master.Must("CREATE DATABASE w; CREATE TABLE w.t (a INT); INSERT w.t VALUES (1)")
	middle.catchUp(master)
	middle.Must("INSERT w.t VALUES (2)") // this row's timestamp will be a duplicate
	master.Must("SET timestamp = 1300000000; ALTER TABLE w.t ADD b TIMESTAMP NULL DEFAULT NOW() UNIQUE /*!50600 , ADD c INT DEFAULT 4 */")
	middle.await("the fill to fail", func() bool { return strings.Contains(middle.status()["Last_SQL_Error"], "FROM_UNIXTIME(1300000000)") })
	middle.Must("STOP SLAVE; DELETE FROM w.t WHERE a = 2; START SLAVE")
	middle.catchUp(master)
	last.catchUp(middle)
	last.expect("SELECT UNIX_TIMESTAMP(b), c FROM w.t", "1300000000 4")
}

// followNewer runs the workload with full and minimal row images, and then leaves the slave stopped at a row that the
// slave cannot store.
func followNewer(t *testing.T, master, slave *node) {
	createSchema(master)
	for i, image := range []string{"FULL", "MINIMAL", "NOBLOB"} {
		master.Must("SET GLOBAL binlog_row_image = %s; FLUSH LOGS", image)
		write(t, master, testenv.Seed(t)+uint64(i), 60, mix{myisam: true, temporary: true}, nil)
		slave.catchUp(master)
		slave.compare(master, "w")
		slave.Must("STOP SLAVE; START SLAVE") // resumes in the middle of a log file
		slave.awaitStatus("Slave_IO_Running", "Yes")
	}
	master.Must(`SET explicit_defaults_for_timestamp = 1; CREATE TABLE w.stamped (id INT PRIMARY KEY, deleted TIMESTAMP, seen TIMESTAMP);
		INSERT INTO w.stamped (id) VALUES (1); SET explicit_defaults_for_timestamp = 0;
		ALTER TABLE w.stamped ADD created DATETIME(6) DEFAULT NOW(6)`)
	if !strings.Contains(master.text("SELECT VERSION()"), "MariaDB") {
		master.Must("ALTER TABLE w.stamped ADD a INT /*!50700 , ADD b INT DEFAULT 1 */ /*!80000 , ADD c INT */")
	}
	master.Must("CREATE TABLE w.exact (at DATETIME(6)); INSERT INTO w.exact VALUES (NOW(6))")
	slave.catchUp(master)
	slave.compare(master, "w")
	slave.Must("ALTER TABLE w.exact MODIFY at DATETIME")
	master.Must("INSERT INTO w.exact VALUES (NOW(6))")
	if status := slave.awaitStatus("Slave_SQL_Running", "No"); !strings.Contains(status["Last_SQL_Error"], "from type 'datetime(6)' to type 'datetime'") {
		t.Fatal(status)
	}
}
