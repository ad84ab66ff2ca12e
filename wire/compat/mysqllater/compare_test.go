package mysqllater

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// like55 makes MySQL 5.7 start with the defaults of 5.5.
var like55 = []string{"--sql-mode=", "--character-set-server=latin1", "--performance-schema=OFF", "--innodb-flush-log-at-trx-commit=0"}

const sessionSetup = "SET NAMES utf8mb4; SET time_zone = '+02:00'; SET timestamp = 1600000000.654321"

// answer returns the rows of a statement as text, or its error code.
func answer(t *testing.T, s *mysqld.Server, statement string) string {
	t.Helper()
	rows, err := s.Rows(statement)
	if e, ok := errors.AsType[*mysqld.Error](err); ok {
		return fmt.Sprint("error ", e.Code)
	} else if err != nil {
		t.Fatalf("%s: %v\n%s", statement, err, s.Log())
	}
	var b strings.Builder
	for _, row := range rows {
		for _, v := range row {
			if v == nil {
				v = []byte("NULL")
			}
			fmt.Fprintf(&b, "%s|", v)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// expectSame reports the first row in which two answers differ.
func expectSame(t *testing.T, statement, have, want string) {
	t.Helper()
	a, b := strings.Split(have, "\n"), strings.Split(want, "\n")
	for i := 0; have != want; i++ {
		if i+1 >= min(len(a), len(b)) || a[i] != b[i] {
			t.Errorf("%s\nrow %d of panda: %.300s\nrow %d of MySQL: %.300s", statement, i, a[i], i, b[i])
			return
		}
	}
}

// fillStatements returns statements that create and fill a table of each engine.
func fillStatements(g generator, rows int) []string {
	return []string{"CREATE DATABASE d", "USE d",
		"CREATE TABLE small " + tableDefinition + ", j JSON)", g.insertRows("small", 12, true),
		"CREATE TABLE inno " + tableDefinition + ", j JSON)", g.insertRows("inno", rows, true),
		"CREATE TABLE isam " + tableDefinition + ", j JSON) ENGINE=MyISAM", g.insertRows("isam", 40, true),
		"CREATE TABLE heap " + tableDefinition + ") ENGINE=MEMORY", g.insertRows("heap", 40, false),
		"CREATE TABLE keyless SELECT * FROM inno",
	}
}

func newGenerator(t *testing.T) generator {
	return generator{rand.New(rand.NewPCG(testenv.Seed(t), 37))}
}

// secondaryKeys matches the indexes that MySQL's tables lack, because MySQL rounds a constant that it looks up in an
// index of DATETIME. Panda's searches are thus compared with MySQL's scans.
var secondaryKeys = regexp.MustCompile(`, KEY \([^)]*\)`)

// negativeZero matches a negative TIME that MySQL has rounded to zero. MySQL keeps its sign, and panda does not.
var negativeZero = regexp.MustCompile(`-(00:00:00(?:[. ]0+)?\|)`)

// failsInUnusedValue reports whether panda may have refused a path in a value that MySQL does not evaluate, because
// JSON_INSERT or JSON_REPLACE does not store it.
func failsInUnusedValue(statement, answer string) bool {
	return answer == "error 3165" && regexp.MustCompile(`JSON_(INSERT|REPLACE)\(.*', JSON_ARRAY_INSERT\(`).MatchString(statement)
}

func TestRandomStatementsAgreeWithMySQL57(t *testing.T) {
	testenv.LongOnly(t)
	judge, panda := mysqld.StartMySQL57(t, t.TempDir(), like55...), mysqld.StartPanda(t, t.TempDir())
	g := newGenerator(t)
	setup := append([]string{sessionSetup}, fillStatements(g, 400)...) // enough rows for a scan in batches
	later := sync.OnceValue(func() *mysqld.Server {                    // decides where 5.7.20 has a fault in JSON that 8.4 has not
		s := mysqld.StartMySQL84(t, t.TempDir(), "--sql-mode=", "--performance-schema=OFF")
		s.Must("%s", strings.Join(setup, "; "))
		return s
	})
	for _, statement := range setup {
		judge.Must("%s", secondaryKeys.ReplaceAllString(statement, ""))
		panda.Must("%s", statement)
	}
	for _, kind := range []string{"ofTimes", "ofJSON", "query"} {
		t.Run(kind, func(t *testing.T) {
			for i := range 2000 {
				statement := "SELECT " + g.write(kind, 1+i%2) + " FROM small ORDER BY id"
				if kind == "query" {
					statement = strings.ReplaceAll(g.write(kind, i%2), "@", g.pick("inno", "isam", "heap", "keyless"))
				}
				have, want := answer(t, panda, statement), negativeZero.ReplaceAllString(answer(t, judge, statement), "$1")
				if have != want && kind == "ofJSON" && (have == answer(t, later(), statement) || failsInUnusedValue(statement, have)) {
					continue
				}
				expectSame(t, statement, have, want)
			}
		})
	}
}

func TestUnicode520SortsAsInMySQL57(t *testing.T) {
	testenv.LongOnly(t)
	judge, panda := mysqld.StartMySQL57(t, t.TempDir(), like55...), mysqld.StartPanda(t, t.TempDir())
	for _, s := range []*mysqld.Server{judge, panda} {
		s.Must("CREATE DATABASE d; USE d; CREATE TABLE n (n INT); INSERT INTO n VALUES (0)")
		for bit := range 17 {
			s.Must("INSERT INTO n SELECT n + %d FROM n", 1<<bit)
		}
		s.Must(`INSERT INTO n SELECT n * 7 + 131072 FROM n WHERE n MOD 50 = 0; CREATE TABLE c (n INT, c VARCHAR(20)) COLLATE utf8mb4_unicode_520_ci;
INSERT INTO c SELECT n, CONCAT(CONVERT(UNHEX(LPAD(HEX(n), 8, 0)) USING utf32), 'b') FROM n WHERE n NOT BETWEEN 0xD800 AND 0xDFFF AND n <> 0xFFFD;
INSERT INTO c VALUES (0xFFFD, _utf8mb4 x'EFBFBD62')`)
	}
	const statement = "SELECT MIN(n), COUNT(*) FROM c GROUP BY c ORDER BY c"
	expectSame(t, statement, answer(t, panda, statement), answer(t, judge, statement))
}

// TestBehaviorThatDiffersFromMySQL57 checks the behavior that panda keeps from 5.5, and the features that 5.7.20 lacks.
func TestBehaviorThatDiffersFromMySQL57(t *testing.T) {
	panda := mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=0")
	panda.Must("CREATE DATABASE d; USE d; SET NAMES utf8mb4")
	for _, c := range []struct{ setup, query, want string }{
		{"CREATE TABLE a (j JSON, d DATETIME(1))", "SHOW WARNINGS",
			"Warning|1105|MySQL 5.5 cannot open table 'a', which needs MySQL 5.7: column `j` is JSON; column `d` is DATETIME(1)|"},
		{"ALTER TABLE a ADD t TIME(2)", "SHOW WARNINGS", ""},
		{"CREATE TABLE grams (s TEXT, FULLTEXT (s) WITH PARSER ngram) ENGINE=MyISAM", "SHOW WARNINGS",
			"Warning|1105|MySQL 5.5 cannot open table 'grams', which needs MySQL 5.7: key `s` has the parser ngram|"},
		{"INSERT INTO grams VALUES ('数据库管理'), ('bamboo'), ('honey')", "SELECT s FROM grams WHERE MATCH (s) AGAINST ('数据')", "error 1235"},
		{"DO 0", "SELECT s FROM grams WHERE MATCH (s) AGAINST ('数据' IN BOOLEAN MODE)", "error 1235"},
		{"DO 0", "DELETE FROM grams WHERE NOT MATCH (s) AGAINST ('数据' IN BOOLEAN MODE)", "error 1235"},
		{"CREATE VIEW grams_view AS SELECT s FROM grams", "SELECT s FROM grams_view WHERE MATCH (s) AGAINST ('数据' IN BOOLEAN MODE)", "error 1235"},
		{"DO 0", "SELECT s FROM (SELECT s FROM grams) AS g WHERE MATCH (s) AGAINST ('数据' IN BOOLEAN MODE)", "error 1235"},
		{"DO 0", "DELETE IGNORE FROM grams WHERE NOT MATCH (s, s) AGAINST ('数据' IN BOOLEAN MODE)", "error 1235"},
		{"DO 0", "UPDATE IGNORE grams SET s = MATCH (s) AGAINST ('数据')", "error 1235"},
		{"CREATE VIEW grams_found AS SELECT s FROM grams WHERE MATCH (s) AGAINST ('数据'); LOCK TABLES grams_found READ; UNLOCK TABLES",
			"CHECK TABLE grams_found", "d.grams_found|check|status|OK|"},
		{"DO 0", "SELECT * FROM grams_found", "error 1235"},
		{"CREATE TABLE two_keys (s TEXT, FULLTEXT (s), FULLTEXT g (s) WITH PARSER ngram) ENGINE=MyISAM SELECT s FROM grams",
			"SELECT s FROM two_keys FORCE INDEX (g) WHERE MATCH (s) AGAINST ('数据' IN BOOLEAN MODE)", "error 1235"},
		{"DO 0", "SELECT COUNT(*), SUM(s = 'honey') FROM grams", "3|1|"},
		{"ALTER TABLE grams ADD w TEXT, ADD FULLTEXT (w); UPDATE grams SET w = s", "SELECT s FROM grams WHERE MATCH (w) AGAINST ('honey')", "honey|"},
		{"ALTER TABLE grams DROP KEY s, ADD FULLTEXT (s)", "SELECT s FROM grams WHERE MATCH (s) AGAINST ('honey')", "honey|"},
		{"CREATE TABLE b (s VARCHAR(255), d DATETIME(0), KEY (s)) CHARSET utf8mb4", "SHOW WARNINGS", "Warning|1071|Specified key was too long; max key length is 767 bytes|"},
		{"ALTER TABLE b ADD UNIQUE u (s)", "SHOW WARNINGS", "Warning|1105|MySQL 5.5 cannot open table 'b', which needs MySQL 5.7: key `u` has a part of 1020 bytes|"},
		{"INSERT INTO b VALUES ('😀', '2020-01-01 00:00:00.7')", "SELECT d, row_format FROM b, information_schema.tables WHERE table_name = 'b'", "2020-01-01 00:00:00|Dynamic|"},
		{"ALTER TABLE b RENAME INDEX u TO v", "SELECT COUNT(*) FROM b FORCE INDEX (v) WHERE s > ''", "1|"},
		{"DO 0", "CREATE TABLE c (s VARCHAR(255) PRIMARY KEY) CHARSET utf8mb4 ROW_FORMAT=COMPACT", "error 1071"},
		{"SET GLOBAL innodb_large_prefix = 0", "CREATE TABLE c (s VARCHAR(255) PRIMARY KEY) CHARSET utf8mb4", "error 1071"},
		{"CREATE TABLE c (s CHAR(1) PRIMARY KEY) COLLATE utf8mb4_0900_ai_ci STATS_PERSISTENT=0; INSERT INTO c VALUES ('🍣'), ('🍺'), ('é')", "SELECT COUNT(*), SUM(s = 'E') FROM c", "3|1|"},
		{"DO 0", `SELECT JSON_ARRAYAGG(s), JSON_OBJECTAGG(s, 1), JSON_PRETTY('[1,{}]') FROM c WHERE s = 'e'`, "[\"é\"]|{\"é\": 1}|[\n  1,\n  {}\n]|"},
		{"DO 0", `SELECT JSON_MERGE_PATCH('{"a":1,"b":{"c":2}}', '{"a":null,"b":{"d":{"e":null}}}'), JSON_STORAGE_SIZE('[1]')`, `{"b": {"c": 2, "d": {}}}|8|`},
		{"DO 0", "SELECT JSON_ARRAY(JSON_SEARCH('[]', 'all', 'x'), JSON_KEYS('1'))", "[null, null]|"},
		{`CREATE TABLE v (j JSON NOT NULL, t TIME(2) NOT NULL) ENGINE=CSV; INSERT INTO v VALUES ('"a"', '-1:2:3.5'), ('7', 0)`, "SELECT MAX(j), MIN(t) FROM v", `"a"|-01:02:03.50|`},
		{`CREATE TABLE n (c DATETIME DEFAULT NOW(), u DATETIME(3) DEFAULT NOW(3) ON UPDATE NOW(3));
ALTER TABLE n ALTER c SET DEFAULT '2020-01-01', ALTER u SET DEFAULT '2020-01-02'; INSERT INTO n VALUES ()`, "SELECT * FROM n", "2020-01-01 00:00:00|2020-01-02 00:00:00.000|"},
		{"UPDATE n SET c = NULL", "SELECT u > '2021-01-01' FROM n", "1|"},
		{"CREATE FUNCTION json_type(x TEXT) RETURNS TEXT RETURN 'mine'", "SELECT JSON_TYPE('1')", "mine|"},
		{"CREATE TABLE z (d DATE, KEY (d)); INSERT INTO z VALUES (0), (20200101), (20200102), (20200103); CREATE TABLE s (v VARCHAR(9), e ENUM('x')); INSERT INTO s VALUES ('no', 'x')",
			"SELECT (SELECT COUNT(*) FROM s STRAIGHT_JOIN z FORCE INDEX (d) ON d = v), (SELECT COUNT(*) FROM s STRAIGHT_JOIN z FORCE INDEX (d) ON d = e)", "1|1|"},
	} {
		panda.Must("%s", c.setup)
		if have := strings.TrimSuffix(answer(t, panda, c.query), "\n"); have != c.want {
			t.Errorf("%s; %s\nhave %s\nwant %s", c.setup, c.query, have, c.want)
		}
	}
}
