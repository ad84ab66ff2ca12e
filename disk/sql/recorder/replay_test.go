package recorder_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/recorder"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

func TestReplayStoresTheSameRows(t *testing.T) {
	const copies = "CREATE TABLE w SELECT * FROM u; CREATE TEMPORARY TABLE x LIKE u; CREATE TABLE y LIKE x; INSERT INTO y SELECT * FROM u"
	const autoIsNull = "SET sql_auto_is_null = 1; CREATE TABLE u (id SERIAL, n INT); "
	typed := func(declaration, value, use string) string {
		call := "; CALL p(" + value + ")"
		return "CREATE PROCEDURE p(x " + declaration + ") INSERT INTO t VALUES (4, " + use + ")" + call + "; SET binlog_format = MIXED" + call
	}
	passed := func(declaration, value string) string {
		call := "; DO f(4, " + value + ", " + value + ")"
		return "CREATE FUNCTION f(n INT, x " + declaration + ", y TEXT) RETURNS INT DETERMINISTIC BEGIN INSERT INTO t VALUES (n, CONCAT(x, y)); RETURN 1; END" +
			call + "; SET binlog_format = MIXED" + call
	}
	for name, statements := range map[string]string{
		"collation of a variable":  "CREATE PROCEDURE p(s CHAR(1) CHARSET utf8) DELETE FROM t WHERE v = s; CALL p('a')",
		"SET NAMES in a program":   "SET NAMES utf8; CREATE PROCEDURE p(x CHAR(1) CHARSET utf8) BEGIN SET NAMES latin1; INSERT INTO t VALUES (4, '語'), (5, x); CREATE TABLE u SELECT 1 n, 2 `é`; END; CALL p('é')",
		"SET NAMES after PREPARE":  "SET NAMES latin1; PREPARE s FROM 'INSERT INTO t VALUES (4, ''é''), (5, HEX(?))'; SET NAMES utf8; SET @v = '語'; EXECUTE s USING @v",
		"ASCII before SET NAMES":   "SET NAMES latin1; PREPARE s FROM 'INSERT INTO t VALUES (4, MONTHNAME(20200101)), (5, ? = ?)'; SET NAMES utf8 COLLATE utf8_bin, lc_time_names = ru_RU, @a = 'a', @b = 'A'; EXECUTE s USING @a, @b",
		"ASCII program":            "SET NAMES latin1; CREATE PROCEDURE p() BEGIN SET NAMES utf8, lc_time_names = ru_RU; INSERT INTO t VALUES (4, MONTHNAME(20200101)); END; CALL p()",
		"escape after PREPARE":     `INSERT INTO t VALUES (4, 'a_b'); PREPARE s FROM 'DELETE FROM t WHERE v LIKE ?'; SET @v = 'a\\_b', sql_mode = NO_BACKSLASH_ESCAPES; EXECUTE s USING @v`,
		"MAXDB before PREPARE":     "SET sql_mode = MAXDB; PREPARE s FROM 'CREATE TABLE u (n INT, d TIMESTAMP NULL)'; SET sql_mode = ''; EXECUTE s; INSERT INTO u VALUES (1, 19000101)",
		"two character sets":       "SET NAMES latin1; PREPARE s FROM 'INSERT INTO t VALUES (4, MONTHNAME(20200101)), (5, ''é'')'; SET NAMES utf8, lc_time_names = ru_RU, binlog_format = MIXED; EXECUTE s",
		"parameter of a wide text": "SET character_set_connection = ucs2; PREPARE s FROM 'INSERT INTO t VALUES (4, HEX(?)), (5, ''é'')'; SET NAMES latin1; SET @v = 'a'; EXECUTE s USING @v",
		"sql_mode in a program":    `SET sql_mode = ANSI; CREATE PROCEDURE p() BEGIN SET sql_mode = ''; INSERT INTO t SELECT 4, "v" || 'x' FROM t WHERE n = 1; END; CALL p()`,
		"sql_mode after PREPARE":   `PREPARE s FROM 'INSERT INTO t VALUES (4, "a\\tb"), (5, ?), (6, 0 || 1)'; SET @v = 'c\\d', sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES'; EXECUTE s USING @v`,
		"strings in LIMIT":         "PREPARE s FROM 'INSERT INTO t SELECT n, ? FROM t ORDER BY n LIMIT ?, ?'; SET @v = 'x', @n = '1'; EXECUTE s USING @v, @n, @n",
		"type of a NULL variable":  "SET @v = 1.5; INSERT INTO t VALUES (4, @v); SET @v = ''; SET @v = NULL; INSERT INTO t VALUES (5, IFNULL(@v, 10) < '9')",
		"back to the system zone":  "SET time_zone = '+13:00'; INSERT INTO t VALUES (4, @@time_zone); SET time_zone = SYSTEM; INSERT INTO t VALUES (5, @@time_zone)",
		"date of a TIME":           "SET time_zone = '+13:00', timestamp = 1599996600; CREATE TABLE u (n INT, d DATETIME(3)); INSERT INTO u VALUES (1, MAKETIME(1, 2, 3))",
		"date of a cast TIME":      "SET time_zone = '+13:00', timestamp = 1599996600; INSERT INTO t VALUES (4, CAST(CAST('1:02:03' AS TIME(3)) AS DATETIME(3)))",
		"ENUM beyond latin1":       "CREATE TABLE u (n INT, e ENUM('Ж') CHARSET utf8); INSERT INTO u VALUES (1, 1); SET NAMES latin1, binlog_format = ROW; " + copies,
		"backslash in an ENUM":     `CREATE TABLE u (n INT, e ENUM('a\\b')); INSERT INTO u VALUES (1, 1); SET sql_mode = NO_BACKSLASH_ESCAPES, binlog_format = ROW; ` + copies,
		"zero default":             "CREATE TABLE u (n INT, d DATE DEFAULT 0); SET sql_mode = TRADITIONAL, binlog_format = ROW; " + copies,
		"FLOAT default":            "CREATE TABLE u (n INT, f FLOAT DEFAULT 1234567, g FLOAT DEFAULT 3.402823466e38); SET binlog_format = ROW; CREATE TABLE w SELECT * FROM u; SET binlog_format = STATEMENT; INSERT INTO w (n) VALUES (1); UPDATE w SET n = f",
		"binary default":           "CREATE TABLE u (n INT, b BINARY(2) DEFAULT 0xe95c); SET NAMES latin1, binlog_format = ROW; CREATE TABLE w SELECT * FROM u; SET binlog_format = STATEMENT; INSERT INTO w (n) VALUES (1)",
		"emoji default":            "CREATE TABLE u (n INT, c CHAR(4) CHARSET utf8mb4 DEFAULT 0xf09f90bc); SET NAMES latin1, binlog_format = ROW; CREATE TABLE w SELECT * FROM u; SET binlog_format = STATEMENT; INSERT INTO w (n) VALUES (1)",
		"insert_id in ALTER":       "ALTER TABLE t ADD PRIMARY KEY (n); SET insert_id = 50; ALTER TABLE t ADD id SERIAL",
		"counter in ALTER":         "CREATE TABLE u (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO u VALUES (1), (2); BEGIN; INSERT INTO u VALUES (9); ROLLBACK; ALTER TABLE u MODIFY id INT, ADD other SERIAL",
		"second IS NULL":           autoIsNull + "INSERT INTO u (n) VALUES (1); SELECT n FROM u WHERE id IS NULL; DELETE FROM u WHERE id IS NULL",
		"IS NULL with the ID":      autoIsNull + "INSERT INTO u (n) VALUES (7); SELECT n FROM u WHERE id IS NULL; UPDATE u SET n = LAST_INSERT_ID() WHERE id IS NULL",
		"IS NULL after rows":       autoIsNull + "SET binlog_format = MIXED; INSERT INTO u (n) VALUES (LENGTH(UUID())); DELETE FROM u WHERE id IS NULL",
		"DATE variable":            typed("DATE", "20200102", "x + 0"),
		"SET variable":             typed("SET('a','b')", "'b'", "x & 2"),
		"FLOAT variable":           typed("FLOAT", "1.1", "CONCAT(x)"),
		"ZEROFILL variable":        typed("INT ZEROFILL", "1", "CONCAT(x)"),
		"JSON variable":            typed("JSON", "'{}'", "JSON_ARRAY(x)"),
		"whole DECIMAL variable":   typed("DECIMAL", "5", "ROUND(x, 1)"),
		"UNSIGNED variable":        typed("BIGINT UNSIGNED", "5", "x + 9223372036854775807"),
		"BINARY variable":          typed("BINARY(3)", "'a'", "JSON_ARRAY(x)"),
		"UNSIGNED parameter":       "PREPARE s FROM 'INSERT INTO t VALUES (4, ? + 9223372036854775807)'; SET @v = CAST(5 AS UNSIGNED); EXECUTE s USING @v",
		"hexadecimal argument":     passed("INT", "0x41"),
		"ENUM argument":            "CREATE TABLE u (n INT, e ENUM('b', 'a')); INSERT INTO u VALUES (1, 'a'); " + passed("INT", "(SELECT e FROM u)"),
		"TIME argument":            passed("DATETIME", "CAST('-1:02:03' AS TIME)"),
		"NULL variable":            typed("CHAR(2)", "NULL", "IFNULL(x, 10) < '9'"),
		"BIT variable":             typed("BIT(8)", "65", "CONCAT(x)"),
		"variable used twice":      typed("TIME(3)", "'1:02:03.5'", "CONCAT(`x` + 0, /*!99999 x */ X + 1)"),
		"fractions in a program":   typed("TIME(3)", "0", "SEC_TO_TIME(1.5)"),
		"column from a parameter":  "PREPARE s FROM 'CREATE TABLE u SELECT 1 n, ? LIMIT ?'; SET @v = 5; EXECUTE s USING @v, @v",
		"column in STATEMENT":      "CREATE PROCEDURE p(x CHAR(9), n INT) CREATE TABLE u SELECT n + 1, x LIMIT n; CALL p('a', 1); INSERT INTO u VALUES (2, 'long')",
		"IS NULL in a function":    autoIsNull + "CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN INSERT INTO u (n) VALUES (LAST_INSERT_ID()); UPDATE u SET n = 9 WHERE id IS NULL; RETURN 1; END; DO f()",
		"column from a variable":   "SET binlog_format = MIXED; CREATE PROCEDURE p(x CHAR(9)) CREATE TABLE u SELECT 1 n, x; CALL p('a'); INSERT INTO u VALUES (2, 'long')",
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, diotest.New())
			must(t, connect(t, s.Server, "test"), "CREATE TABLE t (n INT, v VARCHAR(50) COLLATE utf8_bin); INSERT INTO t VALUES (1, 'a'), (2, 'A'), (3, 'b'); "+statements)
			s.expectReplayable(t)
		})
	}
}

