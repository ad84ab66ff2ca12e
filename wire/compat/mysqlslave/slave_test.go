package mysqlslave

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestTakeOver stops a slave with unapplied events in its relay log, and lets the other program continue.
func TestTakeOver(t *testing.T) {
	master := start(t, mysqld.Start, 1, "--log-bin=master-bin", "--binlog-format=MIXED")
	slave := start(t, mysqld.StartPanda, 2)
	master.Must("CREATE DATABASE d; CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, u CHAR(36)) ENGINE=InnoDB")
	slave.follow(master, ", MASTER_HEARTBEAT_PERIOD=7.5, IGNORE_SERVER_IDS=(8, 9)")
	for _, next := range []program{mysqld.Start, mysqld.StartPanda} {
		slave.catchUp(master)
		slave.Must("STOP SLAVE SQL_THREAD")
		master.Must("INSERT INTO d.t (u) VALUES (UUID()); FLUSH LOGS; INSERT INTO d.t (u) VALUES ('text')")
		_, offset := master.end()
		before := slave.awaitStatus("Read_Master_Log_Pos", offset)
		slave.Stop()
		master.Must("INSERT INTO d.t (u) VALUES ('meanwhile')")
		slave.program, slave.options = next, append(slave.options, "--skip-slave-start")
		slave.resume()
		after := slave.status()
		if len(after) != 40 {
			t.Errorf("SHOW SLAVE STATUS has %d columns", len(after))
		}
		for column, want := range before {
			volatile := strings.HasPrefix(column, "Slave_IO_") || column == "Relay_Log_Space" || column == "Master_Server_Id"
			if got, ok := after[column]; !ok || got != want && !volatile {
				t.Errorf("%s was %q and is %q", column, want, got)
			}
		}
		slave.expect("SHOW STATUS LIKE 'Slave_heartbeat_period'", "Slave_heartbeat_period 7.500")
		slave.Must("START SLAVE")
		slave.catchUp(master)
		slave.compare(master, "d")
	}
}

// TestOperations runs an operator's usual tasks on a slave, against a real master.
func TestOperations(t *testing.T) {
	master := start(t, mysqld.Start, 1, "--log-bin=master-bin")
	slave := start(t, mysqld.StartPanda, 2, "--replicate-ignore-db=secret", "--replicate-wild-ignore-table=d.tmp%", "--replicate-rewrite-db=old->d",
		"--slave-skip-errors=1050", "--slave-compressed-protocol", "--report-host=there", "--report-port=3306", "--read-only", "--init-slave=SET GLOBAL max_connections=77")
	slave.expect("SHOW SLAVE STATUS", "")
	master.Must("CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY, a INT) ENGINE=InnoDB")
	slave.follow(master, ", MASTER_HEARTBEAT_PERIOD=0.01")
	slave.catchUp(master)
	slave.expect("SELECT @@max_connections, COUNT(*) FROM information_schema.processlist WHERE user = 'system user' AND command = 'Connect'", "77 2")
	master.expect("SHOW SLAVE HOSTS", "2 there 3306 1")
	slave.await("a heartbeat", func() bool {
		return !strings.HasSuffix(slave.text("SHOW STATUS LIKE 'Slave_received_heartbeats'"), " 0")
	})

	// Filters and skipped errors.
	slave.Must("CREATE TABLE d.twice (a INT)")
	master.Must(`CREATE TABLE twice (a INT); CREATE TABLE tmp1 (a INT); CREATE DATABASE secret; CREATE TABLE secret.tmp (a INT); CREATE DATABASE old`)
	if status := slave.awaitStatus("Slave_SQL_Running", "No"); status["Last_SQL_Errno"] != "1049" { // the statement's default database is not the ignored one
		t.Fatal(status)
	}
	slave.Must("SET GLOBAL sql_slave_skip_counter = 1; START SLAVE")
	master.Must(`USE old; CREATE TABLE moved (a INT); SET binlog_format = ROW; INSERT INTO moved VALUES (1); INSERT INTO d.tmp1 VALUES (1);
		INSERT INTO secret.tmp VALUES (1); USE d`)
	slave.catchUp(master)
	slave.expect("SHOW TABLES FROM d; SELECT * FROM d.moved", "moved\nt\ntwice\n1")

	// A conflict stops the slave before any part of the transaction is applied, and IDEMPOTENT mode overrides the
	// conflict.
	slave.Must("INSERT INTO d.t VALUES (2, 0)")
	master.Must("BEGIN; INSERT INTO t VALUES (1, 1); INSERT INTO t VALUES (2, 2); COMMIT")
	if status := slave.awaitStatus("Slave_SQL_Running", "No"); status["Last_SQL_Errno"] != "1062" || !strings.Contains(status["Last_SQL_Error"], "HA_ERR_FOUND_DUPP_KEY") {
		t.Fatal(status)
	}
	slave.expect("SELECT * FROM d.t", "2 0")
	slave.Must("SET GLOBAL slave_exec_mode = IDEMPOTENT; START SLAVE")
	slave.catchUp(master)
	slave.expect("SELECT * FROM d.t", "1 1\n2 2")

	// Different column types, and different columns.
	slave.Must("ALTER TABLE d.t MODIFY a TINYINT, ADD extra CHAR(3) DEFAULT 'own'")
	master.Must("INSERT INTO t VALUES (3, 1000)")
	if status := slave.awaitStatus("Slave_SQL_Running", "No"); status["Last_SQL_Error"] != "Column 1 of table 'd.t' cannot be converted from type 'int' to type 'tinyint(4)'" {
		t.Fatal(status)
	}
	slave.Must("SET GLOBAL slave_type_conversions = 'ALL_LOSSY'; START SLAVE")
	slave.catchUp(master)
	slave.Must("ALTER TABLE d.t DROP extra, DROP a")
	master.Must("UPDATE t SET id = 4, a = 4 WHERE id = 3")
	slave.catchUp(master)

	// UNTIL, with a temporary table that has to survive the stop.
	slave.Must("STOP SLAVE")
	master.Must("SET binlog_format = STATEMENT; CREATE TEMPORARY TABLE own (id INT); INSERT INTO own VALUES (5)")
	file, offset := master.end()
	master.Must("INSERT INTO t (id) SELECT id FROM own")
	slave.Must("START SLAVE UNTIL MASTER_LOG_FILE='%s', MASTER_LOG_POS=%s", file, offset)
	if status := slave.awaitStatus("Slave_SQL_Running", "No"); status["Exec_Master_Log_Pos"] != offset || status["Last_SQL_Errno"] != "0" {
		t.Fatal(status)
	}
	slave.expect("SHOW STATUS LIKE 'Slave_open_temp_tables'; SELECT MAX(id) FROM d.t", "Slave_open_temp_tables 1\n4")
	slave.Must("START SLAVE")
	slave.catchUp(master)
	slave.expect("SELECT MAX(id) FROM d.t", "5")

	// A purged log, and the master's own server ID.
	slave.Must("STOP SLAVE")
	master.Must("FLUSH LOGS")
	file, _ = master.end()
	master.await("the purge", func() bool { // the old dump thread may still have the file open
		master.Must("PURGE BINARY LOGS TO '%s'", file)
		return len(master.Query("SHOW BINARY LOGS")) == 1
	})
	slave.Must("START SLAVE")
	if status := slave.awaitStatus("Slave_IO_Running", "No"); status["Last_IO_Error"] !=
		"Got fatal error 1236 from master when reading data from binary log: 'Could not find first log file name in binary log index file'" {
		t.Fatal(status)
	}
	slave.Must("STOP SLAVE; SET GLOBAL server_id = 1; START SLAVE")
	if status := slave.awaitStatus("Slave_IO_Running", "No"); status["Last_IO_Errno"] != "1593" {
		t.Fatal(status)
	}
	slave.Must("STOP SLAVE; RESET SLAVE ALL")
	slave.expect("SHOW SLAVE STATUS", "")
	if _, err := os.Stat(filepath.Join(slave.Dir, "master.info")); err == nil {
		t.Error("RESET SLAVE left master.info")
	}
}

