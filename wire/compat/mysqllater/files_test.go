package mysqllater

import (
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// moreTables has the later features that tableDefinition lacks.
var moreTables = []string{
	`CREATE TABLE users (mail VARCHAR(255) PRIMARY KEY, url VARCHAR(700) COLLATE utf8mb4_unicode_520_ci, wide CHAR(255) CHARSET utf32, bio TEXT,
made DATETIME(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6), changed TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP(3),
seen DATETIME DEFAULT CURRENT_TIMESTAMP, since TIMESTAMP(2) NOT NULL DEFAULT '2001-02-03 04:05:06.78', UNIQUE (url), KEY (wide(250)), KEY (bio(600))) CHARSET utf8mb4`,
	`INSERT INTO users (mail, url, wide, bio) SELECT CONCAT(REPEAT('😀', 250), id), CONCAT(REPEAT('é', 690), CHAR(0xF09F9880 + id % 60 USING utf8mb4), id DIV 60),
CONCAT(id, 'x'), REPEAT(id, 4000) FROM inno`,
	`UPDATE inno SET j = JSON_SET(j, '$[9]', d6, '$[10]', 1.50, '$[11]', REPEAT('x', 70000)) WHERE id = 3`,
}

var contents = []string{"SELECT * FROM inno ORDER BY id", "SELECT * FROM isam ORDER BY id", "SELECT * FROM users ORDER BY mail",
	"SELECT id FROM inno FORCE INDEX (t4) WHERE t4 < '00:00:00.5' ORDER BY t4, id", "SELECT id FROM isam FORCE INDEX (s2) WHERE s2 > '2020-03-01' ORDER BY s2, id",
	"SELECT RIGHT(mail, 4) FROM users FORCE INDEX (url) WHERE url > '' ORDER BY url", "SELECT COUNT(*) FROM users FORCE INDEX (wide) WHERE wide LIKE '1%'",
	"SHOW CREATE TABLE users", "SHOW CREATE TABLE inno"}

func fill(t *testing.T, s *mysqld.Server) {
	for _, statement := range append(append([]string{sessionSetup}, fillStatements(newGenerator(t), 100)...), moreTables...) {
		s.Must("%s", statement)
	}
}

func read(t *testing.T, s *mysqld.Server, statements []string) (answers []string) {
	s.Must("%s; USE d", sessionSetup)
	for _, statement := range statements {
		if answers = append(answers, answer(t, s, statement)); strings.HasPrefix(answers[len(answers)-1], "error") {
			t.Errorf("%s: %s", statement, answers[len(answers)-1])
		}
	}
	return answers
}

func expectContents(t *testing.T, panda, judge []string) {
	t.Helper()
	for i := range panda {
		expectSame(t, contents[i], panda[i], judge[i])
	}
}

func TestMySQL57OpensOurTables(t *testing.T) {
	testenv.LongOnly(t)
	dir := t.TempDir()
	panda := mysqld.StartPanda(t, dir)
	fill(t, panda)
	ours := read(t, panda, contents)
	panda.Stop()
	judge := mysqld.StartMySQL57(t, dir, append(like55, "--avoid-temporal-upgrade", "--innodb-data-file-path=ibdata1:10M:autoextend")...)
	expectContents(t, ours, read(t, judge, contents))
	for _, row := range judge.Query("CHECK TABLE inno, isam, users, keyless EXTENDED") {
		if string(row[3]) != "OK" {
			t.Errorf("%s", row)
		}
	}
	judge.Must("UPDATE users SET bio = 'x'; DELETE FROM inno; DELETE FROM isam WHERE id > 5")
}

func TestReplicationWithMySQL57(t *testing.T) {
	testenv.LongOnly(t)
	for _, format := range []string{"STATEMENT", "ROW"} {
		t.Run(format, func(t *testing.T) {
			logging := []string{"--log-bin=log", "--server-id=1", "--binlog-format=" + format}
			for _, pandaWrites := range []bool{true, false} {
				panda := mysqld.StartPanda(t, t.TempDir(), logging...)
				judge := mysqld.StartMySQL57(t, t.TempDir(), append(logging, like55...)...)
				writer, reader := judge, panda
				if pandaWrites {
					writer, reader = panda, judge
				}
				fill(t, writer)
				writer.Must("SET timestamp = DEFAULT; UPDATE users SET bio = NOW(6); ALTER TABLE isam ADD added DATETIME(5) DEFAULT NOW(5)")
				log := pipeFrom(t, client(t, "mysql-5.7", "mysqlbinlog", "--skip-gtids", filepath.Join(writer.Dir, "log.000001")))
				load(t, reader, log)
				expectContents(t, read(t, panda, contents[:7]), read(t, judge, contents[:7]))
				panda.Stop()
				judge.Stop()
			}
		})
	}
}

func client(t *testing.T, peer, program string, args ...string) *exec.Cmd {
	home := mysqld.Home(t, peer)
	path := filepath.Join(home, "bin", program)
	if _, err := os.Stat(path); err != nil {
		path = filepath.Join(home, "usr", "bin", program)
	}
	return exec.Command(path, append([]string{"--no-defaults"}, args...)...)
}

func pipeFrom(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var messages strings.Builder
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil || strings.Contains(strings.ToLower(messages.String()), "error") {
		t.Fatalf("%s: %v\n%s", cmd, err, &messages)
	}
	return string(out)
}

func load(t *testing.T, into *mysqld.Server, script string) {
	t.Helper()
	cmd := client(t, "mysql-tools", "mariadb", "--user=root", "--socket="+into.Socket())
	cmd.Stdin = strings.NewReader(script)
	pipeFrom(t, cmd)
}

const programs = `CREATE VIEW recent AS SELECT id, TIME(d6) t, CAST(d6 AS DATETIME(2)) d, j->>'$.a' a FROM inno;
CREATE FUNCTION stamp(j JSON) RETURNS DATETIME(3) DETERMINISTIC RETURN j->>'$.at';
CREATE TRIGGER touch BEFORE UPDATE ON inno FOR EACH ROW SET NEW.d6 = NOW(6)`

func TestDumpsLoadInBothDirections(t *testing.T) {
	testenv.LongOnly(t)
	checked := append(contents[:7:7], "SELECT * FROM recent ORDER BY id", `SELECT stamp('{"at": "2020-01-02 03:04:05.6789"}')`)
	for _, tool := range []struct {
		peer, program string
		start         func(*testing.T) *mysqld.Server
	}{
		{"mysql-8.0-client", "mysqldump", func(t *testing.T) *mysqld.Server {
			return mysqld.StartMySQL80(t, t.TempDir(), "--skip-log-bin", "--sql-mode=")
		}},
		{"mysql-tools", "mariadb-dump", func(t *testing.T) *mysqld.Server { return mysqld.StartMySQL57(t, t.TempDir(), like55...) }},
	} {
		t.Run(tool.program, func(t *testing.T) {
			dump := func(s *mysqld.Server) string {
				return pipeFrom(t, client(t, tool.peer, tool.program, "--user=root", "--socket="+s.Socket(), "--routines", "--databases", "d"))
			}
			first, other, last := mysqld.StartPanda(t, t.TempDir()), tool.start(t), mysqld.StartPanda(t, t.TempDir())
			fill(t, first)
			first.Must("UPDATE inno SET j = NULL WHERE id = 3; %s", programs) // a dump keeps only the text of a DECIMAL in JSON
			load(t, last, dump(first))
			want := read(t, first, checked)
			for i, have := range read(t, last, checked) {
				expectSame(t, checked[i], have, want[i])
			}
			last.Must("DROP DATABASE d")
			other.Must("FLUSH PRIVILEGES")
			load(t, other, dump(first))
			other.Must("CREATE TABLE d.native (name VARCHAR(255) PRIMARY KEY, n INT CHECK (n > 0)) CHARSET utf8mb4")
			load(t, last, dump(other))
			for i, have := range read(t, last, checked) {
				expectSame(t, checked[i], have, want[i])
			}
		})
	}
}

func TestPreparedStatementsKeepFractionsAndDocuments(t *testing.T) {
	panda := mysqld.StartPanda(t, t.TempDir(), "--panda-reported-version=5.7.44", "--innodb-flush-log-at-trx-commit=0")
	panda.Must("CREATE DATABASE d; CREATE TABLE d.t (at DATETIME(6) PRIMARY KEY, span TIME(3), j JSON)")
	db, err := sql.Open("mysql", "root@unix("+panda.Socket()+")/d?parseTime=true")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	at := time.Date(2024, 2, 29, 23, 59, 59, 123456789, time.UTC)
	if _, err := db.Exec("INSERT INTO t VALUES (?, ?, ?)", at, "-01:02:03.4567", []byte(`{"b":[1,"é"],"a":null}`)); err != nil {
		t.Fatal(err)
	}
	var stored time.Time
	var span, doc, version string
	var digits int
	err = db.QueryRow(`SELECT at, span, j, VERSION(), datetime_precision FROM t, (SELECT * FROM information_schema.columns WHERE table_schema = 'd') c
WHERE at = ? AND j->'$.b[1]' = ? AND column_name = 'span'`, at, "é").Scan(&stored, &span, &doc, &version, &digits)
	have := fmt.Sprintln(stored, span, doc, version, digits, err)
	if want := `2024-02-29 23:59:59.123457 +0000 UTC -01:02:03.457 {"a": null, "b": [1, "é"]} 5.7.44 3 <nil>` + "\n"; have != want {
		t.Errorf("have %swant %s", have, want)
	}
}

func TestLaterVersionComparesFractionalBounds(t *testing.T) {
	panda := mysqld.StartPanda(t, t.TempDir(), "--panda-reported-version=5.7.44", "--innodb-flush-log-at-trx-commit=0")
	panda.Must(`CREATE DATABASE d; USE d; CREATE TABLE t (keyed DATETIME PRIMARY KEY, plain DATETIME, stamp TIMESTAMP, KEY (stamp));
		INSERT INTO t WITH RECURSIVE n (s) AS (SELECT CAST('2024-05-06' AS DATETIME) UNION ALL SELECT s + INTERVAL 1 SECOND FROM n LIMIT 900) SELECT s, s, s FROM n`)
	for _, column := range []string{"keyed", "plain", "stamp"} {
		for _, c := range []struct{ test, whole, fractional string }{
			{"< @", "600", "601"}, {"<= @", "601", "601"}, {"> @", "299", "299"}, {">= @", "300", "299"},
			{"= @", "1", "1"}, {"IN (@, '2024-05-06')", "2", "2"}, {"BETWEEN @ AND '2024-05-07'", "300", "299"},
		} {
			for _, step := range [][2]string{{".0", c.whole}, {".0", c.whole}, {".5", c.fractional}, {".0", c.whole}} { // the plan gets cached
				query := "SELECT COUNT(*) FROM t WHERE " + column + " " + strings.Replace(c.test, "@", "'2024-05-06 00:10:00"+step[0]+"'", 1)
				if have := string(panda.Query(query)[0][0]); have != step[1] {
					t.Errorf("%s gives %s, want %s", query, have, step[1])
				}
			}
		}
	}
}
