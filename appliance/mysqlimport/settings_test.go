package mysqlimport

import (
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestImportIgnoresGlobalSettings(t *testing.T) {
	testenv.Slow(t)
	for _, setting := range []string{"completion_type = 'RELEASE'", "sql_require_primary_key = ON"} {
		t.Run(setting, func(t *testing.T) {
			p := pairWith(t, mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=2"))
			p.retarget()
			p.config.Once = true
			p.source.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS n; CREATE TABLE shop.m ENGINE=MyISAM SELECT 2 AS n")
			p.target.Must("SET GLOBAL %s, GLOBAL autocommit = 0, GLOBAL sql_safe_updates = 1, GLOBAL sql_mode = 'ANSI,TRADITIONAL,NO_BACKSLASH_ESCAPES'", setting)
			if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
				t.Fatal(err)
			}
			p.wantDifferences()
			p.wantOnTarget(userDatabases, "[[shop]]")
		})
	}
}
