package mysqlsuite

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const refusalsFile = "testdata/mysql8/refused.txt"

// tableFile8 matches the tablespace of an InnoDB table or partition, and the definition of another engine's table.
var tableFile8 = regexp.MustCompile(`^(\w+)(?:(?:#p#.*)?\.ibd|_\d+\.sdi)$`)

var dialect8 = &dialect{
	options:   slices.Concat(statementOptions, []string{"--local-infile", "--log-bin-trust-function-creators=1", "--secure-file-priv="}),
	collation: 255, // utf8mb4_0900_ai_ci
	isolation: "transaction_isolation",
	cleanUp:   "DELETE FROM mysql.db WHERE user = '';",
	functions: "SELECT LOWER(routine_name) FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema <> 'sys'",
	tableOf: func(file string) string {
		if m := tableFile8.FindStringSubmatch(filepath.Base(file)); m != nil && !strings.HasPrefix(m[1], "fts_0") {
			return m[1]
		}
		return ""
	},
}

func mysql84(t *testing.T) *product {
	home := mysqld.Home(t, "mysql-8.4")
	command := []string{filepath.Join(home, "bin", "mysqld"), "--no-defaults", "--lc-messages-dir=" + filepath.Join(home, "share", "mysql"),
		"--character-set-server=utf8mb4", "--collation-server=utf8mb4_0900_ai_ci", "--loose-mysqlx=OFF", "--skip-log-bin", "--performance-schema=0",
		"--mysql-native-password=ON", "--innodb-doublewrite=0", "--innodb-use-native-aio=0", "--innodb-log-writer-threads=OFF",
		"--innodb-buffer-pool-load-at-startup=0", "--skip-stack-trace"}
	return newProduct(t, dialect8, "8.4", initializeDir(t, command), command...)
}

// TestMySQL8Statements sends every statement of MySQL 8's test files to the 8.4 personality, which must agree with
// MySQL 8.4 unless testdata/mysql8 lists the statement. MYSQL_ONLY is matched against TOPIC/NAME.
func TestMySQL8Statements(t *testing.T) {
	s := &suite{dir: os.Getenv("MYSQL_TESTS"), panda: os.Getenv("PANDA"), only: regexp.MustCompile(os.Getenv("MYSQL_ONLY"))}
	if _, err := os.Stat(filepath.Join(s.dir, "suite", "json")); err != nil || s.panda == "" {
		t.Skip("MYSQL_TESTS names no folder with MySQL 8's own tests: see wire/compat/mysql-suite.sh")
	}
	names, exceptions := s.mysql8Files(t)
	dir := filepath.Join(*recordings, "mysql8")
	if !*replayOnly {
		recordMissing(t, s, dir, names, mysql84)
	}
	if *recordOnly {
		return
	}
	refused := readRefusals(t)
	product := newProduct(t, dialect8, "panda", t.TempDir(), s.panda, "mysqld", "--no-defaults", "--panda-mysql-version=8.4", "--skip-log-bin")
	replayAll(t, s, dir, names, product, func(t *testing.T, name string, findings []*finding, totals map[string]int) {
		have := markRefusals(name, findings, exceptions[name])
		if *rewrite {
			refused[name] = have
		} else if have != refused[name] {
			t.Errorf("the refusals differ from %s:\n%swant\n%s", refusalsFile, have, refused[name])
		}
		judgeFindings(t, name, findings, exceptions[name], totals)
	})
	if *rewrite {
		text := "# The statements that MySQL 8.4 runs and panda refuses: the test, panda's error, and the places. Written by -rewrite.\n"
		for _, name := range slices.Sorted(maps.Keys(refused)) {
			text += refused[name]
		}
		must(t, os.WriteFile(refusalsFile, []byte(text), 0o644))
	}
}

// mysql8Files returns the selected tests, and the listed places of each.
func (s *suite) mysql8Files(t *testing.T) (names []string, exceptions map[string]map[string]bool) {
	exceptions = map[string]map[string]bool{}
	for line := range strings.Lines(readText(t, "testdata/mysql8/files.txt")) {
		fields := strings.Fields(line)
		if len(fields) == 0 || line[0] == '#' {
			continue
		}
		listed := readExceptions(t, "testdata/mysql8/"+fields[0]+".txt")
		for _, name := range fields[1:] {
			test, _ := s.files(name)
			_, err := os.Stat(test)
			if must(t, err); s.only.MatchString(fields[0] + "/" + name) {
				names, exceptions[name] = append(names, name), listed[name]
			}
		}
	}
	return names, exceptions
}

// readRefusals returns each test's lines in refusalsFile.
func readRefusals(t *testing.T) map[string]string {
	lines := map[string]string{}
	for line := range strings.Lines(readText(t, refusalsFile)) {
		if name, _, _ := strings.Cut(line, " "); name != "#" {
			lines[name] += line
		}
	}
	return lines
}

// markRefusals gives the class "refused" to the statements that only panda refuses, and to the tables that are read
// right after them. It returns the test's lines for refusalsFile.
func markRefusals(name string, findings []*finding, listed map[string]bool) (lines string) {
	places := map[int][]string{}
	var last *finding
	for _, f := range findings {
		place := f.step.Place
		switch {
		case listed[place]:
		case f.respect == "fails" && f.step.Action != "table":
			if last = f; f.class == "new" {
				if f.class = "refused"; !slices.Contains(places[f.have.Code], place) {
					places[f.have.Code] = append(places[f.have.Code], place)
				}
			}
		case f.respect == "table" && last != nil && last.step.Place == place && last.statement == f.statement:
			f.class = last.class
		}
	}
	for _, code := range slices.Sorted(maps.Keys(places)) {
		for some := range slices.Chunk(places[code], 20) {
			lines += fmt.Sprintf("%s %d: %s\n", name, code, strings.Join(some, " "))
		}
	}
	return lines
}
