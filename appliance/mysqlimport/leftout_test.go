package mysqlimport

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func (p *pair) wantNote(want string) {
	p.t.Helper()
	var notes string
	p.config.Once, p.config.Note = true, func(text string) { notes += text + "\n" }
	if _, err := Run(p.t.Context(), p.config, new(Progress)); err != nil || !strings.Contains(notes, want) {
		p.t.Errorf("got %v; the notes lack %q:\n%s", err, want, notes)
	}
}

func TestDefinersThatAreLeftOut(t *testing.T) {
	testenv.LongOnly(t)
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE shop; GRANT ALL ON *.* TO admin, ansi, invoked; GRANT ALL ON shop.* TO app; " +
		"CREATE DEFINER = admin VIEW shop.a AS SELECT 1; CREATE DEFINER = app VIEW shop.b AS SELECT 1; CREATE VIEW shop.c AS SELECT 1; " +
		"CREATE DEFINER = invoked SQL SECURITY INVOKER VIEW shop.d AS SELECT 1; SET sql_mode = ANSI; CREATE DEFINER = ansi PROCEDURE shop.p() DO 1")
	p.config.Source.Database = "shop"
	p.wantNote("on the target: admin@% (view shop.a), ansi@% (procedure shop.p)\n")
}

func TestObjectsInSystemDatabases(t *testing.T) {
	testenv.LongOnly(t)
	for _, start := range []func(testing.TB, string, ...string) *mysqld.Server{mysqld.StartMySQL57, mysqld.StartMySQL84} {
		p := pairWith(t, start(t, t.TempDir(), masterOptions(t)...))
		p.retarget()
		p.source.Must("CREATE TABLE mysql.heartbeat (n INT); CREATE PROCEDURE mysql.rotate() DO 1; CREATE TABLE sys.menu (n INT)")
		p.wantNote("are not copied: procedure mysql.rotate, table mysql.heartbeat, table sys.menu\n")
	}
}
