package overload

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A shape makes a statement of any size: each «text» in it is repeated n times, with the number of the repetition in
// place of #. {N} is replaced by n itself.
type shape struct {
	name, text string
	// The field `works` is the size up to which the statement must succeed, because real programs generate statements
	// that large.
	works int
}

const packetBytes = 16 << 20

// expand returns the statement of size n, or a smaller one that fits into a packet.
func (s shape) expand(n int) string {
	parts := strings.Split(strings.ReplaceAll(s.text, "»", "«"), "«")
	each := 0
	for i := 1; i < len(parts); i += 2 {
		each += len(parts[i]) + 6*strings.Count(parts[i], "#")
	}
	n = min(n, (packetBytes-2*len(s.text))/max(each, 1))
	var b strings.Builder
	for i, part := range parts {
		switch {
		case i%2 == 0:
			b.WriteString(strings.ReplaceAll(part, "{N}", fmt.Sprint(n)))
		case strings.Contains(part, "#"):
			b.WriteString(numbered(n, part, ""))
		default:
			b.WriteString(strings.Repeat(part, n))
		}
	}
	return b.String()
}

var shapes = []shape{
	// Chains of operators.
	{"sum", "SELECT 1«+1»", 1000},
	{"sum of columns", "SELECT a«+a» FROM t WHERE b«-b» < 5", 1000},
	{"sum in a condition", "SELECT a FROM t WHERE a = 1«+1»", 1000},
	{"comparisons", "SELECT 1«=1»", 1000},
	{"IS NULL", "SELECT 1« IS NULL»", 1000},
	{"IS NULL in a condition", "SELECT a FROM t WHERE NULL« IS NULL»", 0},
	{"xor", "SELECT a FROM t WHERE 1« XOR a»", 1000},
	{"collate", "SELECT 'a'« COLLATE utf8_bin»", 0},
	{"pipes", "SET sql_mode = 'PIPES_AS_CONCAT'; SELECT 'a'«||'a'»", 1000},
	{"interval", "SELECT NOW()« + INTERVAL 1 DAY»", 0},
	{"any", "SELECT 1« = ANY (SELECT 1)»", 0},
	{"adjacent strings", "SELECT LENGTH('a'« 'a'»)", 20000},
	{"many sums", "SELECT 1«," + strings.Repeat("1+", 3000) + "1»", 0},
	// Nesting.
	{"parentheses", "SELECT «(»1«)»", 1000},
	{"open parentheses", "SELECT «(»", 0},
	{"not", "SELECT a FROM t WHERE «NOT »a", 1000},
	{"NOT of OR", "SELECT a FROM t WHERE «NOT (a = # OR »1«)»", 0},
	{"minus", "SELECT «- »1", 0},
	{"calls", "SELECT «CONCAT('a', »s«)» FROM t", 1000},
	{"constant calls", "SELECT a FROM t WHERE s = «LEFT(»'abc'«, 2)»", 1000},
	{"constant arguments", "SELECT «LENGTH(REPEAT('a', »1«))»", 0},
	{"if", "SELECT «IF(a = #, #, »0«)» FROM t", 1000},
	{"nullif", "SELECT «NULLIF(»a«, 7)» FROM t", 0},
	{"coalesce", "SELECT «COALESCE(»a«, 7)», «IFNULL(»b«, 7)» FROM t", 0},
	{"greatest", "SELECT «GREATEST(»a«, 7)» FROM t", 0},
	{"isnull", "SELECT a FROM t WHERE «ISNULL(»NULLIF(1, 1)«)»", 0},
	{"between", "SELECT a FROM t WHERE «a BETWEEN 0 AND »1", 0},
	{"BETWEEN nested on the left", "SELECT a FROM t WHERE «(»a« BETWEEN 0 AND 1)»", 0},
	{"IN nested on the left", "SELECT a FROM t WHERE «(»a« IN (0, 1))»", 0},
	{"IN nested on the right", "SELECT a FROM t WHERE «1 IN (0, »1«)»", 0},
	{"nested LIKE", "SELECT «'1' LIKE (»'1'«)»", 0},
	{"CASE nested in its operand", "SELECT «CASE »a« WHEN 1 THEN 2 WHEN 2 THEN 1 END» FROM t", 0},
	{"CASE nested in WHEN", "SELECT «CASE a WHEN 0 THEN 1 WHEN »a« THEN 1 END» FROM t", 0},
	{"CASE nested in ELSE", "SELECT «CASE a WHEN # THEN 1 ELSE »a« END» FROM t", 1000},
	{"rows", "SELECT «(1, »1«)» = «(1, »1«)»", 0},
	{"assignments", "SELECT «@a := »1", 0},
	{"casts", "SELECT «CAST(»a« AS CHAR)» FROM t", 0},
	{"subqueries", "SELECT «(SELECT »1«)»", 0},
	{"nested IN subqueries", "SELECT a FROM t WHERE «a IN (SELECT a FROM one WHERE »1«)»", 0},
	{"nested IN subqueries in the select list", "SELECT «b IN (SELECT »NULL« FROM one)» FROM one", 0},
	{"derived tables", "SELECT * FROM «(SELECT * FROM »t«) x»", 0},
	{"tables in parentheses", "SELECT * FROM «(»t«)»", 0},
	{"query in parentheses", "«(»SELECT 1«)»", 0},
	{"left-nested or", "SELECT a FROM t WHERE «(»a = 0« OR a = #)»", 1000},
	{"AND nested in OR", "SELECT a FROM t WHERE «(a = # OR b = # AND »1«)»", 0},
	{"comments", "SELECT «/*! »1« */»", 0},
	// Lists.
	{"OR on a key", "SELECT a FROM t WHERE «a = # OR »0", 20000},
	{"OR on a large table", "SELECT COUNT(*) FROM large WHERE «a = # OR »a = -1", 20000},
	{"OR on two keys", "SELECT COUNT(*) FROM large WHERE «a = # OR b = # OR »a = -1", 1000},
	{"OR of pairs", "SELECT a FROM t WHERE «(a = # AND s = 'x#') OR »a = 1", 20000},
	{"OR of LIKEs", "SELECT a FROM t WHERE «s LIKE 'x#%' OR »a = 1", 20000},
	{"OR of LIKEs on a wide column", "SELECT s FROM wide WHERE «s LIKE 'x#%' OR »s = 'y'", 20000},
	{"AND of LIKEs on a wide column", "SELECT s FROM wide WHERE «s LIKE 'x#%' AND »1", 20000},
	{"union of LIKEs on a wide column", "«SELECT s FROM wide WHERE " + strings.Repeat("s LIKE 'x%' OR ", 30) + "s = '#' UNION ALL »SELECT 'y'", 1000},
	{"and", "SELECT a FROM t WHERE «a <> 1# AND »1", 20000},
	{"AND of equalities", "SELECT a FROM t WHERE «a = # AND b = a AND »1", 0},
	{"AND of ranges", "SELECT a FROM t WHERE «a > -# AND »1", 20000},
	{"AND in a join", "SELECT t.a FROM t, one WHERE «t.a + # <> one.b AND t.b = one.a AND »1", 0},
	{"having", "SELECT a FROM t GROUP BY a HAVING «SUM(b) = # OR »1", 1000},
	{"OR in the select list", "SELECT «a = # OR »0 FROM t", 20000},
	{"delete by or", "DELETE FROM t WHERE «a = -1# OR »0", 20000},
	{"in", "SELECT a FROM t WHERE a IN («#,»0)", 100000},
	{"IN list of strings", "SELECT a FROM t WHERE s NOT IN («'x#',»'')", 100000},
	{"IN list of rows", "SELECT a FROM t WHERE (a, b) IN («(#,#),»(0,0))", 20000},
	{"IN list of columns", "SELECT a FROM t WHERE 1 IN («a,»b)", 0},
	{"case", "SELECT CASE a «WHEN # THEN # »END FROM t", 20000},
	{"update by case", "UPDATE t SET b = CASE «WHEN a = 1# THEN # »ELSE b END", 20000},
	{"values", "BEGIN; INSERT INTO t VALUES «(1#,#,'x'),»(0,0,''); ROLLBACK", 100000},
	{"values in a row", "INSERT INTO t VALUES («1,»1)", 0},
	{"named columns", "INSERT INTO t («a,»a) VALUES («1,»1)", 0},
	{"set columns", "UPDATE t SET «b = b,»b = b", 0},
	{"columns", "SELECT «1,»1", 1000},
	{"aliases", "SELECT «a AS c#,»1 FROM t ORDER BY «c#,»1", 1000},
	{"aliases in HAVING", "SELECT «a+# AS c#,»1 FROM t HAVING «c# AND »1", 0},
	{"stars", "SELECT «t.*,»1 FROM t", 0},
	{"distinct columns", "SELECT DISTINCT «a+#,»1 FROM t", 1000},
	{"derived columns", "SELECT * FROM (SELECT «a c#,»1 FROM t) x", 1000},
	{"aggregates", "SELECT «SUM(a+#),»1 FROM t", 1000},
	{"aggregates of dates", "SELECT «MAX(a), DATE(s),»1 FROM t", 1000},
	{"distinct arguments", "SELECT COUNT(DISTINCT «a+#,»a), GROUP_CONCAT(«a,»a) FROM t", 0},
	{"order", "SELECT a FROM t ORDER BY «a+#,»a", 1000},
	{"group", "SELECT «a+#,»a FROM t GROUP BY «a+#,»a", 0},
	{"rollup", "SELECT 1 FROM t GROUP BY «a+#,»a WITH ROLLUP", 0},
	{"arguments", "SELECT LENGTH(CONCAT(«'a',»s)), FIELD(a«,#»), COALESCE(«NULL,»1) FROM t", 20000},
	{"union", "«SELECT # UNION »SELECT 0", 20000},
	{"union all", "SELECT COUNT(*) FROM («SELECT #, 'a' UNION ALL »SELECT 0, 'b') x", 20000},
	{"many subqueries", "SELECT «(SELECT #)+0,»1", 0},
	{"tables", "SELECT 1 FROM «one t#,»one", 0},
	{"joins", "SELECT 1 FROM one« JOIN one t# ON t#.a = one.a»", 0},
	{"nested joins", "SELECT 1 FROM one« LEFT JOIN one t#»« ON 1»", 0},
	{"using", "SELECT 1 FROM t JOIN one USING («a,»a)", 0},
	{"hints", "SELECT a FROM t «USE INDEX (b) »", 0},
	{"statements", "«DO #;»DO 1", 20000},
	{"variables", "SET «@v# = #,»@v = 1", 20000},
	{"parameters", "PREPARE s FROM 'SELECT a FROM t WHERE a IN («?,»?)'", 20000},
	// Tokens.
	{"name", "SELECT «a»", 0},
	{"number", "SELECT «9», 0.«9», 1e-«9»", 0},
	{"hex", "SELECT LENGTH(0x«ff»), LENGTH(b'«1»')", 0},
	{"string", "SELECT LENGTH('«\\'»')", 100000},
	// Definitions.
	{"table columns", "CREATE TABLE x («c# INT,»c INT)", 0},
	{"table keys", "CREATE TABLE x (a INT«, KEY (a)»)", 0},
	{"key parts", "CREATE TABLE x (a INT, KEY (a«, a»))", 0},
	{"foreign keys", "CREATE TABLE x (a INT«, FOREIGN KEY (a) REFERENCES t (a)»)", 0},
	{"enum", "CREATE TABLE x (a ENUM(«'v#',»'v'))", 0},
	{"partitions", "CREATE TABLE x (a INT) PARTITION BY RANGE (a) («PARTITION p# VALUES LESS THAN (#),»PARTITION p0 VALUES LESS THAN (0))", 0},
	{"partition list", "CREATE TABLE x (a INT) PARTITION BY LIST (a) (PARTITION p VALUES IN («#,»-1))", 0},
	{"alterations", "CREATE TABLE x (a INT); ALTER TABLE x «ADD c# INT,»ADD c INT", 0},
	{"drops", "DROP TABLE IF EXISTS «x#,»x", 0},
	{"locks", "LOCK TABLES «t t# READ,»t READ", 0},
	{"view of a sum", "CREATE VIEW v AS SELECT a«+a» c FROM t; SELECT * FROM v", 1000},
	{"view with OR", "CREATE VIEW v AS SELECT a FROM t WHERE «a = # OR »0; SELECT * FROM v", 20000},
	// Stored programs.
	{"blocks", "CREATE PROCEDURE p() «BEGIN »DO 1«; END»; CALL p()", 0},
	{"recursive blocks", "CREATE PROCEDURE p() «BEGIN »CALL p()«; END»; SET max_sp_recursion_depth = 255; CALL p()", 0},
	{"ifs", "CREATE PROCEDURE p() «IF 1 THEN »DO 1«; END IF»; CALL p()", 0},
	{"elseif", "CREATE PROCEDURE p(n INT) IF 0 THEN DO 1; «ELSEIF n = # THEN DO 1; »END IF; CALL p(-1)", 1000},
	{"handlers", "CREATE PROCEDURE p() «BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION »DO 1«; SELECT x; END»; CALL p()", 0},
	{"declarations", "CREATE PROCEDURE p() BEGIN «DECLARE v# INT; »«SET v# = 1; »END; CALL p()", 1000},
	{"nested definitions", "«CREATE PROCEDURE p() »DO 1", 0},
	{"nested events", "«CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO »DO 1", 0},
	{"nested explain", "«EXPLAIN »SELECT 1", 0},
	{"EXPLAIN of OR", "EXPLAIN EXTENDED SELECT a FROM t WHERE «a = # OR »0", 1000},
	// Patterns.
	{"like", "SELECT REPEAT('a', {N}) LIKE CONCAT('%', REPEAT('a', {N} / 2), 'b')", 1000},
	{"LIKE with letters", "SELECT REPEAT('ä', {N}) LIKE CONCAT('%', REPEAT('ä', {N} / 2), 'b')", 1000},
	{"LIKE with wildcards", "SELECT REPEAT('a', {N}) LIKE CONCAT(REPEAT('%a', {N}), 'b')", 100000},
	{"show like", "SHOW VARIABLES LIKE '«%»x'", 0},
	{"locate", "SELECT LOCATE(CONCAT(REPEAT('a', {N} / 2), 'b'), REPEAT('a', {N}))", 1000},
	{"replace", "SELECT LENGTH(REPLACE(REPEAT('a', {N}), CONCAT(REPEAT('a', {N} / 2), 'b'), ''))", 100000},
	{"substring_index", "SELECT LENGTH(SUBSTRING_INDEX(REPEAT('a', {N}), CONCAT(REPEAT('a', {N} / 2), 'b'), -1))", 100000},
	{"find_in_set", "SELECT FIND_IN_SET(SPACE({N}), REPEAT(',', {N}))", 0},
	{"find_in_set with a tail", "SELECT FIND_IN_SET(CONCAT(SPACE({N}), 'x'), REPEAT(',', {N}))", 0},
	{"find_in_set with a comma", "SELECT FIND_IN_SET(CONCAT(',', SPACE({N})), REPEAT(',', {N}))", 0},
	{"find_in_set in utf16", "SELECT FIND_IN_SET(CONVERT(SPACE({N}) USING utf16), CONVERT(REPEAT(' ,', {N}) USING utf16))", 0},
	{"regexp parentheses", "SELECT 'a' REGEXP '«(»a«)»'", 0},
	{"regexp alternatives", "SELECT 'a' REGEXP '«w#|»a'", 20000},
	{"regexp brackets", "SELECT 'a' REGEXP '[«a»]«[[:alpha:]]»'", 0},
	{"regexp repetitions", "SELECT REPEAT('a', {N}) REGEXP '«(a{1,255}){1,3}»b'", 0},
	{"regexp optional", "SELECT REPEAT('a', {N}) REGEXP '«a?»«a»'", 1000},
	{"regexp on a long text", "SELECT REPEAT('a', {N}) REGEXP '(a|aa)*b'", 100000},
	{"match parentheses", "SELECT MATCH (s) AGAINST ('«(»word«)»' IN BOOLEAN MODE) FROM words", 1000},
	{"match nested words", "SELECT MATCH (s) AGAINST ('«(word »' IN BOOLEAN MODE) FROM words", 1000},
	{"match phrase", "SELECT MATCH (s) AGAINST ('\"«word »\"' IN BOOLEAN MODE) FROM words", 1000},
	{"match words", "SELECT MATCH (s) AGAINST ('«word# »') FROM words", 1000},
	{"xpath parentheses", "SELECT EXTRACTVALUE('<a/>', '«(»1«)»')", 0},
	{"xpath minus", "SELECT EXTRACTVALUE('<a/>', '«-»1')", 0},
	{"xpath sum", "SELECT EXTRACTVALUE('<a/>', '1«+1»')", 1000},
	{"xpath steps", "SELECT EXTRACTVALUE('«<a>»x«</a>»', '«/a»')", 1000},
	{"xpath predicates", "SELECT EXTRACTVALUE('<a><a/><a/></a>', '«//a[»1«]»')", 0},
	{"xpath union", "SELECT EXTRACTVALUE('«<a/>»', '«/a|»/a')", 0},
	{"xml depth", "SELECT EXTRACTVALUE('«<a>»x«</a>»', 'count(//a//a/ancestor::a)')", 0},
	{"xml width", "SELECT LENGTH(EXTRACTVALUE('<r>«<a k=\"1\">x</a>»</r>', '/r/a[@k=1]'))", 100000},
	{"xml pairs", "SELECT EXTRACTVALUE('«<a>1</a><b>2</b>»', '/a = /b')", 0},
	{"xml number", "SELECT EXTRACTVALUE('<a>«-»</a>', 'sum(/a)')", 0},
	{"wkt depth", "SELECT GEOMFROMTEXT('«GEOMETRYCOLLECTION(»POINT(1 1)«)»') IS NULL", 100000},
	{"wkt width", "SELECT NUMGEOMETRIES(GEOMFROMTEXT('MULTIPOINT(«1 1,»1 1)'))", 100000},
	{"wkb depth", "SELECT GEOMFROMWKB(REPEAT(0x010700000001000000, {N})) IS NULL", 100000},
	{"wkb width", "SELECT DIMENSION(GEOMFROMWKB(CONCAT(0x0107000000ffffffff, REPEAT(0x010700000000000000, {N}))))", 0},
	{"date formats", "SELECT LENGTH(DATE_FORMAT(NOW(), REPEAT('%W', {N}))), STR_TO_DATE(REPEAT('1 ', {N}), REPEAT('%d ', {N}))", 0},
	// Results that grow.
	{"cast", "SELECT LENGTH(CAST('a' AS BINARY({N}000)))", 100000},
	{"padding", "SELECT LENGTH(LPAD('a', {N}000, 'b')), LENGTH(SPACE({N}000)), LENGTH(REPEAT('a', {N}000))", 100000},
	{"nested HEX", "SELECT LENGTH(«HEX(»'a'«)»)", 0},
	{"nested QUOTE", "SELECT LENGTH(«QUOTE(»'a'«)»)", 0},
	{"convert", "SELECT LENGTH(«CONVERT(CONVERT(BINARY »'a'« USING latin1) USING utf32)»)", 0},
	{"collections", "SET @g = POINT(1, 1); DO «@g := GEOMETRYCOLLECTION(@g, @g, @g, @g),»1", 0},
	{"large columns", "SELECT «REPEAT('a', 16000000),»1", 0},
	{"large arguments", "SELECT LENGTH(CONCAT(«REPEAT('a', 16000000),»1))", 0},
	{"large variable in columns", "SET @a = REPEAT('a', 16000000); SELECT «@a,»1", 0},
	{"large variables", "SET @a = REPEAT('a', 16000000); SET «@v# = @a,»@b = 1", 0},
	{"group_concat", "SET group_concat_max_len = 4000000000; SELECT LENGTH(GROUP_CONCAT(REPEAT('a', {N}))) FROM large WHERE a <= 1500000000 / {N}", 1000},
}