func TestRestartFiresNoTriggerOfAMemoryTable(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE m (n INT, v INT) ENGINE=MEMORY; CREATE TABLE gone (n INT, v INT); INSERT INTO m VALUES (1, 1);
		CREATE TRIGGER g AFTER DELETE ON m FOR EACH ROW INSERT INTO gone VALUES (OLD.n, OLD.v)`)
	c.Close()
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	start(t, folder).expectReplayable(t)
}

func TestReplayRefusesIDsThatTheLogLacks(t *testing.T) {
	const copies = "CREATE TRIGGER g %s INSERT ON t FOR EACH ROW INSERT INTO u (n) VALUES (NEW.n); "
	for _, c := range []struct {
		statements string
		exact      bool
	}{
		{fmt.Sprintf(copies, "AFTER"), false},
		{fmt.Sprintf(copies, "BEFORE"), false},
		{fmt.Sprintf(copies, "AFTER") + "SET binlog_format = MIXED; ", true},
		{"INSERT INTO u VALUES (NULL, 1), (9, 2), (NULL, 3); ALTER TABLE u DROP id, ADD other SERIAL; CREATE TABLE w (id SERIAL) SELECT n FROM u ORDER BY n; ", true},
	} {
		s := start(t, diotest.New())
		must(t, connect(t, s.Server, "test"), "CREATE TABLE t (id SERIAL, n INT); CREATE TABLE u (id SERIAL, n INT PRIMARY KEY); "+c.statements+
			"BEGIN; INSERT INTO t (n) VALUES (1); ROLLBACK; INSERT INTO t (n) VALUES (2)")
		if c.exact {
			s.expectReplayable(t)
		} else if _, err := s.replay(t); err == nil || !strings.Contains(err.Error(), "AUTO_INCREMENT values that are not in the log") {
			t.Errorf("%s: %v", c.statements, err)
		}
	}
}

func TestReplayResolvesOffsetsInTheWritersZone(t *testing.T) {
	const literal = "TIMESTAMP'2020-01-01 00:00:00+00:00'"
	for _, definition := range []string{
		"CREATE VIEW v AS SELECT 1 n, " + literal + " d",
		"CREATE TABLE u (n INT, d DATETIME DEFAULT (" + literal + ")); INSERT INTO u (n) VALUES (1)",
		"CREATE TABLE u (d DATETIME DEFAULT (" + literal + ")) SELECT 1 n",
		"CREATE TABLE u (d DATETIME AS (" + literal + ")) SELECT 1 n",
		"CREATE TABLE u (d DATETIME) SELECT 1 n, '2020-01-01 00:00:00+00:00' d",
		"CREATE TABLE u SELECT 1 n, " + literal + " d",
		"CREATE TABLE u (n INT, d CHAR(19)); INSERT INTO u VALUES (1, " + literal + ")",
		"CREATE TABLE u (n INT, d DATETIME); INSERT INTO u VALUES (1, '2020-01-01 00:00:00+00:00')",
		"CREATE TABLE u (n INT, d DATE); INSERT INTO u VALUES (1, '2020-01-01 12:00:00+00:00')",
		"CREATE TABLE u (n INT, d INT); INSERT INTO u VALUES (1, HOUR('2020-01-01 12:00:00+00:00'))",
		"CREATE TABLE u (n INT, d DATETIME DEFAULT '2020-01-01 00:00:00+00:00'); INSERT INTO u (n) VALUES (1)",
	} {
		s := start(t, newerFolder(t))
		must(t, connect(t, s.Server, "test"), "SET time_zone = '+13:00', binlog_format = STATEMENT; "+definition)
		other := start(t, newerFolder(t))
		must(t, connect(t, other.Server, ""), "DROP DATABASE test")
		if replayed, err := s.replayInto(t, other.Server); err != nil || replayed != content(t, s.Server) {
			t.Errorf("%s: %v\n%s", definition, err, replayed)
		}
	}
}

func TestReplayUsesTheWritersLimits(t *testing.T) {
	const table, long = "CREATE TABLE u (n INT PRIMARY KEY, v BLOB); ", "INT AS (LENGTH(REPEAT('x', n))) STORED"
	for name, statements := range map[string]string{
		"INSERT":               "CREATE TABLE u (n INT, g " + long + "); INSERT INTO u (n) VALUES (9000)",
		"ALTER":                table + "INSERT INTO u VALUES (9000, ''); ALTER TABLE u ADD g " + long,
		"ALTER with insert_id": table + "INSERT INTO u VALUES (1, ''); SET insert_id = 5, default_week_format = 1; ALTER TABLE u ADD id SERIAL, ADD w INT AS (WEEK(20080220 + n)) STORED",
		"UNCOMPRESS":           table + "SET @a = REPEAT('x', 1500); INSERT INTO u VALUES (1, UNCOMPRESS(COMPRESS(HEX(@a))))",
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, diotest.New(), "max_allowed_packet", "2048")
			must(t, connect(t, s.Server, "test"), statements)
			s.expectReplayable(t)
		})
	}
}

func TestReplayKeepsCharactersThatTheConnectionLacks(t *testing.T) {
	s := start(t, newerFolder(t))
	must(t, connect(t, s.Server, "test"), `SET NAMES latin1, binlog_format = STATEMENT, @v = _utf8mb4 x'E697A5';
		CREATE TABLE u (n INT, v VARCHAR(9) CHARSET utf8mb4); PREPARE s FROM 'INSERT INTO u VALUES (1, ?), (2, CONCAT(?, 1)), (3, LOWER(?))'; EXECUTE s USING @v, @v, @v`)
	other := start(t, newerFolder(t))
	must(t, connect(t, other.Server, ""), "DROP DATABASE test")
	if replayed, err := s.replayInto(t, other.Server); err != nil || replayed != content(t, s.Server) {
		t.Errorf("%v\n%s", err, replayed)
	}
}

func TestReplayUndoesTheCallsOfAFailedStatement(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE i (n INT, v INT); CREATE TABLE m (n INT, v INT) ENGINE MyISAM;
		CREATE FUNCTION fi() RETURNS INT DETERMINISTIC BEGIN INSERT INTO i VALUES (1, 1); RETURN 1; END;
		CREATE FUNCTION fm() RETURNS INT DETERMINISTIC BEGIN INSERT INTO m SELECT 1, COUNT(*) FROM i; RETURN 1; END;
		CREATE FUNCTION f() RETURNS INT DETERMINISTIC RETURN fi() + fm()`)
	for _, before := range []string{"DO 1", "BEGIN", "BEGIN; INSERT INTO i VALUES (2, 2)", "BEGIN; DO f(); SAVEPOINT a"} {
		for _, failing := range []string{"SELECT f()", "SELECT fi() + fm() + fi()", "SET @v = f()"} {
			if must(t, c, before); run(c, failing+" + 9223372036854775807") == nil {
				t.Fatal(failing, "did not overflow")
			}
			must(t, c, "INSERT INTO i VALUES (3, 3); COMMIT")
		}
	}
	s.expectReplayable(t)
}

