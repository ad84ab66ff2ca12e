package accidents

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// An accident damages a file, and receives the file's content as an argument. It returns false if it does not apply to
// the file.
type accident func(t *testing.T, path string, content []byte) bool

func rewrite(change func(content []byte) []byte) accident {
	return func(t *testing.T, path string, content []byte) bool {
		changed := change(bytes.Clone(content))
		must(t, os.WriteFile(path, changed, 0))
		return !bytes.Equal(changed, content)
	}
}

func invert(b []byte) {
	for i := range b {
		b[i] ^= 0xff
	}
}

var accidents = map[string]accident{
	"removed":    func(t *testing.T, path string, _ []byte) bool { must(t, os.RemoveAll(path)); return true },
	"unreadable": func(t *testing.T, path string, _ []byte) bool { must(t, os.Chmod(path, 0)); return true },
	"emptied":    rewrite(func([]byte) []byte { return nil }),
	"truncated":  rewrite(func(b []byte) []byte { return b[:len(bytes.TrimRight(b, "\x00"))/2] }),
	"head":       rewrite(func(b []byte) []byte { invert(b[:min(len(b), 64)]); return b }),
	"content": rewrite(func(b []byte) []byte {
		if bytes.Contains(b, []byte(needle)) {
			return bytes.ReplaceAll(b, []byte(needle), []byte("noodle"))
		}
		middle := len(bytes.TrimRight(b, "\x00")) / 2
		invert(b[middle:min(len(b), middle+4)])
		return b
	}),
}

// tableAccidents are slighter ones, for the files of tables, whose middle is often padding.
var tableAccidents = map[string]accident{
	"shortened": rewrite(func(b []byte) []byte { // by a line, or a few bytes
		if b = bytes.TrimSuffix(b, []byte("\n")); bytes.IndexByte(b, 0) < 0 {
			return b[:bytes.LastIndexByte(b, '\n')+1]
		}
		return b[:max(len(b)-12, 0)]
	}),
	"end":  rewrite(func(b []byte) []byte { return flipBit(b, len(bytes.TrimRight(b, "\x00"))-20) }),
	"byte": rewrite(func(b []byte) []byte { return flipBit(b, 29) }), // an ARCHIVE table's row count
}

func flipBit(b []byte, at int) []byte {
	if at >= 0 && at < len(b) {
		b[at] ^= 8
	}
	return b
}

func accidentsOf(file string) map[string]accident {
	all := maps.Clone(accidents)
	if strings.Contains(file, "mysql/shop/") {
		maps.Copy(all, tableAccidents)
	}
	return all
}

// isNew matches the accidents that remove all of MySQL's files, so that MySQL starts as on a new disk.
var isNew = regexp.MustCompile(`^(stopped|killed)/mysql/removed$`)

// repeatedFiles matches files that are of the same kind as other files in the test.
var repeatedFiles = regexp.MustCompile(`/mysql/(help_|time_zone|ndb_|servers|func|slow_log|general_log|host|plugin|proxies_priv|procs_priv|columns_priv)[^/]*$|/shop/(audit|secret|audited)\.(frm|ibd)$|#P#p1`)

// gateSample matches the combinations that the gate tries.
var gateSample = regexp.MustCompile(`^(stopped|killed)/0+2.log/truncated$|^stopped/mysql/(shop/audited.TRG/removed|mysql/(removed|unreadable)|mysql/user.MYD/(emptied|content)|ibdata1/removed|ib_logfile0/removed)$|` +
	`^killed/mysql/(ib_logfile0/(removed|content)|ib_logfile1/removed|shop/(own.ibd/removed|plain.frm/removed|plain.MYD/end|text.CSV/shortened|packed.ARZ/shortened|merged.MRG/emptied|own.frm/content))$`)

// unusedFiles matches the files in a cluster node's own directory, which the node no longer reads.
var unusedFiles = regexp.MustCompile(`^cluster/mysql/.`)

func isTried(combination string) bool {
	file := path.Dir(combination)
	return !repeatedFiles.MatchString(file) && !unusedFiles.MatchString(file) && !isNew.MatchString(combination) && (testenv.Long() || gateSample.MatchString(combination))
}

// TestDamagedFiles is described in the package comment.
func TestDamagedFiles(t *testing.T) {
	states := []string{"stopped", "killed"}
	if testenv.Long() {
		states = append(states, "cluster", "backup")
	}
	for _, state := range states {
		t.Run(state, func(t *testing.T) {
			if testenv.Long() {
				t.Parallel() // a cluster's node mostly waits
			}
			s := newSite(t)
			s.prepare(state)
			n := s.open(state, func(string) {})
			if n == nil {
				t.Fatalf("the undamaged node does not start:\n%s", s.log())
			}
			want := n.probe()
			if n.kill(); len(want) < 25 || want["root without a password"] != "" {
				t.Fatalf("the undamaged node answers %q", want)
			}
			for _, file := range listFiles(t, s.path("pristine")) {
				for _, name := range slices.Sorted(maps.Keys(accidentsOf(file))) {
					if isTried(state + "/" + file + "/" + name) {
						t.Run(strings.ReplaceAll(file, "/", ":")+":"+name, func(t *testing.T) {
							trial := *s
							trial.t = t
							trial.try(state, file, name, want)
						})
					}
				}
			}
		})
	}
}

