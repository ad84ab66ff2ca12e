package mysqlcluster

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The followers, a new leader and a restored backup have what the leader has computed, also after an online ALTER TABLE.
func TestDefinitionsOfMySQL8(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-version", "8.4"} }})
	leader := c.Leader(0)
	leader.Must(`CREATE DATABASE d; USE d; CREATE TABLE parent (id INT PRIMARY KEY); INSERT INTO parent VALUES (1);
		CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, p INT, body TEXT, token CHAR(36) DEFAULT (UUID()), tags JSON DEFAULT ('[1]'), twice INT AS (p * 2),
			FULLTEXT (body), KEY ((CAST(tags AS SIGNED ARRAY))), CHECK (body <> ''), FOREIGN KEY (p) REFERENCES parent (id) ON UPDATE CASCADE);
		INSERT INTO t (p, body) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900) SELECT 1, RPAD('old', 600, '.') FROM n;
		CREATE TABLE keyless (n INT, KEY ((n + 1))); INSERT INTO keyless VALUES (2), (1); ALTER TABLE keyless ADD id INT AUTO_INCREMENT PRIMARY KEY`)

	reader, alterer, altered := leader.Connect(), leader.Connect(), make(chan error)
	defer reader.Close()
	defer alterer.Close()
	mustRun(t, reader, "BEGIN; SELECT 1 FROM d.t LIMIT 1")
	go func() {
		altered <- alterer.Each("ALTER TABLE d.t ADD at DATETIME(6) DEFAULT NOW(6) FIRST, LOCK = NONE", nil)
	}()
	testenv.Await(t, "the end of the copy", func() bool { return strings.Contains(leader.Query("SHOW PROCESSLIST"), "metadata lock") })
	leader.Must(`USE d; UPDATE parent SET id = 4; UPDATE t SET body = 'new' WHERE id <= 10; INSERT INTO t (id, body) VALUES (5000, 'new');
		DELETE FROM t WHERE id > 800`)
	mustRun(t, reader, "COMMIT")
	if err := <-altered; err != nil {
		t.Fatal(err)
	}
	if out := leader.Order("slots", "--check"); !strings.Contains(out, " 0 differences") {
		t.Errorf("the check says:\n%s", out)
	}
	backup, folder := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "restored")
	runPanda(t, leader, "backup", backup, "--pid", fmt.Sprint(leader.Pid()))
	runPanda(t, leader, "restore", backup, "--data", folder, "--only", "tables")

	const insert = "INSERT INTO d.t (body) VALUES ('new')"
	const search, found = "SELECT CONCAT_WS(' ', COUNT(*), SUM(twice), MAX(id) > 5000) FROM d.t WHERE MATCH (body) AGAINST ('new')", "11 80 1"
	leader.Kill()
	persist(t, c.Leader(0), insert)
	for _, n := range c.Running() {
		expect(t, n, search, found)
	}
	restored := mysqld.StartPanda(t, filepath.Join(folder, "mysql"))
	expectText(t, restored.Conn, insert+"; "+search, found)
}

// Followers compute keys and copy tables with the writer's sql_mode and time zone.
func TestFollowersUseTheWritersSettings(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Loopback: true, Args: func(int) []string { return []string{"--mysql-version", "8.4"} }})
	leader := c.Leader(0)
	leader.Must(`CREATE DATABASE d; USE d; CREATE TABLE k (id INT PRIMARY KEY, s CHAR(10), KEY f ((CAST(s AS DATE))));
		SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = 'America/New_York'; INSERT INTO k VALUES (1, '2020-00-00'), (2, '2020-02-31');
		ALTER TABLE k ADD late VARCHAR(40) DEFAULT (FROM_UNIXTIME(2540000000)); INSERT INTO k (id, s) VALUES (3, '2021-00-00'), (4, '2021-02-31')`)
	if out := leader.Order("slots", "--check"); !strings.Contains(out, " 0 differences") {
		t.Errorf("the check says:\n%s", out)
	}
	const count = "SELECT COUNT(*) FROM d.k FORCE INDEX (f) WHERE CAST(s AS DATE) > '2000-01-01'"
	for _, n := range c.Nodes {
		conn, err := n.Dial(ReadPort)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		expectText(t, conn, count, "4")
	}
}
