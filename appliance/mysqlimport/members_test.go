package mysqlimport

import (
	"errors"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

func TestUnusedMembersAreChecked(t *testing.T) {
	p := pairWith(t, mysqld.Start(t, mysqld.NewDir(t), masterOptions(t)...))
	p.source.Must("CREATE DATABASE shop CHARSET utf8mb4; USE shop; CREATE TABLE a (e ENUM('x', 0xF09F90BC)); CREATE TABLE b (s SET('x?', 0xF09F90BC)); " +
		"CREATE TABLE unused (e ENUM('a,b', '?')); CREATE TABLE used (s SET('?', 'x?', 'y')); INSERT INTO used VALUES (1), (3)")
	p.config.Source.User = "mover"
	for _, c := range []struct{ grant, refused, reason string }{
		{strings.Join(readPrivileges, ", "), "a b unused ", "grant CREATE TEMPORARY TABLES"},
		{"CREATE TEMPORARY TABLES, INSERT", "a b ", "make the column a VARCHAR"},
	} {
		p.source.Must("GRANT %s ON *.* TO mover@localhost", c.grant)
		_, err := Run(t.Context(), p.config, new(Progress))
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
}