// prepare leaves the files of a state in the folder "pristine".
func (s *site) prepare(state string) {
	s.inCluster = state == "cluster"
	n := s.start()
	if n == nil {
		s.t.Fatal(s.log())
	}
	if s.inCluster {
		s.run("cluster", "init", "--mysql", "--at", s.admin)
	}
	n.create()
	n.fill(0)
	s.run("snapshot", s.admin)
	n.stop()
	n = s.start()
	n.fill(20)
	source := "data"
	switch state {
	case "killed":
		testenv.Await(s.t, "the log's segment to be recorded", func() bool {
			text, _ := os.ReadFile(s.path("data/KEYSPACE"))
			return bytes.Contains(text, []byte("segment 2"))
		})
		n.kill()
	case "backup":
		s.run("backup", "backup", "--pid", fmt.Sprint(n.process.Pid))
		source = "backup"
	}
	n.stop()
	must(s.t, os.Rename(s.path(source), s.path("pristine")))
}

// folderOf returns the folder whose files are damaged.
func (s *site) folderOf(state string) string {
	if state == "backup" {
		return s.path("backup")
	}
	return s.path("data")
}

// open starts a node on a changed copy of the pristine files. It returns nil after a refusal.
func (s *site) open(state string, change func(folder string)) *node {
	copyTree(s.t, s.path("pristine"), s.folderOf(state))
	change(s.folderOf(state))
	return s.reopen(state)
}

func (s *site) reopen(state string) *node {
	if state == "backup" {
		must(s.t, os.RemoveAll(s.path("data")))
		if out, err := s.command("restore", "backup", "--data", "data").CombinedOutput(); err != nil {
			must(s.t, os.WriteFile(s.path("log"), out, 0o644))
			return nil
		}
	}
	return s.start()
}

func (s *site) try(state, file, name string, want map[string]string) {
	t, original := s.t, filepath.Join(s.path("pristine"), file)
	content, err := os.ReadFile(original)
	if err != nil && name != "removed" && name != "unreadable" { // a folder
		return
	}
	var before []string
	n := s.open(state, func(folder string) {
		if !accidentsOf(file)[name](t, filepath.Join(folder, file), content) {
			t.SkipNow()
		}
		before = listFiles(t, folder)
	})
	repaired := n == nil
	if repaired {
		refusal := strings.TrimSpace(s.log())
		t.Log("refused: ", refusal[strings.LastIndexByte(refusal, '\n')+1:])
		if refusal == "" || strings.Contains(refusal, "goroutine ") {
			t.Errorf("no clear refusal:\n%s", refusal)
		}
		after := slices.DeleteFunc(listFiles(t, s.folderOf(state)), func(added string) bool { // the keyspace starts, and may add files, before MySQL or the cluster refuses to start
			return (strings.HasPrefix(file, "mysql") || strings.HasPrefix(file, "cluster")) && added == "0000000000000003.log"
		})
		if !slices.Equal(before, after) {
			t.Errorf("the refusal added %q and removed %q", without(after, before), without(before, after))
		}
		copyTree(t, original, filepath.Join(s.folderOf(state), file))
		if n = s.reopen(state); n == nil {
			t.Fatalf("it still refuses when the file is back:\n%s", s.log())
		}
	}
	have := n.probe()
	n.kill()
	var wrong []string
	for question, answer := range have {
		if answer != want[question] {
			wrong = append(wrong, fmt.Sprintf("%s: %.60q of %d bytes, not %.60q of %d", question, answer, len(answer), want[question], len(want[question])))
		}
	}
	if repaired && len(have) < len(want) {
		wrong = append(wrong, fmt.Sprintf("with the file back, these fail: %q", without(slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(have)))))
	}
	if slices.Sort(wrong); len(wrong) > 0 {
		t.Error(strings.Join(wrong, "\n"))
	}
}

// transientFiles matches files that a start may create or remove.
var transientFiles = regexp.MustCompile(`(^|/)(panda-in-use|panda-reserve|panda-statistics)$`)

// listFiles returns the files and folders below a folder, as far as they can be read.
func listFiles(t *testing.T, folder string) (names []string) {
	must(t, filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
		if name, _ := filepath.Rel(folder, path); name != "." && !transientFiles.MatchString(name) {
			names = append(names, name)
		}
		return nil
	}))
	return names
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}
