package mysqlsql

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A number that is computed from a long string inherits the string's length. A column that is derived from it must still
// be valid and hold the values, in a temporary table and in CREATE TABLE ... SELECT.
func TestNumbersFromLongStrings(t *testing.T) {
	t.Run("5.5", func(t *testing.T) {
		compareLongOperands(t, mysqld.Start(t, mysqld.NewDir(t)), mysqld.StartPanda(t, t.TempDir()))
	})
	t.Run("8.4", func(t *testing.T) {
		testenv.LongOnly(t)
		compareLongOperands(t, mysqld.StartMySQL84(t, t.TempDir()), mysqld.StartPanda(t, t.TempDir(), "--panda-mysql-version=8.4"))
	})
}

func compareLongOperands(t *testing.T, original, panda *mysqld.Server) {
	for _, s := range []*mysqld.Server{original, panda} {
		s.Must(`CREATE DATABASE w; USE w; CREATE TABLE t (id INT, d DECIMAL(10,2), u DECIMAL(5,0) UNSIGNED, v VARCHAR(70), w VARCHAR(300), x TEXT, y LONGTEXT);
			INSERT t VALUES (1, -1.5, 5, '12', '12', '12', '12'), (2, 2.25, 7, '-7', '-7', '-7', '-7')`)
	}
	rows := func(s *mysqld.Server, query string) []string {
		s.Within(time.Minute)
		all, err := s.Rows(query)
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		var list []string
		for _, row := range all {
			list = append(list, fmt.Sprintf("%s", row))
		}
		slices.Sort(list)
		return list
	}
	for _, digits := range []int{64, 65, 66, 70} {
		query := "SELECT u FROM t UNION SELECT " + strings.Repeat("1", digits)
		if have, want := rows(panda, query), rows(original, query); !slices.Equal(have, want) {
			t.Errorf("%s: have %s, want %s", query, have, want)
		}
	}
	for _, column := range []string{"v", "w", "x", "y"} {
		for _, operand := range []string{"CAST(%s AS SIGNED)", "CAST(%s AS UNSIGNED)", "IF(id = 1, CAST(%s AS SIGNED), u)", "CAST(%s AS SIGNED) * d", "ABS(CAST(%s AS SIGNED))"} {
			for _, form := range []string{
				"SELECT d a FROM t UNION SELECT %s FROM t",
				"SELECT %s a FROM t UNION ALL SELECT d FROM t",
				"SELECT id a FROM t UNION SELECT 1.5 UNION SELECT %s FROM t",
				"SELECT DISTINCT COALESCE(%s, d) a FROM t",
				"SELECT SUM(%s) a FROM t GROUP BY id",
			} {
				query := fmt.Sprintf(form, fmt.Sprintf(operand, column))
				want := rows(original, query)
				panda.Must("CREATE TABLE made ENGINE=MyISAM %s", query)
				definition := panda.Query("SHOW CREATE TABLE made")[0][1]
				for _, q := range []string{query, "SELECT * FROM (" + query + ") q", "SELECT * FROM made"} {
					if have := rows(panda, q); !slices.Equal(have, want) {
						t.Errorf("%s\n%s: have %s, want %s", query, q, have, want)
					}
				}
				if err := panda.Each(fmt.Sprintf("DROP TABLE made; %s; DROP TABLE made", definition), nil); err != nil {
					t.Errorf("%s: a dump could not restore the table: %v", query, err)
				}
			}
		}
	}
}

