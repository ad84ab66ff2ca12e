package recorder_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

func TestReplayStoresTheSameRows(t *testing.T) {
	const copies = "CREATE TABLE w SELECT * FROM u; CREATE TEMPORARY TABLE x LIKE u; CREATE TABLE y LIKE x; INSERT INTO y SELECT * FROM u"
	const autoIsNull = "SET sql_auto_is_null = 1; CREATE TABLE u (id SERIAL, n INT); "
	typed := func(declaration, value, use string) string {
		return "SET binlog_format = MIXED; CREATE PROCEDURE p(x " + declaration + ") INSERT INTO t VALUES (4, " + use + "); CALL p(" + value + ")"
	}
	for name, statements := range map[string]string{
		"collation of a variable": "CREATE PROCEDURE p(s CHAR(1) CHARSET utf8) DELETE FROM t WHERE v = s; CALL p('a')",
		"strings in LIMIT":        "PREPARE s FROM 'INSERT INTO t SELECT n, ? FROM t ORDER BY n LIMIT ?, ?'; SET @v = 'x', @n = '1'; EXECUTE s USING @v, @n, @n",
		"type of a NULL variable": "SET @v = 1.5; INSERT INTO t VALUES (4, @v); SET @v = ''; SET @v = NULL; INSERT INTO t VALUES (5, IFNULL(@v, 10) < '9')",
		"date of a TIME":          "SET time_zone = '+13:00', timestamp = 1599996600; CREATE TABLE u (n INT, d DATETIME(3)); INSERT INTO u VALUES (1, MAKETIME(1, 2, 3))",
		"date of a cast TIME":     "SET time_zone = '+13:00', timestamp = 1599996600; INSERT INTO t VALUES (4, CAST(CAST('1:02:03' AS TIME(3)) AS DATETIME(3)))",
		"ENUM beyond latin1":      "CREATE TABLE u (n INT, e ENUM('Ж') CHARSET utf8); INSERT INTO u VALUES (1, 1); SET NAMES latin1, binlog_format = ROW; " + copies,
		"backslash in an ENUM":    `CREATE TABLE u (n INT, e ENUM('a\\b')); INSERT INTO u VALUES (1, 1); SET sql_mode = NO_BACKSLASH_ESCAPES, binlog_format = ROW; ` + copies,
		"zero default":            "CREATE TABLE u (n INT, d DATE DEFAULT 0); SET sql_mode = TRADITIONAL, binlog_format = ROW; " + copies,
		"FLOAT default":           "CREATE TABLE u (n INT, f FLOAT DEFAULT 1234567, g FLOAT DEFAULT 3.402823466e38); SET binlog_format = ROW; CREATE TABLE w SELECT * FROM u; SET binlog_format = STATEMENT; INSERT INTO w (n) VALUES (1); UPDATE w SET n = f",
		"binary default":          "CREATE TABLE u (n INT, b BINARY(2) DEFAULT 0xe95c); SET NAMES latin1, binlog_format = ROW; CREATE TABLE w SELECT * FROM u; SET binlog_format = STATEMENT; INSERT INTO w (n) VALUES (1)",
		"emoji default":           "CREATE TABLE u (n INT, c CHAR(4) CHARSET utf8mb4 DEFAULT 0xf09f90bc); SET NAMES latin1, binlog_format = ROW; CREATE TABLE w SELECT * FROM u; SET binlog_format = STATEMENT; INSERT INTO w (n) VALUES (1)",
		"insert_id in ALTER":      "ALTER TABLE t ADD PRIMARY KEY (n); SET insert_id = 50; ALTER TABLE t ADD id SERIAL",
		"second IS NULL":          autoIsNull + "INSERT INTO u (n) VALUES (1); SELECT n FROM u WHERE id IS NULL; DELETE FROM u WHERE id IS NULL",
		"IS NULL with the ID":     autoIsNull + "INSERT INTO u (n) VALUES (7); SELECT n FROM u WHERE id IS NULL; UPDATE u SET n = LAST_INSERT_ID() WHERE id IS NULL",
		"IS NULL after rows":      autoIsNull + "SET binlog_format = MIXED; INSERT INTO u (n) VALUES (LENGTH(UUID())); DELETE FROM u WHERE id IS NULL",
		"DATE variable":           typed("DATE", "20200102", "x + 0"),
		"SET variable":            typed("SET('a','b')", "'b'", "x & 2"),
		"FLOAT variable":          typed("FLOAT", "1.1", "CONCAT(x)"),
		"ZEROFILL variable":       typed("INT ZEROFILL", "1", "CONCAT(x)"),
		"JSON variable":           typed("JSON", "'{}'", "JSON_ARRAY(x)"),
		"column from a variable":  "SET binlog_format = MIXED; CREATE PROCEDURE p(x CHAR(9)) CREATE TABLE u SELECT 1 n, x; CALL p('a'); INSERT INTO u VALUES (2, 'long')",
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, diotest.New())
			must(t, connect(t, s.Server, "test"), "CREATE TABLE t (n INT, v VARCHAR(50) COLLATE utf8_bin); INSERT INTO t VALUES (1, 'a'), (2, 'A'), (3, 'b'); "+statements)
			s.expectReplayable(t)
		})
	}
}

