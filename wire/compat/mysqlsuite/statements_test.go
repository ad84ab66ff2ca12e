package mysqlsuite

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

var (
	recordings = flag.String("recordings", "../../../.cache/mysql-statements", "directory for the statements of MySQL's tests and the originals' answers")
	recordOnly = flag.Bool("record-only", false, "make the missing recordings, and do not run panda")
	replayOnly = flag.Bool("replay-only", false, "skip the files that have no recording")
)

// onInnoDB is the suffix of a test's variant in which InnoDB is the default engine.
const onInnoDB = "+innodb"

// TestStatements sends every statement of MySQL's test files to panda. Wherever MySQL 5.5.9 and 5.7 agree, panda must
// agree with them, unless testdata/exceptions.txt lists the statement.
func TestStatements(t *testing.T) {
	s := &suite{dir: os.Getenv("MYSQL_TESTS"), panda: os.Getenv("PANDA"), only: regexp.MustCompile(os.Getenv("MYSQL_ONLY"))}
	if s.dir == "" || s.panda == "" {
		t.Skip("MYSQL_TESTS names no folder with MySQL's own tests: see wire/compat/mysql-suite.sh")
	}
	names := s.statementFiles(t)
	if !*replayOnly {
		recordMissing(t, s, *recordings, names, mysql55, mysql57)
	}
	if *recordOnly {
		return
	}
	exceptions := readExceptions(t, "testdata/exceptions.txt")
	replayAll(t, s, *recordings, names, panda(t, s.panda), func(t *testing.T, name string, findings []*finding, totals map[string]int) {
		judgeFindings(t, name, findings, exceptions[name], totals)
	})
}

// replayAll plays each recording on a new server, and passes the differences to `judge`.
func replayAll(t *testing.T, s *suite, dir string, names []string, product *product, judge func(*testing.T, string, []*finding, map[string]int)) {
	totals := map[string]int{}
	for _, name := range names {
		r := loadRecording(t, filepath.Join(dir, name))
		if r == nil {
			continue
		}
		t.Run(name, func(t *testing.T) {
			server := product.start(t, s.dir, r.Options)
			defer server.stop()
			findings, compared := r.replay(server.play)
			if n := len(findings); n > 0 && findings[n-1].have.Code == noAnswer {
				findings[n-1].have.Message += "\n" + server.log()
			}
			totals["files"]++
			totals["statements compared"] += compared
			judge(t, name, findings, totals)
		})
	}
	t.Log(totals)
}

// recordMissing records the files that have no recording in `dir`, on one or two originals.
func recordMissing(t *testing.T, s *suite, dir string, names []string, products ...func(*testing.T) *product) {
	must(t, os.MkdirAll(dir, 0o755))
	originals := sync.OnceValues(func() (old, newer *original) {
		var both [2]*original
		for i, product := range products {
			both[i] = &original{product: product(t)}
			t.Cleanup(both[i].discard)
		}
		return both[0], both[1]
	})
	for _, name := range names {
		file := filepath.Join(dir, name)
		if _, err := os.Stat(file); err != nil {
			old, newer := originals()
			t.Run("record/"+name, func(t *testing.T) { record(t, s, name, old, newer).save(t, file) })
		}
	}
}

// judgeFindings fails the test for each new difference that is not listed, and for each listed difference that no
// longer occurs.
func judgeFindings(t *testing.T, name string, findings []*finding, listed map[string]bool, totals map[string]int) {
	var report strings.Builder
	var unlisted []string
	seen := map[string]bool{}
	for _, f := range findings {
		place := f.step.Place
		if listed[byChance+place] && f.have.Code == f.old.Code || seen[f.class+place] {
			continue
		}
		seen[f.class+place] = true
		if f.class == "new" && listed[place] {
			f.class = "listed"
		} else if f.class == "new" {
			unlisted = append(unlisted, place)
		}
		totals[f.class]++
		report.WriteString(f.String())
	}
	if len(unlisted) > 0 {
		t.Errorf("%s differs at %s", name, strings.Join(unlisted, " "))
	}
	for place := range listed {
		if !seen["new"+place] && !strings.HasPrefix(place, byChance) {
			t.Errorf("%s %s is listed, but does not differ", name, place)
		}
	}
	if file := filepath.Join(*results, name+".txt"); *results != "" {
		if os.Remove(file); report.Len() > 0 {
			must(t, os.WriteFile(file, []byte(report.String()), 0o644))
		}
	}
}