// The variable `costly` lists the shapes that take half a second or more at the gate's sizes. The gate skips them.
var costly = []string{"nested QUOTE", "convert", "collections", "xml depth", "xml pairs", "regexp optional", "LIKE with letters",
	"large arguments", "large variables", "large columns", "declarations", "nested HEX", "xpath predicates", "xpath union", "drops",
	"OR of LIKEs on a wide column", "AND of LIKEs on a wide column", "union of LIKEs on a wide column"}

// sizesMax limits the shapes whose work is large by their nature. Each QUOTE doubles its argument until the result is
// too large and becomes NULL, so every 26 levels compute 256 MB again.
var sizesMax = map[string]int{"nested QUOTE": 1000}

const (
	sqlSchema = `CREATE DATABASE d; USE d; SET GLOBAL innodb_flush_log_at_trx_commit = 2;
		CREATE TABLE t (a INT PRIMARY KEY, b INT, s VARCHAR(20), KEY (b), KEY (s)); INSERT INTO t VALUES (1, 1, 'x'), (2, NULL, 'y'), (3, 3, NULL);
		CREATE TABLE one (a INT PRIMARY KEY, b INT); INSERT INTO one VALUES (1, NULL);
		CREATE TABLE wide (s TEXT, KEY (s(100))); INSERT INTO wide VALUES ('x1'), ('y'), ('z');
		CREATE TABLE words (s TEXT, FULLTEXT (s)) ENGINE=MyISAM; INSERT INTO words VALUES ('word one'), ('other'), ('third');
		CREATE TABLE large (a INT PRIMARY KEY, b INT, KEY (b)); INSERT INTO large VALUES `
	sqlCleanup = "DROP TABLE IF EXISTS d.x; DROP VIEW IF EXISTS d.v; DROP PROCEDURE IF EXISTS d.p; DROP EVENT IF EXISTS d.e"
)

