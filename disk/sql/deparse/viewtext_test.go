package deparse

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var rewrite = flag.Bool("rewrite", false, "regenerate testdata/views.txt from a real server")

const tables = "CREATE DATABASE d CHARACTER SET utf8; USE d; SET NAMES utf8; " +
	"CREATE TABLE t (a INT, b VARCHAR(20), c DATETIME, d INT, ` x``y` INT, KEY k(a), FULLTEXT(b)) ENGINE=MyISAM; " +
	"CREATE TABLE u (a INT, e INT, KEY(a)); CREATE TABLE w (a INT, e INT, g INT)"

// ask creates a view for a query, and returns the view's definition as the server shows it.
func ask(s *mysqld.Server, query string) (string, error) {
	if err := s.Each("CREATE OR REPLACE VIEW v AS "+query, nil); err != nil {
		return "", err
	}
	rows, err := s.Rows("SHOW CREATE VIEW v")
	if err != nil {
		return "", err
	}
	_, text, _ := strings.Cut(string(rows[0][1]), " VIEW `v` AS ")
	return text, nil
}

func write(t *testing.T, query string) string {
	s, _, err := parser.Parse([]byte(query), &parser.Options{})
	if err != nil {
		t.Errorf("%s: %v", query, err)
		return ""
	}
	return string(AppendQuery(nil, s.(*ast.SelectStatement).Query, &Options{Charset: "utf8"}))
}

func TestViews(t *testing.T) {
	file, err := os.ReadFile("testdata/views.txt")
	if err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		file = record(t, string(file))
	}
	for _, pair := range strings.Split(strings.TrimSpace(string(file)), "\n\n") {
		query, want, _ := strings.Cut(pair, "\n")
		if got := write(t, query); got != want {
			t.Errorf("%s\n got %s\nwant %s", query, got, want)
		}
	}
}

func record(t *testing.T, old string) (file []byte) {
	s := mysqld.Start(t, mysqld.NewDir(t))
	s.Must(tables)
	for _, pair := range strings.Split(strings.TrimSpace(old), "\n\n") {
		for _, query := range strings.Split(pair, "\n") {
			if strings.HasPrefix(strings.TrimLeft(query, "("), "select ") {
				continue
			}
			text, err := ask(s, query)
			if err != nil {
				t.Errorf("%s: %v", query, err)
				continue
			}
			file = append(file, query+"\n"+text+"\n\n"...)
		}
	}
	if err := os.WriteFile("testdata/views.txt", file, 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}