// Marks in testdata/exceptions.txt.
const (
	leadsTo  = "->" // between a difference and those that follow from it
	byChance = "~"  // before a place whose result is not compared
)

// readExceptions returns the listed places of each test. In the file, each reason is on an unindented line. Each
// indented line below it gives a test's name, followed by places in that test.
func readExceptions(t *testing.T, file string) map[string]map[string]bool {
	exceptions, reason := map[string]map[string]bool{}, ""
	for line := range strings.Lines(readText(t, file)) {
		switch fields := strings.Fields(line); {
		case len(fields) == 0 || line[0] == '#':
			reason = ""
		case line[0] != '\t':
			reason = line
		case reason == "" || len(fields) < 2:
			t.Fatalf("an exception needs a reason and a place: %s", line)
		default:
			if exceptions[fields[0]] == nil {
				exceptions[fields[0]] = map[string]bool{}
			}
			for _, place := range fields[1:] {
				if place != leadsTo {
					exceptions[fields[0]][place] = true
				}
			}
		}
	}
	return exceptions
}

// statementFiles lists the tests that testdata/statements.txt selects.
func (s *suite) statementFiles(t *testing.T) (names []string) {
	patterns := map[string][]string{}
	for line := range strings.Lines(readText(t, "testdata/statements.txt")) {
		if fields := strings.Fields(line); len(fields) > 1 && line[0] != '#' {
			patterns[fields[0]] = append(patterns[fields[0]], fields[1:]...)
		}
	}
	matches := func(rule, name string) bool {
		return slices.ContainsFunc(patterns[rule], func(pattern string) bool { ok, _ := filepath.Match(pattern, name); return ok })
	}
	for _, group := range append([]string{""}, patterns["suite"]...) {
		prefix := strings.TrimPrefix(strings.ReplaceAll(group, "/", "~")+".", ".")
		pattern, _ := s.files(prefix + "*")
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			name := prefix + strings.TrimSuffix(filepath.Base(file), ".test")
			if !matches("omit", name) {
				names = append(names, name)
				if matches("innodb", name) {
					names = append(names, name+onInnoDB)
				}
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool {
		if !s.only.MatchString(name) {
			return true
		}
		test, _ := s.files(strings.TrimSuffix(name, onInnoDB))
		return slices.ContainsFunc(sourceLine.FindAllStringSubmatch(readText(t, test), -1), func(m []string) bool { return matches("needs", filepath.Base(m[1])) })
	})
}

var sharedOption = regexp.MustCompile(`(?i)^--(default.storage.engine|character.set.server|collation.server|lower.case.table.names=[01]|sql.mode|` +
	`innodb.file.per.table|innodb.autoinc.lock.mode|sysdate.is.now|tmp.table.size|max.heap.table.size|activate.all.roles|explicit.defaults)`)

// serverOptions returns a test's options, but only if they affect answers and all servers support them.
func (s *suite) serverOptions(name string) (options []string) {
	name, variant := strings.CutSuffix(name, onInnoDB)
	test, _ := s.files(name)
	text, _ := os.ReadFile(strings.TrimSuffix(test, ".test") + "-master.opt")
	for _, option := range splitWords(string(text)) {
		if sharedOption.MatchString(option) && !strings.EqualFold(option, "--default-storage-engine=MyISAM") {
			options = append(options, option)
		}
	}
	if source, _ := os.ReadFile(test); strings.Contains(string(source), "force_myisam_default.inc") {
		options = append(options, "--default-storage-engine=MyISAM")
	}
	if variant {
		options = append(options, "--default-storage-engine=InnoDB")
	}
	return options
}
