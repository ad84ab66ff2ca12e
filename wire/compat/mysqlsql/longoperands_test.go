package mysqlsql

import (
	"fmt"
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
	s := mysqld.StartPanda(t, t.TempDir())
	s.Must(`CREATE DATABASE w; USE w; CREATE TABLE t (id INT, d DECIMAL(10,2), v VARCHAR(20), y LONGTEXT);
		INSERT t VALUES (1, -1.5, '12345', '12345'), (2, 2.25, '-7', '-7')`)
	for _, number := range []string{"CAST(%s AS SIGNED)", "%s DIV 1"} {
		for _, merged := range []string{"IF(id = 1, %s, d)", "IFNULL(%s, d)", "-IF(id = 1, %s, d)", "FLOOR(IF(id = 1, %s, d))"} {
			for _, form := range []string{"SELECT %s a FROM t", "SELECT MAX(%s) a FROM t GROUP BY id", "SELECT %s a FROM t UNION ALL SELECT 0.5"} {
				query := fmt.Sprintf(form, fmt.Sprintf(merged, number))
				stored := func(column string) string {
					s.Within(time.Minute)
					s.Must("CREATE TABLE made ENGINE=MyISAM "+query, column)
					rows := fmt.Sprintf("%s", s.Query("SELECT ROUND(a, 3) + 0.000 FROM made ORDER BY 1"))
					s.Must("DROP TABLE made; %s; DROP TABLE made", s.Query("SHOW CREATE TABLE made")[0][1]) // as a dump would restore it
					return rows
				}
				if have, want := stored("y"), stored("v"); have != want {
					t.Errorf("%s: have %s, want %s", query, have, want)
				}
			}
		}
	}
}
