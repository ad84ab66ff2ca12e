package mysqlimport

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestUnusedMembersAreChecked(t *testing.T) {
	testenv.Slow(t)
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE shop CHARSET utf8mb4; USE shop; CREATE TABLE a (e ENUM('x', 0xF09F90BC)); CREATE TABLE b (s SET('x?', 0xF09F90BC)); " +
		"CREATE TABLE c (e ENUM(0x8740)) CHARSET sjis; INSERT INTO c VALUES (1); " +
		"CREATE TABLE unused (e ENUM('a,b', '?')); CREATE TABLE used (s SET('?', 'x?', 'y')); INSERT INTO used VALUES (1), (3)")
	p.config.Source.User = "mover"
	for _, c := range []struct{ grant, refused, reason string }{
		{strings.Join(readPrivileges, ", "), "a b c unused ", "grant CREATE TEMPORARY TABLES"},
		{"CREATE TEMPORARY TABLES, INSERT", "a b c unused ", "SUPER"},
		{"SUPER", "a b c ", "make the column a VARCHAR"},
	} {
		p.source.Must("GRANT %s ON *.* TO mover@localhost", c.grant)
		logged := p.source.Query("SHOW MASTER STATUS")
		_, err := Run(t.Context(), p.config, new(Progress))
		if !reflect.DeepEqual(logged, p.source.Query("SHOW MASTER STATUS")) {
			t.Errorf("with %s, the import wrote to the source's binary log", c.grant)
		}
		refused := ""
		if e, ok := errors.AsType[*RefusedError](err); ok {
			for _, r := range e.Refusals {
				refused += strings.TrimPrefix(r.Object, "table shop.") + " "
			}
		}
		if refused != c.refused || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("with %s: %v", c.grant, err)
		}
	}

	t.Log("cp932 has two encodings of this character, and the printed definition gives the other one")
	p.source.Must("DROP TABLE a, b, c; CREATE TABLE twin (e ENUM(0xED40)) CHARSET cp932; INSERT INTO twin VALUES (1)")
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "shop.twin: the copy on the target differs") {
		t.Errorf("got %v", err)
	}
}
