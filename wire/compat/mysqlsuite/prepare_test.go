package mysqlsuite

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A suite is a copy of MySQL's tests that MariaDB's mysqltest can run, and the programs to run it with.
type suite struct {
	dir     string
	panda   string
	clients string // directory of mysqltest and the other client programs
	only    *regexp.Regexp
}

// openSuite reads the environment that mysql-suite.sh sets up.
func openSuite(t *testing.T) *suite {
	from := os.Getenv("MYSQL_TESTS")
	s := &suite{panda: os.Getenv("PANDA"), clients: os.Getenv("MYSQL_CLIENTS"), only: regexp.MustCompile(os.Getenv("MYSQL_ONLY"))}
	if from == "" || s.panda == "" || s.clients == "" {
		t.Skip("MYSQL_TESTS names no folder with MySQL's own tests: see wire/compat/mysql-suite.sh")
	}
	s.dir = cmp.Or(os.Getenv("MYSQL_PREPARED"), filepath.Join(t.TempDir(), "mysql-test")) // a directory from MYSQL_PREPARED is kept after the run
	if _, err := os.Stat(s.dir); err != nil {
		s.copyFrom(t, from)
	}
	return s
}

var (
	errorLine = regexp.MustCompile(`(?im)^\s*(--\s*)?error\s.*$`)
	errorName = regexp.MustCompile(`\b(ER|WARN)_\w+`)
	codeLine  = regexp.MustCompile(`= (\d+) // (\w+)`)
	syncLine  = regexp.MustCompile(`(?m)^[ \t]*(?:--[ \t]*)?(sync_slave_with_master|sync_with_master|save_master_pos)\b[ \t]*([^;#\n]*).*$`)
)

// copyFrom copies the tests. It replaces the names of errors, because MariaDB numbers them differently. It also
// replaces the commands that wait for a slave, because MariaDB's mysqltest sends them in a form that 5.5 refuses.
func (s *suite) copyFrom(t *testing.T, from string) {
	numbers := map[string]string{ // error names that codes_gen.go lacks or spells differently
		"ER_CANT_CHANGE_TX_ISOLATION": "1568", "ER_KEY_COLUMN_DOES_NOT_EXITS": "1072", "ER_FOREIGN_DUPLICATE_KEY": "1557",
		"ER_DROP_PARTITION_NON_EXISTENT": "1507", "ER_KEY_DOES_NOT_EXITS": "1176", "ER_MULTI_UPDATE_KEY_CONFLICT": "1706",
	}
	for _, m := range codeLine.FindAllStringSubmatch(readText(t, "../../../disk/sql/errno/codes_gen.go"), -1) {
		numbers[m[2]] = m[1]
	}
	must(t, filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		to := filepath.Join(s.dir, strings.TrimPrefix(path, from))
		if entry.IsDir() {
			return os.MkdirAll(to, 0o755)
		}
		text := readText(t, path)
		if strings.HasSuffix(path, ".test") || strings.HasSuffix(path, ".inc") {
			text = errorLine.ReplaceAllStringFunc(text, func(line string) string {
				return errorName.ReplaceAllStringFunc(line, func(name string) string { return cmp.Or(numbers[name], name) })
			})
			text = syncLine.ReplaceAllStringFunc(text, spellOutSync)
			text = strings.Replace(text, "--replace_regex $_slave_field_result_replace", "", 1) // MariaDB's mysqltest crashes on this command
		}
		return os.WriteFile(to, []byte(text), 0o644)
	}))
}

// spellOutSync takes a line that matches syncLine, and rewrites it as plain queries.
func spellOutSync(line string) string {
	const save = "--let $_saved_file= query_get_value(SHOW MASTER STATUS, File, 1)\n" +
		"--let $_saved_position= query_get_value(SHOW MASTER STATUS, Position, 1)\n"
	const wait = "if (`SELECT IFNULL(MASTER_POS_WAIT('$_saved_file', $_saved_position + %s, 60), -1) < 0`)\n{\n" +
		"--query_vertical SHOW SLAVE STATUS\n--die the slave did not reach the master's position\n}"
	m := syncLine.FindStringSubmatch(line)
	argument := strings.TrimSpace(m[2])
	switch m[1] {
	case "save_master_pos":
		return save
	case "sync_with_master":
		return fmt.Sprintf(wait, cmp.Or(argument, "0"))
	}
	return save + "--connection " + cmp.Or(argument, "slave") + "\n" + fmt.Sprintf(wait, "0")
}

// readSkips reads a list of known failures: on each line a name and the reason.
func readSkips(t *testing.T, file string) map[string]string {
	skips := map[string]string{}
	for line := range strings.Lines(readText(t, file)) {
		name, reason, _ := strings.Cut(strings.TrimSpace(line), " ")
		if name != "" && name[0] != '#' {
			skips[name] = reason
		}
	}
	return skips
}

// judge fails the test if it has a difference that is not known, and reports whether there is no difference at all.
func judge(t *testing.T, name, difference string, skips map[string]string) bool {
	switch _, known := skips[name]; {
	case difference != "" && !known:
		t.Errorf("%s: %s", name, difference)
	case difference != "":
		t.Logf("%s: known: %s", name, difference)
	case known:
		t.Logf("%s passes, but is listed as a known failure", name)
	}
	return difference == ""
}

func readText(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	must(t, err)
	return string(data)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
