package mysqlimport

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestImportFromPanda(t *testing.T) {
	p := pairWith(t, mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=2"))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.years (y YEAR(2) DEFAULT 1950, s SET('a?', 'b''?', 'c') CHARSET utf8mb4); " +
		"INSERT INTO shop.years (y) VALUES (1901), (2000), (2155), ('0000'), (NULL)")
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	p.wantDifferences()
	p.target.Must("UPDATE shop.years SET y = 2001 LIMIT 1")
	p.wantDifferences("table shop.years: 5 rows on both sides, with different values")
	p.target.Must("INSERT INTO shop.years VALUES (); ALTER TABLE shop.years ADD wide YEAR(4); UPDATE shop.years SET wide = y")
	p.wantOnTarget("SELECT GROUP_CONCAT(wide + 0 ORDER BY wide) FROM shop.years", "[[0,1950,2000,2001,2155]]")
}
