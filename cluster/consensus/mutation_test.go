package consensus

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// mutations lists the safeguards. Each entry has the source text of a safeguard, a replacement that disables it, and
// the test that must then fail.
var mutations = []struct{ name, file, source, mutant, test string }{
	{"proposal in a later term", "proposal.go", " || l.term != term {", " {", "TestProposalOfAnEarlierTermIsRefused"},
	{"open outcome reported as refused", "leader.go", "p.finish(ErrUnknown)", "p.finish(ErrNotLeader)", "TestSimulation"},
	{"lease never expires", "read.go", "return l.until - now", "return time.Second", "TestSimulation"},
	{"lease counted from the end of its round", "read.go", "l.roundStart + leaseDuration", "c.now() + leaseDuration", "TestSimulation"},
	{"vote despite a promise", "election.go", " && c.now() >= c.promisedUntil", "", "TestSimulation"},
	{"vote right after a restart", "election.go", "\tc.promisedUntil = c.now() + promiseDuration\n", "", "TestSimulation"},
	{"lease kept during a transfer", "leader.go", "true, c.awake\n\tc.lease.Store(nil)", "true, c.awake", "TestSimulation"},
	{"followers ahead of the leader", "leader.go", "return l.unpublished[0] - 1", "return math.MaxUint64", "TestSimulation"},
	{"read without waiting for its index", "read.go", " && r.pending[0].index <= c.visible()", "", "TestSimulation"},
	{"empty disk keeps its id", "id.go", "random>>(64-nodeShift+1)", "1", "TestSimulation"},
	{"data trusted without its log", "task.go", " && c.state.seeded", "", "TestSimulation"},
	{"leader without data keeps leading", "leader.go", "_ = c.transfer(0) // without", "// without", "TestReplicaThatCannotApplyVotesAndHandsOver"},
	{"second bootstrap", "core.go", "ID(log.Owner()) == first", "e.node == first.Node()", "TestSimulation"},
	{"trim ahead of the synced index", "task.go", "min(t.to, synced)", "max(t.to, min(t.to, synced))", "TestSimulation"},
	{"member ordered to delete itself", "membership.go", "l == nil || slices.Contains(c.members, m.from)", "l == nil", "TestSimulation"},
	{"acknowledgement before the write", "storage.go", "w.responses = append(w.responses, m.GetResponses()...)",
		"for _, r := range m.GetResponses() { if ID(r.GetTo()) == c.id { w.responses = append(w.responses, r) } else { c.sendRaft(r) } }", "TestSimulation"},
	{"log not synced", "../raftlog/append.go", "return end, s.file.Sync()", "if number > 1 { return end, nil }; return end, s.file.Sync()", "TestSimulation"},
	{"copy taken as proof of commits", "core.go", " && m.index > m.copied", " && m.index > 0", "TestCopyAheadOfAnUncommittedEntryIsNoFork"},
	{"former majority not fenced", "core.go", "c.state.lineage:\n\t\tc.remove()", "c.state.lineage:", "TestForcedRecoveryFencesTheFormerMajority"},
}

// TestMutations removes one safeguard at a time, through the compiler's overlay, and expects its test to fail.
func TestMutations(t *testing.T) {
	testenv.LongOnly(t)
	finding := regexp.MustCompile(`(?m)^\s+\w+_test\.go:\d+: (seed \d+, .*|timed out.*)`)
	for _, m := range mutations {
		t.Run(m.name, func(t *testing.T) {
			path, err := filepath.Abs(m.file)
			if err != nil {
				t.Fatal(err)
			}
			source, err := os.ReadFile(path)
			if err != nil || strings.Count(string(source), m.source) != 1 {
				t.Fatalf("%s must contain %q once: %v", m.file, m.source, err)
			}
			mutant, overlay := filepath.Join(t.TempDir(), "mutant.go"), filepath.Join(t.TempDir(), "overlay.json")
			replacement, _ := json.Marshal(map[string]any{"Replace": map[string]string{path: mutant}})
			for name, text := range map[string]string{mutant: strings.Replace(string(source), m.source, m.mutant, 1), overlay: string(replacement)} {
				if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			command := exec.Command("go", "test", "-vet=off", "-timeout=2m", "-overlay", overlay, "-run", "^"+m.test+"$", ".")
			command.Env = append(os.Environ(), "PANDA_TEST=", "PANDA_TEST_SEED=1", "PANDA_TEST_SCALE=5")
			output, _ := command.CombinedOutput()
			if !strings.Contains(string(output), "--- FAIL: "+m.test) {
				t.Fatalf("%s did not detect the mutation:\n%s", m.test, output)
			}
			t.Logf("%s", finding.Find(output))
		})
	}
}