// writeCertificate writes a self-signed certificate with its key, and returns the file's name.
func writeCertificate(t *testing.T, commonName string) string {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: commonName}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "server.pem")
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})...)
	if err := os.WriteFile(name, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestTLS(t *testing.T) {
	t.Run("panda", func(t *testing.T) { testTLS(t, mysqld.StartPanda) })
	t.Run("mariadb", func(t *testing.T) { // our MySQL 5.5.9 was built without TLS
		testenv.LongOnly(t)
		testTLS(t, mysqld.StartMariaDB)
	})
}

func testTLS(t *testing.T, masterProgram program) {
	own, other := writeCertificate(t, "127.0.0.1"), writeCertificate(t, "elsewhere")
	master := startIn(t, masterProgram, t.TempDir(), 1, "--log-bin=master-bin", "--ssl-cert="+own, "--ssl-key="+own)
	slave := start(t, mysqld.StartPanda, 2)
	master.Must("CREATE DATABASE d; CREATE TABLE d.t (a INT); INSERT INTO d.t VALUES (1)")
	slave.follow(master, fmt.Sprintf(", MASTER_SSL=1, MASTER_SSL_CA='%s'", other))
	slave.await("the refusal", func() bool { return strings.Contains(slave.status()["Last_IO_Error"], "unknown authority") })
	slave.Must("STOP SLAVE; CHANGE MASTER TO MASTER_SSL_CA='%s', MASTER_SSL_VERIFY_SERVER_CERT=1; START SLAVE", own)
	slave.catchUp(master)
	slave.compare(master, "d")
}

// TestChain makes panda relay a real master's events to a real slave. Switching back after a switch-over works in the
// same way.
func TestChain(t *testing.T) {
	testenv.LongOnly(t)
	for _, format := range []string{"STATEMENT", "ROW"} {
		t.Run(format, func(t *testing.T) {
			master := start(t, mysqld.Start, 1, "--log-bin=master-bin", "--binlog-format="+format)
			middle := start(t, mysqld.StartPanda, 2, "--log-bin=middle-bin", "--log-slave-updates", "--binlog-format="+format)
			last := start(t, mysqld.Start, 3)
			createSchema(master)
			middle.follow(master, "")
			last.follow(middle, "")
			write(t, master, testenv.Seed(t), 100, mix{myisam: true, temporary: true}, nil)
			middle.catchUp(master)
			last.catchUp(middle)
			last.compare(master, "w")

			file, offset := middle.end()
			middle.Must("STOP SLAVE; RESET SLAVE ALL")
			master.follow(middle, fmt.Sprintf(", MASTER_LOG_FILE='%s', MASTER_LOG_POS=%s", file, offset))
			write(t, middle, testenv.Seed(t)+1, 100, mix{myisam: true, temporary: true}, nil)
			master.catchUp(middle)
			master.compare(middle, "w")
		})
	}
}