func TestReplayTreatsAllCallsOfAStatementAsOne(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE i (n INT, v INT); CREATE TABLE m (n INT, v INT) ENGINE MyISAM; CREATE TABLE u (n INT PRIMARY KEY); INSERT INTO u VALUES (1);
		CREATE FUNCTION fi() RETURNS INT DETERMINISTIC BEGIN INSERT INTO i VALUES (1, 1); RETURN 1; END;
		CREATE FUNCTION fm() RETURNS INT DETERMINISTIC BEGIN INSERT INTO m SELECT 1, COUNT(*) FROM i; RETURN 1; END;
		SET sql_mode = STRICT_ALL_TABLES; CREATE PROCEDURE p(a INT, b INT, c TINYINT) DO 1;
		CREATE PROCEDURE steps() BEGIN DECLARE x TINYINT; SET x = fi() + fm() + 1000; END`)
	for _, format := range []string{"STATEMENT", "ROW"} {
		must(t, c, "SET binlog_format = "+format)
		for _, before := range []string{"DO 1", "BEGIN; INSERT INTO i VALUES (2, 2)"} {
			for _, failing := range []string{"DO fi(), fm(), fi() + ~0", "SET @a = fi(), @b = fm(), sql_mode = 'x'", "CALL p(fi(), fm(), fi() + 1000)", "CALL steps()",
				"INSERT INTO u SELECT * FROM (SELECT fi()) d", "INSERT INTO u SELECT nonsense FROM (SELECT fi()) d", "SHOW OPEN TABLES WHERE fi() AND (SELECT COUNT(*) FROM m) + ~0 + 1"} {
				if must(t, c, before); run(c, failing) == nil {
					t.Fatal(failing, "did not fail")
				}
				must(t, c, "INSERT INTO i VALUES (3, 3); COMMIT")
				if kept := sqltest.Run(c, "SELECT 'kept' FROM i WHERE n = 1"); strings.Count(kept, "kept") > 1 {
					t.Fatal(format, before, failing, kept)
				}
			}
		}
	}
	commits := func() int { return strings.Count(sqltest.Run(c, "SHOW BINLOG EVENTS"), "Xid") }
	earlier := commits()
	if must(t, c, "DO fi(), fi(); SET @a = fi(), @b = fi(); CALL p(fi(), fi(), 1)"); commits() != earlier+3 {
		t.Errorf("three statements made %d commits", commits()-earlier)
	}
	s.expectReplayable(t)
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

func FuzzLoggedBindings(f *testing.F) {
	f.Add([]byte("\x00\x03\x04\x01?\x00\x01\x07\x00\x00"))
	f.Add([]byte("\x00\x03\x09\x01?\x00\x01\x07\x00\x00"))
	f.Add([]byte("\x00\x03\x04\x01?\x00\x41\x07\x70"))
	f.Fuzz(func(t *testing.T, list []byte) {
		bound, err := recorder.LoggedBindings([]binlog.UserVar{{Name: "panda_bindings", Value: list}}, []byte("DO 7"))
		if (bound == nil) != errors.Is(err, binlog.ErrCorrupt) {
			t.Error(bound, err)
		}
	})
}

func TestDefinitionsLogOnlyTheVariablesThatTheyUse(t *testing.T) {
	c := connect(t, start(t, diotest.New()).Server, "test")
	must(t, c, `SET default_week_format = 2, old_passwords = 1, @n = 3, @body = 4; CREATE TABLE identified_weekly (n INT); TRUNCATE identified_weekly;
		CREATE TABLE p (n INT) PARTITION BY KEY (n); DO REPEAT('x', 1 << 30); ALTER TABLE p TRUNCATE PARTITION p0;
		CREATE EVENT e ON SCHEDULE EVERY @n DAY DO DO @body`)
	if events := sqltest.Run(c, "SHOW BINLOG EVENTS"); strings.Count(events, "User var") != 1 || !strings.Contains(events, "@`n`=3") {
		t.Error(events)
	}
}

func TestReplayOfAClusterSubstitutesInnoDB(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE model (n INT) ENGINE MyISAM")
	replayer, err := s.NewReplayer(sql.ReplayOptions{Settings: s.ReplaySettings(), Replica: true})
	if err != nil {
		t.Fatal(err)
	}
	h := binlog.Header{ServerID: 1, Flags: binlog.FlagNewRules}
	err = replayer.Apply(s.BinaryLog().FileHead(false, s.BinaryLog().LoggedGTIDs()))
	for _, text := range []string{"CREATE TABLE a (n INT) ENGINE MyISAM", "CREATE TABLE b LIKE model", "CREATE TABLE c (n INT)", "ALTER TABLE c ENGINE ARCHIVE"} {
		err = errors.Join(err, replayer.Apply(binlog.AppendQuery(nil, h, &binlog.Query{Schema: "test", Text: []byte(text)})))
	}
	if err = errors.Join(err, replayer.Close()); err != nil {
		t.Fatal(err)
	}
	for _, table := range []string{"a", "b", "c"} {
		if have := sqltest.Run(c, "SHOW CREATE TABLE "+table); !strings.Contains(have, "ENGINE=InnoDB") {
			t.Error(have)
		}
	}
}

// Release 1.0.0-rc1 skipped a byte order mark and logged it. Every other master has loaded all that it logged.
func TestReplayOfByteOrderMarkFollowsTheMaster(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE t (name TEXT CHARSET latin1)")
	replayer, err := s.NewReplayer(sql.ReplayOptions{Settings: s.ReplaySettings()})
	if err != nil {
		t.Fatal(err)
	}
	const verb, source = "LOAD DATA", " INFILE 'f' INTO"
	h := binlog.Header{ServerID: 2}
	q := &binlog.Query{Schema: "test", Text: []byte(verb + source + " TABLE t CHARACTER SET latin1 (name)")}
	load := binlog.Load{FileID: 1, NameStart: uint32(len(verb)), NameEnd: uint32(len(verb + source))}
	rc1, mysql := binlog.AppendFormat(nil, h, "5.5.62-panda-log", 0), binlog.AppendFormat(nil, h, "5.5.9-log", 0)
	for _, format := range [][]byte{rc1, mysql, rc1, s.BinaryLog().FileHead(false, s.BinaryLog().LoggedGTIDs())} {
		err = errors.Join(err, replayer.Apply(format), replayer.Apply(binlog.AppendBeginLoad(nil, h, load.FileID, []byte("\ufeffa\n"))),
			replayer.Apply(binlog.AppendExecuteLoad(nil, h, q, load)))
	}
	if err = errors.Join(err, replayer.Close()); err != nil {
		t.Fatal(err)
	}
	if have := sqltest.Run(c, "SELECT HEX(name) v FROM t"); have != "v\n61\nEFBBBF61\n61\nEFBBBF61\n" {
		t.Error(have)
	}
}

func TestDefinitionsOfRC1KeepTheirResults(t *testing.T) {
	old, current := sql.ReplaySettings{DefaultEngine: "InnoDB"}, sql.ReplaySettings{DefaultEngine: "InnoDB", Complete: true}
	for name, o := range map[string]sql.ReplayOptions{
		"one server":                           {Settings: old},
		"cluster backed up before the upgrade": {Settings: old, Replica: true},
		"cluster backed up during the upgrade": {Settings: current, Replica: true},
	} {
		t.Run(name, func(t *testing.T) { replayAcrossUpgrade(t, o) })
	}
}

func replayAcrossUpgrade(t *testing.T, o sql.ReplayOptions) {
	s := start(t, diotest.New())
	conversions := 0
	o.Inexact = func(string) error { conversions++; return nil }
	replayer, err := s.NewReplayer(o)
	if err != nil {
		t.Fatal(err)
	}
	h := binlog.Header{ServerID: 1, Timestamp: 1300000000}
	query := func(text string) []byte {
		return binlog.AppendQuery(nil, h, &binlog.Query{Schema: "test", SQLMode: uint64(eval.ModeStrictTransTables), Text: []byte(text)})
	}
	events := [][]byte{
		binlog.AppendFormat(nil, h, "5.5.62-panda-log", 0),
		query("CREATE TABLE prefixed (s CHAR(9), UNIQUE (s(2))) PARTITION BY KEY (s) PARTITIONS 2"),
		query("CREATE TABLE zoned (a TIMESTAMP) PARTITION BY HASH (TO_DAYS(a)) PARTITIONS 2"),
		query("CREATE TABLE t (id INT, z INT(0) ZEROFILL, a TIMESTAMP, b TIMESTAMP)"),
		query("ALTER TABLE t MODIFY a TIMESTAMP"),
		query("INSERT INTO t (z) VALUES (7)"),
		query("ALTER TABLE t ADD PRIMARY KEY (id)"),
	}
	if o.Replica { // the upgrade ends here
		h.Flags = binlog.FlagNewRules
	} else {
		events = append(events, s.BinaryLog().FileHead(false, s.BinaryLog().LoggedGTIDs()))
	}
	for _, event := range append(events, query("ALTER TABLE t MODIFY a TIMESTAMP"), query("INSERT INTO t (id, z) VALUES (1, 8)")) {
		if err := replayer.Apply(event); err != nil {
			t.Fatal(err)
		}
	}
	if err := replayer.Close(); err != nil {
		t.Fatal(err)
	}
	if o.Settings.Complete != (conversions == 1) { // the primary key turns NULL into 0
		t.Errorf("%d statements were reported as inexact", conversions)
	}
	if have := sqltest.Run(connect(t, s.Server, "test"), "SELECT GROUP_CONCAT(id, ':', z, ':', YEAR(a) ORDER BY id) FROM t"); !strings.Contains(have, "0:7:0,1:8:2011") {
		t.Error(have)
	}
}

// A quotient in a user variable can have more decimals than any column.
func TestVariableWithManyDecimals(t *testing.T) {
	s := start(t, diotest.New())
	must(t, connect(t, s.Server, "test"), `CREATE TABLE t (a DECIMAL(20,6), b TEXT); SET @a = 100.5 / 1.1 / 1.3, @b = -1/3/3/3/3, @c = 0.00;
		INSERT INTO t VALUES (@a, @a), (@b, @b), (@c, @c)`)
	s.expectReplayable(t)
}

// The value that does not suit its context is logged as a literal, so the log must say that the others kept their types.
func TestReplayKeepsBoundTypes(t *testing.T) {
	s, other := start(t, newerFolder(t)), start(t, newerFolder(t))
	must(t, connect(t, s.Server, "test"), `CREATE TABLE t (id INT UNSIGNED, n INT, v TEXT); INSERT INTO t (id) VALUES (1);
		SET binlog_format = STATEMENT, @v = 'fallback', @id = 1; PREPARE s FROM 'UPDATE t SET v = IFNULL(n, ?) WHERE id = ?'; EXECUTE s USING @v, @id`)
	must(t, connect(t, other.Server, "test"), "DROP DATABASE test")
	replayer, err := other.NewReplayer(sql.ReplayOptions{Settings: other.ReplaySettings(), HadRows: func(string) bool { return false },
		Inexact: func(reason string) error { return errors.New(reason) }, OrderDependent: func([]byte) {}})
	if err != nil {
		t.Fatal(err)
	}
	err = s.eachEvent(func(_ binlog.Header, event []byte) error { return replayer.Apply(event) })
	if err = errors.Join(err, replayer.Close()); err != nil {
		t.Fatal(err)
	}
	if have := content(t, other.Server); have != content(t, s.Server) || !strings.Contains(have, "fallback") {
		t.Error(have)
	}
}

// Release 1.0.0-rc1 accepted and logged names without a database while none was selected.
func TestReplayWithoutDatabase(t *testing.T) {
	s, other := start(t, diotest.New()), start(t, diotest.New())
	must(t, connect(t, s.Server, ""), `CREATE DATABASE gone; CREATE VIEW test.w AS SELECT 1; CREATE TABLE test.t (a INT); DROP VIEW IF EXISTS gone.v, test.w;
		DROP PROCEDURE IF EXISTS gone.p; DROP TRIGGER IF EXISTS gone.x; ANALYZE TABLE gone.t; FLUSH TABLES gone.t; INSERT INTO test.t VALUES (1)`)
	must(t, connect(t, other.Server, "test"), "DROP DATABASE test")
	replayer, err := other.NewReplayer(sql.ReplayOptions{Settings: other.ReplaySettings(), HadRows: func(string) bool { return false },
		Inexact: func(reason string) error { return errors.New(reason) }, OrderDependent: func([]byte) {}})
	if err != nil {
		t.Fatal(err)
	}
	unqualified := 0
	err = s.eachEvent(func(_ binlog.Header, event []byte) error {
		unqualified += bytes.Count(event, []byte("gone."))
		return replayer.Apply(bytes.ReplaceAll(event, []byte("gone."), []byte("     ")))
	})
	if err = errors.Join(err, replayer.Close()); err != nil || unqualified != 5 {
		t.Fatalf("%d statements without a database: %v", unqualified, err)
	}
	if have := content(t, other.Server); have != content(t, s.Server) {
		t.Error(have)
	}
}