// The type of a string column must not change the numbers that are computed from its values. Panda is compared with
// itself here, because MySQL 5.5.9 loses digits in some of these statements, and crashes in others.
func TestLongTextComputesLikeVarchar(t *testing.T) {
	operands := []string{"w", "x", "m", "y", "u", "CONCAT(x, '')", "CONCAT(x, '', '0')", "CONCAT(x, LEFT(z, id - id), '.')", "TRIM(y)"}
	longColumn := regexp.MustCompile(`\b[wxmyuz]\b`)
	numbers := []string{"%s", "CAST(%s AS SIGNED)", "CAST(%s AS UNSIGNED)", "%s DIV 1", "ROUND(%s, 2)", "FLOOR(%s)", "TRUNCATE(%s, 1)"}
	steps := []string{
		"%s", "-%s", "ABS(%s)", "FLOOR(%s)", "ROUND(%s, 1)", "(%s + @)", "(%s * @)", "(%s / @)", "(%s MOD @)", "(%s DIV @)",
		"IF(id = 1, %s, @)", "IFNULL(%s, @)", "COALESCE(%s, @)", "NULLIF(%s, @)", "GREATEST(%s, @)", "CASE id WHEN 1 THEN %s ELSE @ END",
	}
	forms := []string{
		"SELECT %s a FROM t", "SELECT MAX(%s) a FROM t GROUP BY id", "SELECT SUM(%s) a FROM t GROUP BY id",
		"SELECT %s a FROM t UNION ALL SELECT @ FROM t", "SELECT @ a FROM t UNION ALL SELECT %s FROM t", "SELECT * FROM (SELECT %s a FROM t) q",
	}
	for _, version := range []string{"5.5", "8.4"} {
		t.Run(version, func(t *testing.T) {
			s := mysqld.StartPanda(t, t.TempDir(), "--panda-mysql-version="+version)
			s.Must(`CREATE DATABASE w; USE w; SET sql_mode = '';
				CREATE TABLE t (id INT, d DECIMAL(10,2), f DOUBLE(10,3), g FLOAT(6,2), v VARCHAR(20), w VARCHAR(300), x TEXT, m MEDIUMTEXT,
					y LONGTEXT, u LONGTEXT CHARSET utf8, z TINYTEXT);
				INSERT t (id, d, f, g, v) VALUES (1, -1.5, 4.1, 0.7, '12345'), (2, 2.25, 2.3, -19.99, '7');
				UPDATE t SET w = v, x = v, m = v, y = v, u = v, z = v`)
			shown := "a"
			stored := func(query string) string {
				s.Within(time.Minute)
				if err := s.Each("CREATE TABLE made ENGINE=MyISAM "+query, nil); err != nil {
					if !strings.Contains(err.Error(), "UNSIGNED value is out of range") {
						t.Errorf("%s: %v", query, err)
					}
					return "negative"
				}
				rows := fmt.Sprintf("%s", s.Query("SELECT "+shown+" FROM made ORDER BY a + 0"))
				definition := s.Query("SHOW CREATE TABLE made")[0][1]
				if err := s.Each(fmt.Sprintf("DROP TABLE made; %s; DROP TABLE made", definition), nil); err != nil {
					t.Errorf("%s: a dump could not restore the table: %v", query, err)
				}
				return rows
			}
			compare := func(query, operand string) {
				short := longColumn.ReplaceAllString(operand, "v")
				if have, want := stored(fmt.Sprintf(query, operand)), stored(fmt.Sprintf(query, short)); have != want {
					t.Errorf("%s: have %s, want %s", fmt.Sprintf(query, operand), have, want)
				}
			}
			for _, operand := range []string{"w", "x", "y"} {
				for _, other := range []string{"d", "g", "f * 3"} {
					compare("SELECT CASE id WHEN 1 THEN CAST(%s AS SIGNED) ELSE "+other+" END a FROM t", operand)
					compare("SELECT MAX(IF(id = 1, %s DIV 1, "+other+")) a FROM t GROUP BY id", operand)
				}
			}
			// In some nested expressions, MySQL's rules give a long operand another scale. So only the values are compared
			// from here on, and the floating-point numbers are exact in binary.
			shown = "CAST(a AS DECIMAL(30,3))"
			s.Must("UPDATE t SET f = IF(id = 1, 2.5, 4.25), g = IF(id = 1, 0.5, -8)")
			random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
			pick := func(list []string) string {
				return strings.ReplaceAll(list[random.IntN(len(list))], "@", []string{"id", "d", "f", "g"}[random.IntN(4)])
			}
			for range testenv.Scale(200, 5000) {
				number := pick(numbers)
				for range 1 + random.IntN(3) {
					number = fmt.Sprintf(pick(steps), number)
				}
				compare(fmt.Sprintf(pick(forms), number), pick(operands))
			}
		})
	}
}

// A column that merges the widest declared columns is wider than 255, and must hold their values.
func TestWidestDoublesAreNotClipped(t *testing.T) {
	s := mysqld.StartPanda(t, t.TempDir())
	s.Must("CREATE DATABASE w; USE w; CREATE TABLE t (id INT, a DOUBLE(255,0), b DOUBLE(255,30)); INSERT t VALUES (1, 1e240, 1.5)")
	for _, query := range []string{"SELECT CASE id WHEN 1 THEN a ELSE b END c FROM t", "SELECT a c FROM t UNION SELECT b FROM t"} {
		s.Must("DROP TABLE IF EXISTS made; CREATE TABLE made %s", query)
		if kept := s.Query("SELECT MAX(c) > 1e239 FROM made")[0][0]; string(kept) != "1" {
			t.Errorf("%s: the value was clipped", query)
		}
	}
}