// A slave's filters find the updated tables by their positions.
func TestUpdatedTablesCountDerivedTables(t *testing.T) {
	s := start(t, diotest.New())
	must(t, connect(t, s.Server, "test"), "CREATE TABLE t (n INT); UPDATE (SELECT 1 n) d RIGHT JOIN t USING (n) SET t.n = 2")
	var updated uint64
	err := s.eachEvent(func(h binlog.Header, event []byte) error {
		var q binlog.Query
		if h.Type == binlog.QueryEvent && q.Parse(event) == nil {
			updated |= q.UpdatedTables
		}
		return nil
	})
	if err != nil || updated != 0b10 {
		t.Errorf("the updated tables are %b: %v", updated, err)
	}
}

func TestDefinitionsLogOnlyTheVariablesThatTheyUse(t *testing.T) {
	c := connect(t, start(t, diotest.New()).Server, "test")
	must(t, c, `SET default_week_format = 2, old_passwords = 1, @n = 3, @body = 4; CREATE TABLE identified_weekly (n INT); TRUNCATE identified_weekly;
		CREATE EVENT e ON SCHEDULE EVERY @n DAY DO DO @body`)
	if events := sqltest.Run(c, "SHOW BINLOG EVENTS"); strings.Count(events, "User var") != 1 || !strings.Contains(events, "@`n`=3") {
		t.Error(events)
	}
}

func TestDefinitionsOfRC1KeepTheirResults(t *testing.T) {
	s := start(t, diotest.New())
	replayer, err := s.NewReplayer(sql.ReplayOptions{Settings: sql.ReplaySettings{DefaultEngine: "InnoDB"}})
	if err != nil {
		t.Fatal(err)
	}
	h := binlog.Header{ServerID: 1, Timestamp: 1300000000}
	query := func(text string) []byte {
		return binlog.AppendQuery(nil, h, &binlog.Query{Schema: "test", SQLMode: uint64(eval.ModeStrictTransTables), Text: []byte(text)})
	}
	for _, event := range [][]byte{
		binlog.AppendFormat(nil, h, "5.5.62-panda-log", 0),
		query("CREATE TABLE prefixed (s CHAR(9), UNIQUE (s(2))) PARTITION BY KEY (s) PARTITIONS 2"),
		query("CREATE TABLE zoned (a TIMESTAMP) PARTITION BY HASH (TO_DAYS(a)) PARTITIONS 2"),
		query("CREATE TABLE t (id INT, z INT(0) ZEROFILL, a TIMESTAMP, b TIMESTAMP)"),
		query("ALTER TABLE t MODIFY a TIMESTAMP"),
		query("INSERT INTO t (z) VALUES (7)"),
		query("ALTER TABLE t ADD PRIMARY KEY (id)"),
		s.BinaryLog().FileHead(false), // the server was upgraded
		query("ALTER TABLE t MODIFY a TIMESTAMP"),
		query("INSERT INTO t (id, z) VALUES (1, 8)"),
	} {
		if err := replayer.Apply(event); err != nil {
			t.Fatal(err)
		}
	}
	if err := replayer.Close(); err != nil {
		t.Fatal(err)
	}
	if have := sqltest.Run(connect(t, s.Server, "test"), "SELECT GROUP_CONCAT(id, ':', z, ':', YEAR(a) ORDER BY id) FROM t"); !strings.Contains(have, "0:7:0,1:8:2011") {
		t.Error(have)
	}
}
