package sql_test

import (
	"strings"
	"testing"
)

// TestConditionsOverOuterJoins checks that WHERE keeps an unmatched row if and only if the same condition evaluates to
// true in the select list.
func TestConditionsOverOuterJoins(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE a (one INT) ENGINE=InnoDB", "")
	g.run("CREATE TABLE b (x INT) ENGINE=InnoDB", "")
	g.run("INSERT INTO a VALUES (1)", "")
	g.run("INSERT INTO b VALUES (2), (3)", "")
	const from = " FROM a LEFT JOIN b ON x = one"
	for value := range strings.SplitSeq(`x; -x; x + 1; x | 1; x <=> 1; x XOR 1; x AND 0; x OR one; x LIKE '%'; x REGEXP 'a*'; x IS TRUE; x IS NOT FALSE;
		x IN (1, 2); one IN (x, 1); one NOT IN (x, 1); one BETWEEN x AND 0; one NOT BETWEEN x AND 0; (one, x) = (2, 1); (one, x) < (2, 1);
		(one, x) NOT IN ((2, 1), (3, 1)); x NOT IN (SELECT 1 FROM a WHERE 0); FIELD(x, 1); ELT(one, 1, x); QUOTE(x); CHAR(49, x); INTERVAL(x, 1);
		MAKE_SET(1, 1, x); CONCAT_WS('', 1, x); NULLIF(1, x); IF(x, x, 1); IF(one, x, x); COALESCE(x, x); IFNULL(x, 1); CONCAT(1, x); ABS(x);
		DATEDIFF(NOW(), x); FIND_IN_SET('', x); INSTR(x, ''); LOCATE('a', 'a', x); TIMESTAMPDIFF(DAY, x, NOW()); CAST(x AS CHAR); CAST(x AS JSON);
		CHAR_LENGTH(x); CONVERT(x USING utf8) COLLATE utf8_bin; DATE(x); x + INTERVAL 1 DAY; DATE_FORMAT(x, '1'); FROM_UNIXTIME(x); LEFT(x, 0);
		LENGTH(x); LOWER(x); MONTH(x); RIGHT(x, 0); ROUND(x); SUBSTRING(x, 0, 0); TO_DAYS(x); UPPER(x); YEAR(x);
		CEIL(x); CEILING(x); FLOOR(x); TRUNCATE(x, 0); DAY(x); DAYOFMONTH(x); DAYOFWEEK(x); WEEKDAY(x); WEEK(x); YEARWEEK(x); QUARTER(x);
		HOUR(x); TIME(x); UNIX_TIMESTAMP(x); LCASE(x); UCASE(x); TRIM(x); LTRIM(x); RTRIM(x); REPLACE(x, '', ''); SUBSTR(x, 0); MID(x, 0, 0);
		SUBSTRING_INDEX(x, '', 0); MD5(x); SHA1(x); HEX(x); LOCATE(x, ''); TRIM('a' FROM x); (one, x) IN ((1, 1), (2, 1))`, ";") {
		for _, test := range []string{"(?)", "NOT (?)", "(?) IS NOT NULL", "(?) IS NOT TRUE", "(?) IS FALSE"} {
			condition := strings.Replace(test, "?", value, 1)
			got, want := answered(g.Session, "SELECT COUNT(*) n"+from+" WHERE "+condition), answered(g.Session, "SELECT ("+condition+") IS TRUE n"+from)
			if got != want || want != answered(g.Session, "SELECT 0 n") && want != answered(g.Session, "SELECT 1 n") {
				t.Errorf("WHERE %s: %s rows, want %s", condition, got, want)
			}
		}
	}
}
