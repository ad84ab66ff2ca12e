package sqlscript

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// differentAfterRestart lists what a restart of panda or of MySQL changes. A key has a script and a part of a query.
var differentAfterRestart = map[string]string{
	"sql/basics `parts`":                "the view reads a MEMORY table",
	"dml/non-transactional-engines `d`": "MySQL reads an invalid date from a CSV file only with ALLOW_INVALID_DATES",
	"dml/refused-values `s`":            "MySQL does not display an empty first member of a SET",
	"fulltext/fulltext `found`":         "MySQL finds a fulltext index disabled; see docs/replace-mysql.md",
	"privilege/grant-targets 'tenant'":  "MySQL does not load a grant for an empty database name",
}

// TestScriptsThroughCrashes copies the files of a server after random statements of each script, and at its end. Panda must
// recover the committed state from the copy. After a clean shutdown, MySQL 5.5.9 must find the same state in it.
func TestScriptsThroughCrashes(t *testing.T) {
	testenv.LongOnly(t)
	scripts, seed := allScripts(t), testenv.Seed(t)
	for i, name := range slices.Sorted(maps.Keys(scripts)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file, dir, version := scripts[name], t.TempDir(), "--panda-mysql-version=5.5"
			if isFor84(file) {
				version = as84
			}
			prefix, _, _ := strings.Cut(filepath.Base(file), "-")
			source := startPanda(t, version, "--datadir="+dir)
			original, random := observeAt(t, source.socket, version), rand.New(rand.NewPCG(seed, uint64(i)))
			crash := func(t *testing.T) {
				copied := copyLiveFiles(t, dir)
				if original.readStored(name); original.locked {
					t.Skip("the script has locked a table")
				}
				expectSame := func(t *testing.T, socket string) {
					reopened := observeAt(t, socket, version)
					tables := reopened.readStored(name)
					if lost, added := original.surplus(reopened), reopened.surplus(original); lost+added != "" {
						t.Errorf("only the original has:\n%sonly the copy has:\n%s", lost, added)
					}
					for _, table := range tables {
						if answer := reopened.ask("CHECK TABLE " + table + " EXTENDED"); len(answer) != 1 || answer[0][3] != "OK" {
							t.Errorf("CHECK TABLE %s: %q", table, answer)
						}
					}
				}
				recovered := t.Run("recovery", func(t *testing.T) {
					expectSame(t, startPanda(t, version, "--datadir="+copied, "--event-scheduler=OFF").socket)
				})
				if recovered && !isFor84(file) && newerJudges[prefix] == nil {
					t.Run("MySQL", func(t *testing.T) {
						if hasMismatchedForeignKey(t, original) {
							t.Skip("after a restart, MySQL cannot open tables whose foreign key joins different collations")
						}
						// A scheduler that is only OFF drops the disabled events that lack ON COMPLETION PRESERVE.
						expectSame(t, mysqld.Start(t, copied, "--skip-grant-tables=0", "--event-scheduler=DISABLED").Socket())
					})
				}
			}
			runAdapted(t, source.socket, file, func(_ *mysqld.Conn, s *step, _ string) bool {
				if !onlyReads.MatchString(s.statement) && random.IntN(15) == 0 {
					t.Run(fmt.Sprint("line", s.line), crash)
				}
				return false // the observer may change the answers
			})
			t.Run("end", crash)
		})
	}
}

// hasMismatchedForeignKey reports whether a foreign key joins columns of different collations. That happens while a
// script converts related tables one after the other, with foreign_key_checks = 0.
func hasMismatchedForeignKey(t *testing.T, o *observer) bool {
	rows, err := o.rows(`SELECT 1 FROM information_schema.key_column_usage k
		JOIN information_schema.columns c USING (table_schema, table_name, column_name)
		JOIN information_schema.columns p ON p.table_schema = k.referenced_table_schema
			AND p.table_name = k.referenced_table_name AND p.column_name = k.referenced_column_name
		WHERE c.collation_name <> p.collation_name`)
	must(t, err)
	return len(rows) > 0
}

