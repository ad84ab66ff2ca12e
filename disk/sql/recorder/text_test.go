package recorder_test

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// statements returns the logged statements, without those that frame transactions.
func (s *server) statements(t *testing.T) (all []string) {
	t.Helper()
	err := s.eachEvent(func(h binlog.Header, event []byte) error {
		var q binlog.Query
		if h.Type == binlog.QueryEvent && q.Parse(event) == nil && !q.IsBegin() && !q.IsCommit() {
			all = append(all, string(q.Text))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestLoggedText(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE t (a INT, b VARCHAR(20)); RESET MASTER")
	must(t, c, " INSERT INTO t VALUES (1, '/*!99999 a */') /*!99999 /* b */ , (2, 2) -- */ /*M! , (3, 3) */ /*!50000 , (4, 4) */; DELETE FROM t WHERE a = 4 ; \n")
	want := []string{"INSERT INTO t VALUES (1, '/*!99999 a */') /* 99999 /* b *  , (2, 2) -- */ /* ! , (3, 3) */ /*!50000 , (4, 4) */", "DELETE FROM t WHERE a = 4"}
	if have := s.statements(t); !slices.Equal(have, want) {
		t.Errorf("%q", have)
	}
}

// Parameters and local variables keep their bytes and their types, whatever the character set and the quoting rules.
func TestLiterals(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(200));
		CREATE PROCEDURE p(s VARCHAR(20) CHARSET sjis, b VARBINARY(20), f DOUBLE, bits BIT(9), e ENUM('x','y'), moment DATETIME, n INT)
			INSERT INTO t (v) SELECT CONCAT_WS(' ', HEX(s), HEX(b), f / 3, bits + 0, e, moment, 1-n)`)
	for _, settings := range []string{"SET NAMES utf8", "SET sql_mode = NO_BACKSLASH_ESCAPES", "SET sql_mode = '', NAMES sjis", "SET NAMES utf8, character_set_connection = latin1"} {
		must(t, c, settings+"; CALL p(_sjis 0x955c27, 0x005c27bf5c, 1, 300, 'y', '2011-02-28 01:02:03', -4)")
		p, err := c.Prepare([]byte("INSERT INTO t (v) SELECT CONCAT_WS('?', HEX(?), HEX(?), ? / 3, 1-?, ? = 'A') LIMIT?"))
		if err == nil {
			binary := func(text string) values.Value { return values.OfString([]byte(text)).WithCharset(collation.Binary) }
			err = p.Execute([]values.Value{values.OfString([]byte("é\\'\x00\"")), binary("\x95\\'\xff"), values.OfDouble(1), values.OfInt(-4), binary("a"), values.OfInt(1)}, results.Discard{})
		}
		if err != nil {
			t.Fatal(settings, err)
		}
	}
	s.expectReplayable(t)
}

// A slave runs the logged text without the bindings that a restore uses.
func TestFractionalParameters(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE t (a VARCHAR(40), b TEXT, c TEXT, d DECIMAL(30,6), e TIME(6), f DATETIME(6), g DATETIME)")
	for _, v := range []values.Value{
		values.OfDateTime(&values.Temporal{Year: 2020, Month: 1, Day: 2, Hour: 3, Micros: 700000}),
		values.OfTime(&values.Temporal{Negative: true, Hour: 100, Micros: 5}),
	} {
		must(t, c, "SET timestamp = 1500000000; DELETE FROM t; RESET MASTER")
		p, err := c.Prepare([]byte("INSERT INTO t VALUES (?, ?, CONCAT(?), ?, ?, ?, ?)"))
		if err == nil {
			err = p.Execute(slices.Repeat([]values.Value{v}, 7), results.Discard{})
		}
		if err != nil {
			t.Fatal(err)
		}
		want := sqltest.Run(c, "SELECT * FROM t")
		must(t, c, "DELETE FROM t; "+s.statements(t)[0])
		if have := sqltest.Run(c, "SELECT * FROM t"); have != want {
			t.Errorf("the logged text stores\n%swant\n%s", have, want)
		}
	}
}

// MIXED logs rows where a slave's plan or settings could change the result.
func TestMixedChoosesRows(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE a (k INT, v TEXT); CREATE TABLE b (k INT, w INT); INSERT INTO b VALUES (1, 2), (1, 3); SET binlog_format = MIXED")
	for _, test := range []struct {
		settings, statement string
		asText              bool
	}{
		{"", "INSERT INTO a SELECT k, SUM(w) FROM b GROUP BY k", true},
		{"", "INSERT INTO a SELECT k, w FROM b GROUP BY k", false},
		{"", "INSERT INTO a SELECT * FROM b GROUP BY k", false},
		{"", "INSERT INTO a SELECT 1, GROUP_CONCAT(w) FROM b", false},
		{"", "UPDATE a JOIN b USING (k) SET a.v = a.v + 1", true},
		{"", "UPDATE a JOIN b USING (k) SET v = w", false},
		{"", "INSERT INTO a VALUES (1, ENCRYPT('a'))", false},
		{"SET old_passwords = 1;", "INSERT INTO a VALUES (1, PASSWORD('a'))", false},
		{"SET div_precision_increment = 9;", "INSERT INTO a VALUES (1, 1 / 3)", false},
	} {
		must(t, c, test.settings+test.statement)
		if asText := slices.Contains(s.statements(t), test.statement); asText != test.asText {
			t.Errorf("%s: logged as text: %v", test.statement, asText)
		}
	}
	must(t, c, "SET binlog_format = STATEMENT; INSERT DELAYED INTO b VALUES (1, 4)") // InnoDB accepts DELAYED only in this format
}

// Slaves ignore bindings, so MIXED logs rows wherever STATEMENT needs them.
func TestMixedLogsRowsInPlaceOfBindings(t *testing.T) {
	const prepared = "PREPARE s FROM 'INSERT INTO t VALUES (?)'; EXECUTE s USING @v"
	called := func(declaration, value string) string {
		return "CREATE PROCEDURE p(x " + declaration + ") INSERT INTO t VALUES (x); CALL p(" + value + ")"
	}
	for statements, asRows := range map[string]bool{
		strings.Repeat("INSERT INTO t VALUES (18446744073709551615); ", 4) + "DO 1": false,

		called("INT", "1"):                          false,
		called("INT", "NULL"):                       true,
		called("INT UNSIGNED", "1"):                 true,
		called("DECIMAL", "1"):                      true,
		called("BIT(8)", "65"):                      true,
		called("BINARY(2)", "'a'"):                  true,
		"SET @v = 1; " + prepared:                   false,
		"SET @v = CAST(1 AS UNSIGNED); " + prepared: true,
	} {
		c := connect(t, start(t, diotest.New()).Server, "test")
		must(t, c, "CREATE TABLE t (v TEXT); SET binlog_format = MIXED; "+statements)
		if events := sqltest.Run(c, "SHOW BINLOG EVENTS"); strings.Contains(events, "Write_rows") != asRows || strings.Contains(events, "panda_bindings") {
			t.Errorf("%s:\n%s", statements, events)
		}
	}
}

// A bound string needs a binding only where its context may convert it.
func TestBoundStrings(t *testing.T) {
	s := start(t, newerFolder(t))
	c := connect(t, s.Server, "test")
	must(t, c, `CREATE TABLE t (id INT PRIMARY KEY, v TEXT, d DATE, n BIGINT); SET @text = 'payload', @day = '2024-01-01', binlog_format = MIXED;
		PREPARE s FROM 'INSERT INTO t VALUES (1, ?, 20240131, 0) ON DUPLICATE KEY UPDATE v = ?'; EXECUTE s USING @day, @day`)
	if events := sqltest.Run(c, "SHOW BINLOG EVENTS"); strings.Contains(events, "Write_rows") {
		t.Error(events)
	}
	must(t, c, "SET binlog_format = STATEMENT; PREPARE s FROM 'UPDATE t SET v = ?, n = d - ?'; EXECUTE s USING @text, @day")
	var texts, days int
	err := s.eachEvent(func(h binlog.Header, event []byte) error {
		if texts += bytes.Count(event, []byte("payload")); h.Type == binlog.UserVarEvent {
			days += bytes.Count(event, []byte("2024-01-01"))
		}
		return nil
	})
	if err != nil || texts != 1 || days != 1 {
		t.Errorf("the text is logged %d times, and the day is bound %d times: %v", texts, days, err)
	}
}

// The output of mysqlbinlog keeps the temporary tables of its connections apart by pseudo_thread_id.
func TestPseudoThreadID(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `SET pseudo_thread_id = 71; CREATE TEMPORARY TABLE t SELECT CONNECTION_ID() AS a;
		SET pseudo_thread_id = 72; CREATE TEMPORARY TABLE t SELECT CONNECTION_ID() AS a; SET pseudo_thread_id = 71`)
	if have := sqltest.Run(c, "SELECT * FROM t"); have != sqltest.Run(c, "SELECT 71 AS a") {
		t.Error(have)
	}
	c.Close()
	const drop = "DROP /*!40005 TEMPORARY */ TABLE IF EXISTS `t`"
	if all := s.statements(t); !slices.Equal(all[len(all)-2:], []string{drop, drop}) {
		t.Errorf("%q", all)
	}
}

func TestRestartEmptiesMemoryTables(t *testing.T) {
	folder := diotest.New()
	s := start(t, folder)
	c := connect(t, s.Server, "test")
	must(t, c, "CREATE TABLE t (a INT, b INT) ENGINE=MEMORY; INSERT INTO t VALUES (1, 2)")
	c.Close()
	if err := s.close(); err != nil {
		t.Fatal(err)
	}
	start(t, folder).expectReplayable(t)
}

func TestLoadLogsOnlyVariablesThatItDoesNotAssign(t *testing.T) {
	file := t.TempDir() + "/rows"
	if err := os.WriteFile(file, []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	c := connect(t, start(t, diotest.New()).Server, "test")
	must(t, c, "CREATE TABLE t (n INT); SET @other = 2; LOAD DATA INFILE '"+file+"' INTO TABLE t (@Field) SET n = @field + @other")
	if events := sqltest.Run(c, "SHOW BINLOG EVENTS"); strings.Count(events, "User var") != 1 || !strings.Contains(events, "@`other`=2") {
		t.Error(events)
	}
}

// A log of rows makes MySQL 8 read whole rows, so that it notices when an UPDATE changes nothing.
func TestUnchangedRowKeepsItsSnapshot(t *testing.T) {
	s := start(t, newerFolder(t))
	a, b := connect(t, s.Server, "test"), connect(t, s.Server, "test")
	must(t, a, "CREATE TABLE t (k INT, q INT); INSERT INTO t VALUES (10, 0); SET binlog_format = ROW; BEGIN")
	want := sqltest.Run(a, "TABLE t")
	must(t, b, "UPDATE t SET k = 20")
	must(t, a, "UPDATE t SET q = 0")
	if have := sqltest.Run(a, "TABLE t"); have != want {
		t.Error(have)
	}
}
