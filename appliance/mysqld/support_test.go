package mysqld

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/support"
)

// otherOptions are the options that testdata/mysqld-options.txt lacks, because they belong to other releases or builds
// of 5.5, or are missing from mysqld's help.
const otherOptions = `archive blackhole federated des_key_file innodb_file_io_threads innodb_force_load_corrupted innodb_large_prefix innodb_print_all_deadlocks
	innodb_random_read_ahead innodb_rollback_segments innodb_stats_method max_long_data_size metadata_locks_cache_size ndbcluster
	slave_max_allowed_packet ssl stored_program_cache`

func TestEveryOptionIsOnOneList(t *testing.T) {
	text, err := os.ReadFile("testdata/mysqld-options.txt")
	if err != nil {
		t.Fatal(err)
	}
	_, listed, _ := strings.Cut(strings.ReplaceAll(string(text), "-", "_"), "\n")
	if err := Support.Check(slices.Concat(strings.Fields(listed), strings.Fields(otherOptions), variables.Names(), slices.Collect(maps.Keys(newerOptionsByName)), slices.Collect(maps.Keys(setters)))); err != nil {
		t.Error(err)
	}
}

// A working option must be read by some code; the tests of effects_test.go show what each option does.
func TestWorkingOptionsAreRead(t *testing.T) {
	var source strings.Builder
	for _, pattern := range []string{"*.go", "../../disk/sql/*.go", "../../disk/sql/*/*.go"} {
		files, _ := filepath.Glob(pattern)
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, "variables/table.go") || strings.HasSuffix(name, "variables/newertable.go") {
				continue
			}
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			source.Write(text)
		}
	}
	for _, e := range Support.Entries() {
		settable := variables.IsOption(e.Name) || !variables.Exists(e.Name)
		if e.Class == support.Working && settable && !strings.Contains(source.String(), `"`+e.Name+`"`) {
			t.Errorf("%s is listed as working, but no code reads it", e.Name)
		}
	}
}

// reportedValue returns a value that panda reports as unsupported for the given option.
func reportedValue(e support.Entry) string {
	for _, value := range []string{"2", "1", "0", "de_DE"} {
		if _, err := variables.Normalize(e.Name, value); (err == nil || !variables.Exists(e.Name)) && e.Reported(normalize(e.Name, value)) {
			return value
		}
	}
	return ""
}

func TestUnsupportedOptionsAreReportedByName(t *testing.T) {
	for _, e := range Support.Entries() {
		if e.Class != support.Unsupported {
			continue
		}
		value := reportedValue(e)
		c, exit := Read([]string{"--no-defaults", dashed(e.Name) + "=" + value})
		switch {
		case (exit != nil) != e.Refused:
			t.Errorf("%s=%s: refused: %v", e.Name, value, exit)
		case exit != nil && !strings.Contains(exit.Stderr, dashed(e.Name)+":"):
			t.Errorf("%s: %s", e.Name, exit.Stderr)
		case exit == nil && (len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], dashed(olderName(e.Name))+" is ")):
			t.Errorf("%s=%s: warnings %q", e.Name, value, c.Warnings)
		}
		if variables.Exists(e.Name) && !variables.IsOption(e.Name) { // only SET can change it
			continue
		}
		for _, honoured := range e.Values {
			if c, exit := Read([]string{"--no-defaults", dashed(e.Name) + "=" + honoured}); exit != nil || len(c.Warnings) > 0 {
				t.Errorf("%s=%s is reported: %v %v", e.Name, honoured, exit, c)
			}
		}
	}
}

func TestSetWarnsOfUnsupportedVariables(t *testing.T) {
	warned := 0
	for _, e := range variables.Support.Entries() {
		if e.Class != support.Unsupported {
			continue
		}
		text := reportedValue(e)
		value := values.OfString([]byte(text))
		if len(text) == 1 {
			value = values.OfUint(uint64(text[0] - '0'))
		}
		for _, scope := range []ast.Scope{ast.ScopeGlobal, ast.ScopeSession} {
			warnings, err := variables.NewGlobal(nil).NewSession(1).Set(e.Name, scope, &value)
			if err != nil { // the variable is read-only, or does not have this scope
				continue
			}
			if warned++; len(warnings) != 1 || !strings.Contains(warnings[0].Text, "'"+e.Name+"' is not supported") {
				t.Errorf("SET %s = %s: %v", e.Name, text, warnings)
			}
		}
	}
	if warned == 0 {
		t.Error("no SET succeeded")
	}
}

// The server starts with the stock option files, and logs no warnings about them.
func TestStockFiles(t *testing.T) {
	files, _ := filepath.Glob("testdata/*.cnf")
	if len(files) != 4 {
		t.Fatal(files)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		dir := newDirectory(t)
		local := filepath.Join(t.TempDir(), "my.cnf")
		text = []byte(strings.NewReplacer("/var/lib/mysql", dir, "/opt/lampp/var/mysql", dir, "/etc/mysql/conf.d", t.TempDir()).Replace(string(text)))
		if err := os.WriteFile(local, text, 0o644); err != nil {
			t.Fatal(err)
		}
		s := startWith(t, "--defaults-file="+local)
		if got := s.ask("root", "SELECT @@datadir"); got != dir+"/" || len(s.config.Warnings) > 0 {
			t.Errorf("%s: datadir %s, warnings %q", file, got, s.config.Warnings)
		}
	}
}

func TestHelpAndVersionReadNoFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(file, []byte("[mysqld]\nplugin_load_add = provider_bzip2\n!includedir /no/such/folder\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, option := range []string{"--help", "-?", "--version", "-V"} {
		if c, exit := Read([]string{"--defaults-file=" + file, "--nosuch", option}); exit != nil || c.HelpWanted == c.Version {
			t.Errorf("%s: %v", option, exit)
		}
	}
	if err := os.WriteFile(file, []byte("[mysqld]\nplugin_load_add = provider_bzip2\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, exit := Read([]string{"--defaults-file=" + file}); exit == nil || !strings.Contains(exit.Stderr, "--no-defaults") {
		t.Errorf("the error does not name --no-defaults: %v", exit)
	}
}
