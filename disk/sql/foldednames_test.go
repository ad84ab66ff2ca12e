package sql_test

import (
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
)

// TestCatalogCollationsWithFoldedNames has the answers of MySQL 8.4 with lower_case_table_names=1.
func TestCatalogCollationsWithFoldedNames(t *testing.T) {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true, Personality: personality.MySQL84})
	must(err)
	defer dir.Close()
	server, err := sql.Open(dir)
	must(err)
	defer server.Close()
	server.Configure(sql.Options{FoldNames: true})
	s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: 255}, func() {})
	must(err)
	defer s.Close()
	for name, want := range map[string]string{
		"key_column_usage.table_name":               "utf8mb3_tolower_ci/0",
		"key_column_usage.referenced_table_name":    "utf8mb3_tolower_ci/2",
		"referential_constraints.constraint_schema": "utf8mb3_tolower_ci/2",
		"check_constraints.constraint_name":         "utf8mb3_tolower_ci/2",
		"events.time_zone":                          "utf8mb3_bin/2",
		"routines.external_language":                "utf8mb3_bin/2",
	} {
		table, column, _ := strings.Cut(name, ".")
		p, err := s.Prepare([]byte("SELECT CONCAT(COLLATION(" + column + "), '/', COERCIBILITY(" + column + ")) FROM (SELECT 1) x LEFT JOIN information_schema." + table + " ON FALSE"))
		must(err)
		out := &answer{}
		if must(p.Execute(nil, out)); strings.Join(out.rows, " ") != want {
			t.Errorf("%s: have %q, want %s", name, out.rows, want)
		}
	}
}

// Unicode 16 has made U+A7CB a capital letter. Release 1.0.0-rc1 has stored such names unchanged.
func TestFoldedNamesKeepLaterCapitals(t *testing.T) {
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	dir, err := datadir.Open(t.TempDir(), datadir.Options{Write: true})
	must(err)
	defer dir.Close()
	server, err := sql.Open(dir)
	must(err)
	defer server.Close()
	run := func(statements ...string) (rows []string) {
		s, err := server.Connect(&sql.Client{ID: 1, User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost", Collation: 33}, func() {})
		must(err)
		defer s.Close()
		out := &answer{}
		for _, text := range statements {
			p, err := s.Prepare([]byte(text))
			must(err)
			must(p.Execute(nil, out))
		}
		return out.rows
	}
	run("CREATE DATABASE d\ua7cb", "CREATE TABLE d\ua7cb.t\ua7cb SELECT 7 AS a")
	server.Configure(sql.Options{FoldNames: true})
	if rows := run("SELECT a FROM D\ua7cb.T\ua7cb"); len(rows) != 1 || rows[0] != "7" {
		t.Errorf("have %q, want 7", rows)
	}
}
