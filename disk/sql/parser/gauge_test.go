package parser

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// TestParseMySQLTestSuite parses the statements of MySQL 5.5's own test suite. MYSQL_TESTS names the folder with the .test files,
// which cannot be included in this repository.
func TestParseMySQLTestSuite(t *testing.T) {
	testenv.LongOnly(t)
	files, _ := filepath.Glob(filepath.Join(os.Getenv("MYSQL_TESTS"), "*.test"))
	if os.Getenv("MYSQL_TESTS") == "" || len(files) == 0 {
		t.Skip("MYSQL_TESTS names no folder with MySQL's .test files")
	}
	seen := map[string]bool{}
	accepted := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range suiteStatements(text) {
			if seen[s] {
				continue
			}
			seen[s] = true
			if _, _, err := Parse([]byte(s), &Options{Charset: 8}); err == nil {
				accepted++
			} else if testing.Verbose() {
				t.Logf("%.300s\n\t%v", s, err)
			}
		}
	}
	t.Logf("%d of %d = %.2f %%", accepted, len(seen), 100*float64(accepted)/float64(len(seen)))
	if accepted*100 < len(seen)*99 {
		t.Error("less than 99 percent of the statements were parsed")
	}
}

var firstWord = regexp.MustCompile(`^[\s(]*(\w*)`)

// sqlWords are the first words of SQL statements, as opposed to commands of the test program.
var sqlWords = strings.Fields("select insert create drop set explain update show alter grant call prepare delete execute revoke " +
	"lock use load rename replace flush xa handler check deallocate cache repair truncate desc describe help checksum rollback do " +
	"analyze optimize commit savepoint reset uninstall start kill unlock begin release install change binlog signal purge")

// suiteStatements returns the statements of a .test file that are expected to succeed.
func suiteStatements(text []byte) (statements []string) {
	delimiter, fails := ";", false
	var s strings.Builder
	for _, line := range bytes.Split(text, []byte("\n")) {
		trimmed := strings.TrimSpace(string(line))
		if s.Len() == 0 {
			command := strings.TrimLeft(trimmed, "- ")
			lower := strings.ToLower(command)
			switch {
			case trimmed == "", trimmed[0] == '#', trimmed[0] == '}', trimmed[0] == '{':
				continue
			case strings.HasPrefix(lower, "error"):
				fails = true
				continue
			case strings.HasPrefix(lower, "delimiter"):
				delimiter = newDelimiter(command[len("delimiter"):], delimiter)
				continue
			case strings.HasPrefix(trimmed, "--"):
				continue
			}
		}
		s.Write(line)
		s.WriteByte('\n')
		whole, ended := strings.CutSuffix(strings.TrimRight(s.String(), " \t\r\n"), delimiter)
		if !ended {
			continue
		}
		s.Reset()
		word := strings.ToLower(firstWord.FindStringSubmatch(whole)[1])
		if !fails && !strings.Contains(whole, "$") && slices.Contains(sqlWords, word) {
			statements = append(statements, strings.TrimSpace(whole))
		}
		fails = false
	}
	return statements
}

func newDelimiter(text, old string) string {
	text = strings.TrimSpace(text)
	if len(text) > len(old) {
		text = strings.TrimSpace(strings.TrimSuffix(text, old))
	}
	return text
}
