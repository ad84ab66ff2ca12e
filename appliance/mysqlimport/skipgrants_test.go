package mysqlimport

import (
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestImportKeepsSkipGrantTables(t *testing.T) {
	p := pairWith(t, mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=2"))
	p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS n; CREATE USER app IDENTIFIED BY 'secret'")
	p.target.Must("SET PASSWORD = PASSWORD('forgotten')")
	p.target.Stop()
	p.target = mysqld.StartPanda(t, p.target.Dir, "--skip-grant-tables", "--innodb-flush-log-at-trx-commit=2")
	p.config.Target.Address = p.target.Socket()
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	p.wantDifferences() // it connects again, without a password
	p.wantOnTarget("SELECT host FROM mysql.user WHERE user = 'app'", "[[%]]")
}