func startSQL(t *testing.T) *mysqld.Server {
	s := mysqld.StartPanda(t, t.TempDir(), fmt.Sprint("--max-allowed-packet=", packetBytes))
	s.Must("%s", sqlSchema+numbered(2000, "(#, #)", ","))
	return s
}

// runAlone runs statements on a connection of their own, and returns the error code.
func runAlone(t *testing.T, s *mysqld.Server, statements string) (code int, err error) {
	c, err := s.As("root")
	if err != nil {
		t.Fatalf("%v\n%.2000s", err, s.Log())
	}
	defer awaitDisconnect(s)
	defer c.Close()
	c.Within(hangAfter)
	if err = c.Each("USE d", nil); err == nil {
		err = c.Each(statements, nil)
	}
	return codeOf(err), err
}

// awaitDisconnect waits until the server has closed all connections except its first.
func awaitDisconnect(s *mysqld.Server) {
	for deadline := time.Now().Add(hangAfter); time.Now().Before(deadline); <-time.After(time.Millisecond) {
		if rows, err := s.Rows("SHOW PROCESSLIST"); err != nil || len(rows) == 1 {
			return
		}
	}
}

func TestSQLInputs(t *testing.T) {
	const capMB = 1024
	capMemory(t, capMB)
	// The size 60 is below the limit on subqueries. 4900 is below the limit on nesting, and 5100 is above it. The last
	// size fills a packet.
	sizes := []int{60, 5100}
	if testenv.Long() {
		sizes = []int{24, 60, 1000, 2400, 4900, 20000, 100000, 500000, 16000000}
	}
	whole, s := t, startSQL(t)
	for _, shape := range shapes {
		for _, n := range sizes {
			if most, limited := sizesMax[shape.name]; limited && n > most || !testenv.Long() && slices.Contains(costly, shape.name) {
				continue
			}
			passed := t.Run(fmt.Sprint(shape.name, "/", n), func(t *testing.T) {
				statements := shape.expand(n)
				measure(t, s.Pid(), capMB, func() {
					code, err := runAlone(t, s, statements)
					if code < 0 || code != 0 && n <= shape.works || strings.Contains(s.Log(), "panic") {
						t.Errorf("%.300v\n%.30000s", err, s.Log())
					}
					t.Logf("%.100v", err)
				})
				measure(t, s.Pid(), capMB, func() {
					if err := s.Each(sqlCleanup, nil); err != nil {
						t.Error(err)
					}
				})
			})
			if !passed {
				s.Kill()
				s = startSQL(whole)
				break
			}
		}
	}
}

// TestNestedViews tests a stack of views, each of which doubles the expression of the view below it.
func TestNestedViews(t *testing.T) {
	const capMB = 1024
	capMemory(t, capMB)
	s := startSQL(t)
	s.Must("CREATE VIEW v0 AS SELECT a FROM t")
	measure(t, s.Pid(), capMB, func() {
		for i := 1; i <= 40; i++ {
			code, err := runAlone(t, s, fmt.Sprintf("CREATE VIEW v%d AS SELECT a|a|a|a AS a FROM v%d; SELECT * FROM v%[1]d WHERE a > 0", i, i-1))
			if code < 0 || code > 0 && i < 6 {
				t.Fatalf("view %d: %v", i, err)
			}
			if code > 0 {
				return
			}
		}
		t.Error("4^40 operators were accepted")
	})
}
