package programs

import (
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const latin1 = 8

// show returns the output of SHOW CREATE for a program.
func show(t *testing.T, create string) string {
	s, _, err := parser.Parse([]byte(create), &parser.Options{})
	if err != nil {
		t.Errorf("%s: %v", create, err)
		return ""
	}
	c := Attributes{Definer: "@", Client: utf8ID, Connection: utf8ID, SchemaCollation: latin1}
	switch s := s.(type) {
	case *ast.CreateTrigger:
		return TriggerText(s, "@", 0, utf8ID)
	case *ast.CreateEvent:
		e, err := DefineEvent(newHost(), s, "d", c)
		if err != nil {
			t.Errorf("%s: %v", create, err)
			return ""
		}
		return e.ShowCreate()
	}
	t.Errorf("%s is not supported by this test", create)
	return ""
}

// TestDefinitions compares each statement's SHOW CREATE output with that recorded from MySQL 5.5.9.
func TestDefinitions(t *testing.T) {
	const name = "testdata/definitions.txt"
	file, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		s := mysqld.Start(t, mysqld.NewDir(t))
		s.Must("CREATE DATABASE d CHARACTER SET latin1; USE d; SET NAMES utf8; CREATE TABLE t (a INT)")
		var made strings.Builder
		for _, pair := range strings.Split(strings.TrimSpace(string(file)), "\n\n") {
			create, _, _ := strings.Cut(pair, "\n")
			s.Must("%s", create)
			words := strings.Fields(create)
			for strings.HasPrefix(strings.ToUpper(words[1]), "DEFINER") {
				words = words[1:]
			}
			name, _, _ := strings.Cut(words[2], "(")
			row := s.Query("SHOW CREATE " + words[1] + " " + name)[0]
			text := row[2]
			if strings.EqualFold(words[1], "event") {
				text = row[3]
			}
			s.Must("DROP %s %s", words[1], name)
			made.WriteString(create + "\n" + string(text) + "\n\n")
		}
		file = []byte(made.String())
		if err := os.WriteFile(name, file, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, pair := range strings.Split(strings.TrimSpace(string(file)), "\n\n") {
		create, want, _ := strings.Cut(pair, "\n")
		if got := show(t, create); got != want {
			t.Errorf("%s\n got %s\nwant %s", create, got, want)
		}
	}
}
