package mysql8

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A suite is a framework's own test suite. Its program in testdata/suites connects to SOCKET, runs the tests that the
// file PASSED does not list, and appends those that pass.
type suite struct {
	name      string
	passedMin int      // catches a suite that does not start
	known     []string // the tests that pass only on MySQL
}

var suites = []suite{
	{"django", 15_000, nil},
	{"sqlalchemy", 2_300, []string{
		"test/dialect/mysql/test_reflection.py::ReflectionTest_mysql+mysqldb_8_4_2::test_reflect_comment_unicode", // it expects a comment to lose its emoji
	}},
}

// TestSuites runs each suite on panda. The tests that fail or are skipped there must not pass on MySQL.
func TestSuites(t *testing.T) {
	testenv.LongOnly(t)
	if !isSealed(t) {
		return
	}
	options := []string{"--skip-log-bin", "--innodb-flush-log-at-trx-commit=0"}
	for _, s := range suites {
		t.Run(s.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "passed")
			if err := os.WriteFile(file, nil, 0o644); err != nil {
				t.Fatal(err)
			}
			passed, output := s.run(t, file, mysqld.StartPanda(t, t.TempDir(), append(options, "--panda-mysql-version=8.4")...))
			all, _ := s.run(t, file, mysqld.StartMySQL84(t, t.TempDir(), options...))
			missed := all[len(passed):]
			t.Logf("%d tests pass on panda, and %d more on MySQL", len(passed), len(missed))
			if slices.Sort(missed); len(passed) < s.passedMin || !slices.Equal(missed, s.known) {
				t.Errorf("%s\npassed only on MySQL: %q\nknown: %q", output, missed, s.known)
			}
		})
	}
}

// run returns the tests that have passed so far, and the output of this run.
func (s suite) run(t *testing.T, file string, server *mysqld.Server, arguments ...string) (passed []string, output []byte) {
	programs, err := filepath.Abs("testdata/suites")
	if err != nil {
		t.Fatal(err)
	}
	server.Must("CREATE DATABASE IF NOT EXISTS test; CREATE DATABASE IF NOT EXISTS test_schema")
	home := mysqld.Home(t, "apps-suites")
	cmd := exec.CommandContext(t.Context(), filepath.Join(home, "bin/python"), filepath.Join(programs, s.name+"_suite.py"))
	cmd.Args, cmd.Dir = append(cmd.Args, arguments...), filepath.Join(home, s.name)
	cmd.Env = append(os.Environ(), "PYTHONPATH="+programs, "PYTHONPYCACHEPREFIX="+filepath.Join(home, "bytecode"), "PASSED="+file,
		"SOCKET="+string(server.Query("SELECT @@socket")[0][0]))
	output, err = cmd.CombinedOutput()
	list, readErr := os.ReadFile(file)
	if err := cmp.Or(err, readErr); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return strings.FieldsFunc(string(list), func(r rune) bool { return r == '\n' }), output
}
