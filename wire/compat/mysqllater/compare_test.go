package mysqllater

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// like55 makes MySQL 5.7 start with the defaults of 5.5.
var like55 = []string{"--sql-mode=", "--character-set-server=latin1", "--performance-schema=OFF", "--innodb-flush-log-at-trx-commit=0"}

const sessionSetup = "SET NAMES utf8mb4; SET time_zone = '+02:00'; SET timestamp = 1600000000.654321"

// answer returns the rows of a statement as text, or its error code.
func answer(t *testing.T, s *mysqld.Server, statement string) string {
	t.Helper()
	rows, err := s.Rows(statement)
	if e, ok := errors.AsType[*mysqld.Error](err); ok {
		return fmt.Sprint("error ", e.Code)
	} else if err != nil {
		t.Fatalf("%s: %v\n%s", statement, err, s.Log())
	}
	var b strings.Builder
	for _, row := range rows {
		for _, v := range row {
			if v == nil {
				v = []byte("NULL")
			}
			fmt.Fprintf(&b, "%s|", v)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// expectSame reports the first row in which two answers differ.
func expectSame(t *testing.T, statement, have, want string) {
	t.Helper()
	a, b := strings.Split(have, "\n"), strings.Split(want, "\n")
	for i := 0; have != want; i++ {
		if i+1 >= min(len(a), len(b)) || a[i] != b[i] {
			t.Errorf("%s\nrow %d of panda: %.300s\nrow %d of MySQL: %.300s", statement, i, a[i], i, b[i])
			return
		}
	}
}

// fillStatements returns statements that create and fill a table of each engine.
func fillStatements(g generator, rows int) []string {
	return []string{"CREATE DATABASE d", "USE d",
		"CREATE TABLE small " + tableDefinition + ", j JSON)", g.insertRows("small", 12, true),
		"CREATE TABLE inno " + tableDefinition + ", j JSON)", g.insertRows("inno", rows, true),
		"CREATE TABLE isam " + tableDefinition + ", j JSON) ENGINE=MyISAM", g.insertRows("isam", 40, true),
		"CREATE TABLE heap " + tableDefinition + ") ENGINE=MEMORY", g.insertRows("heap", 40, false),
		"CREATE TABLE keyless SELECT * FROM inno",
	}
}

func newGenerator(t *testing.T) generator {
	return generator{rand.New(rand.NewPCG(testenv.Seed(t), 37))}
}

func TestRandomStatementsAgreeWithMySQL57(t *testing.T) {
	testenv.LongOnly(t)
	judge, panda := mysqld.StartMySQL57(t, t.TempDir(), like55...), mysqld.StartPanda(t, t.TempDir())
	g := newGenerator(t)
	for _, statement := range append([]string{sessionSetup}, fillStatements(g, 400)...) { // enough rows for a scan in batches
		judge.Must("%s", statement)
		panda.Must("%s", statement)
	}
	for _, kind := range []string{"ofTimes", "ofJSON", "query"} {
		t.Run(kind, func(t *testing.T) {
			for i := range 2000 {
				statement := "SELECT " + g.write(kind, 1+i%2) + " FROM small ORDER BY id"
				if kind == "query" {
					statement = strings.ReplaceAll(g.write(kind, i%2), "@", g.pick("inno", "isam", "heap", "keyless"))
				}
				expectSame(t, statement, answer(t, panda, statement), answer(t, judge, statement))
			}
		})
	}
}
