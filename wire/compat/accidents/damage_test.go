package accidents

import (
	"bytes"
	"hash/crc32"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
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

// tableAccidents do less damage. They apply to table files, which often have only padding in the middle.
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
	if strings.Contains(file, "/shop/") || strings.HasSuffix(file, ".MYD") {
		maps.Copy(all, tableAccidents)
	}
	return all
}

// isNew matches the accidents that remove all of MySQL's files, so that MySQL starts as on a new disk.
var isNew = regexp.MustCompile(`^(stopped|killed)/mysql/removed$`)

// repeatedFiles matches files that are of the same kind as other files in the test. An archive's copy of the tables
// is a backup, and a cluster creates the tables of all engines in InnoDB.
var repeatedFiles = regexp.MustCompile(`/data/shop/(plain|text|packed)\.|^archive/.*/mysql/(mysql|shop)/|/mysql/(help_|time_zone|ndb_|servers|func|slow_log|general_log|host|plugin|proxies_priv|procs_priv|columns_priv)[^/]*$|/shop/(audit|secret|audited|shared)\.(frm|ibd)$|#P#p1`)

// gateSample matches the combinations that `make test` tries.
var gateSample = regexp.MustCompile(`^(stopped|killed)/0+2.log/truncated$|^stopped/mysql/(shop/audited.TRG/removed|mysql/(removed|unreadable)|mysql/user.MYD/(emptied|content)|ibdata1/removed|ib_logfile0/removed)$|` +
	`^killed/mysql/(ib_logfile0/(removed|content)|ib_logfile1/removed|shop/(own.ibd/removed|plain.frm/removed|plain.MYD/end|text.CSV/shortened|packed.ARZ/shortened|merged.MRG/emptied|own.frm/content))$`)

// unusedFiles matches the files in a cluster node's own directory, which the node no longer reads.
var unusedFiles = regexp.MustCompile(`^\w+-cluster/mysql/.`)

func isTried(combination string) bool {
	file := path.Dir(combination)
	return !repeatedFiles.MatchString(file) && !unusedFiles.MatchString(file) && !isNew.MatchString(combination) && (testenv.Long() || gateSample.MatchString(combination))
}

// clusterSites is the number of sites among which the trials of one cluster state are divided. The sites' nodes mostly
// wait for elections.
const clusterSites = 12

// TestDamagedFiles is described in the package comment.
func TestDamagedFiles(t *testing.T) {
	states := []string{"stopped", "killed"}
	if testenv.Long() {
		states = append(states, "stopped-cluster", "killed-cluster", "backup", "archive", "binlog")
	}
	for _, state := range states {
		sites := uint32(1)
		if isCluster(state) {
			sites = clusterSites
		}
		var running sync.WaitGroup // t.Parallel would run only one site for each core
		for share := range sites {
			running.Go(func() {
				t.Run(state, func(t *testing.T) {
					newSite(t).tryFiles(state, func(trial string) bool { return crc32.ChecksumIEEE([]byte(trial))%sites == share })
				})
			})
		}
		running.Wait()
	}
}

// shardID matches the part of a file's name that differs between clusters.
var shardID = regexp.MustCompile(`(shard-\d+)-[0-9a-f]+`)

// tryFiles tries the chosen combinations of a state's files and the accidents.
func (s *site) tryFiles(state string, isChosen func(trial string) bool) {
	s.prepare(state)
	n := s.open(state, func(string) {})
	if n == nil {
		s.t.Fatalf("the undamaged node does not start:\n%s", s.log())
	}
	want := n.probe()
	if n.kill(); len(want) < 25 || want["root without a password"] != "" {
		s.t.Fatalf("the undamaged node answers %q", want)
	}
	for _, file := range slices.Sorted(maps.Keys(sumFiles(s.t, s.path("pristine")))) {
		label := shardID.ReplaceAllString(file, "$1")
		for _, name := range slices.Sorted(maps.Keys(accidentsOf(file))) {
			if isChosen(label+name) && isTried(state+"/"+label+"/"+name) {
				s.t.Run(strings.ReplaceAll(label, "/", ":")+":"+name, func(t *testing.T) {
					trial := *s
					trial.t = t
					trial.try(state, file, name, want)
				})
			}
		}
	}
}

// tableFile matches a file of a single node's table. The operator must be able to replace that table with a dump.
var tableFile = regexp.MustCompile(`^mysql/shop/(own|parts|plain|text|packed|merged)\b`)

func (s *site) try(state, file, name string, want map[string]string) {
	t, original := s.t, filepath.Join(s.path("pristine"), file)
	content, err := os.ReadFile(original)
	if err != nil && name != "removed" && name != "unreadable" {
		t.Skip("a folder has no content")
	}
	var before map[string]uint32
	n := s.open(state, func(folder string) {
		if !accidentsOf(file)[name](t, filepath.Join(folder, file), content) {
			t.SkipNow()
		}
		before = sumFiles(t, folder)
	})
	repaired := n == nil || n.unavailable
	if repaired {
		refusal := strings.TrimSpace(s.log())
		if n == nil {
			t.Log("refused: ", refusal[strings.LastIndexByte(refusal, '\n')+1:])
		} else {
			compareAnswers(t, n.probe(), want)
			n.kill()
		}
		if refusal == "" || strings.Contains(refusal, "goroutine ") {
			t.Errorf("no clear refusal:\n%s", refusal)
		}
		s.checkUnchanged(state, file, before, n != nil)
		copyTree(t, original, filepath.Join(s.folderOf(state), file))
		if n = s.reopen(state); n == nil || n.unavailable {
			t.Fatalf("it still refuses when the file is back:\n%s", s.log())
		}
	}
	have := n.probe()
	if table := tableFile.FindStringSubmatch(file); table != nil && name != "unreadable" {
		n.must("DROP TABLE shop." + table[1] + "; CREATE TABLE shop." + table[1] + " (id INT)")
	}
	n.kill()
	if compareAnswers(t, have, want); repaired && len(have) < len(want) {
		t.Errorf("with the file back, these fail: %q", without(slices.Collect(maps.Keys(want)), slices.Collect(maps.Keys(have))))
	}
}

func compareAnswers(t *testing.T, have, want map[string]string) {
	for _, question := range slices.Sorted(maps.Keys(have)) {
		if answer := have[question]; answer != want[question] {
			t.Errorf("%s: %.60q of %d bytes, not %.60q of %d", question, answer, len(answer), want[question], len(want[question]))
		}
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}
