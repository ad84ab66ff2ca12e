package mysqlsql

import (
	"slices"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestViewsOfLatinClients checks that panda reads the views that MySQL created for clients that do not use UTF-8.
func TestViewsOfLatinClients(t *testing.T) {
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir)
	s.Must("set names latin1; create database v character set latin1; create table v.t (`\xfc` int, s varchar(20)); insert into v.t values (7, '\xe9t\xe9')")
	s.Must("create sql security invoker view v.a as select 'd\xe9j\xe0' as `\xe9t\xe9`, 'it''s \\\\ \xe9' as q, `\xfc`, s from v.t where s = '\xe9t\xe9'")
	s.Must("create sql security invoker view v.b as select _utf8 0xC3A9 as u, _latin1'\xe9' as l, concat(s, '\xe8') as c from v.t")
	read := func(s *mysqld.Server) (all []string) {
		s.Must("set names utf8")
		for _, name := range []string{"v.a", "v.b"} {
			all = append(all, ending(s.Conn, "select * from "+name), ending(s.Conn, "show columns from "+name))
		}
		return all
	}
	want := read(s)
	s.Stop()
	if have := read(mysqld.StartPanda(t, dir)); !slices.Equal(have, want) {
		t.Errorf("have %q\nwant %q", have, want)
	}
}