// copyLiveFiles returns a new directory with the files that a kill would leave. Background threads may be writing, so it
// reads the files until they are the same twice.
func copyLiveFiles(t *testing.T, dir string) string {
	var last fstest.MapFS
	for live := os.DirFS(dir); ; {
		files := fstest.MapFS{}
		err := fs.WalkDir(live, ".", func(path string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if files[path] = (&fstest.MapFile{Mode: entry.Type()}); !entry.IsDir() {
				files[path].Data, err = fs.ReadFile(live, path)
			}
			return err
		})
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		must(t, err)
		if maps.EqualFunc(files, last, func(a, b *fstest.MapFile) bool { return bytes.Equal(a.Data, b.Data) }) {
			copied := t.TempDir()
			must(t, os.CopyFS(copied, files))
			return copied
		}
		last = files
	}
}

// observeAt returns an observer that ignores the parts of definitions that may differ after a restart.
func observeAt(t *testing.T, socket, version string) *observer {
	c, err := mysqld.Dial(socket, "root")
	must(t, err)
	t.Cleanup(func() { c.Close() })
	must(t, c.Each("SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = '', lock_wait_timeout = 1", nil))
	ignored := []string{
		"`", // MySQL quotes more keywords in PARTITION BY
		` AS \(?select .*?(?P<kept>( WITH \w+ CHECK OPTION)?" "\w+" "\w+"\])$`, // MySQL rewrites a view's query
		`,?\\n  CONSTRAINT [^\\]* FOREIGN KEY [^\\]*`,                          // a restart sorts them by name
		`(?P<kept>MEMORY) AUTO_INCREMENT=\d+`,
	}
	if version != as84 {
		ignored = append(ignored, `(?P<kept>InnoDB) AUTO_INCREMENT=\d+`)
	}
	return &observer{rows: c.Rows, ignored: regexp.MustCompile(strings.Join(ignored, "|"))}
}

// readStored is like read, but also reads through indexes and views, and loads the programs. It omits the script's known
// differences, and returns the tables that can be checked.
func (o *observer) readStored(script string) (tables []string) {
	o.content, o.locked = map[string][]string{}, false
	if o.ask("FLUSH PRIVILEGES"); o.locked { // as a restart does
		return nil
	}
	o.read(true)
	o.note("SELECT * FROM information_schema.referential_constraints", nil)
	o.note("SELECT * FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL", nil)
	for _, row := range o.ask("SELECT db, name, type FROM mysql.proc UNION ALL SELECT db, name, 'EVENT' FROM mysql.event") {
		o.note("SHOW CREATE "+row[2]+" "+frm.QuoteIdentifier(row[0])+"."+frm.QuoteIdentifier(row[1]), nil)
	}
	for _, row := range o.ask("SELECT table_schema, table_name, table_type FROM information_schema.tables " +
		"WHERE table_schema NOT IN ('information_schema', 'performance_schema', 'mysql') AND NOT engine <=> 'MEMORY'") {
		name := frm.QuoteIdentifier(row[0]) + "." + frm.QuoteIdentifier(row[1])
		delete(o.content, "SELECT * FROM "+name)
		if strings.HasPrefix(o.note("SELECT * FROM "+name, nil), "error") {
			delete(o.content, "SHOW CREATE TABLE "+name) // MySQL refuses that too for a broken view or MERGE table
		} else if row[2] != "VIEW" {
			tables = append(tables, name)
			o.lookUpRows(name)
		}
	}
	for key := range differentAfterRestart {
		if part, ok := strings.CutPrefix(key, script+" "); ok {
			maps.DeleteFunc(o.content, func(query string, _ []string) bool { return strings.Contains(query, part) })
		}
	}
	return tables
}

// lookUpRows counts the rows that each index of a table finds.
func (o *observer) lookUpRows(table string) {
	conditions := map[string]string{}
	for _, part := range o.ask("SHOW INDEX FROM " + table) {
		if index, column, kind := frm.QuoteIdentifier(part[2]), frm.QuoteIdentifier(part[4]), part[10]; kind == "BTREE" && part[4] != "NULL" {
			conditions[index] += " AND b." + column + " <=> a." + column
		}
	}
	for index, condition := range conditions {
		o.note(fmt.Sprintf("SELECT COUNT(*) FROM %s a WHERE (SELECT 1 FROM %[1]s b FORCE INDEX (%s) WHERE 1%s LIMIT 1)", table, index, condition), nil)
	}
}
