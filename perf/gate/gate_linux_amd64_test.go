package gate

import (
	"cmp"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf/steps"
)

var (
	rewrite   = flag.Bool("rewrite", false, "write the measured counts to "+tableFile)
	rowFilter = flag.String("rows", "", "measure only the rows that match this `expression`")
	functions = flag.Int("functions", 0, "print each row's `N` functions with the most instructions")
)

const (
	tableFile = "testdata/counts.txt"
	// attempts is the number of processes in which a row must exceed its limits before it fails.
	attempts = 4
	// rewriteSamples is the number of measurements per row when the table is rewritten. The lowest measurement is
	// recorded.
	rewriteSamples = 2
)

// A run measures rows of one binary.
type run struct {
	t           *testing.T
	binary      string
	environment []string
	toolchain   string
	committed   *table
	results     map[string]*measurement // the minimum of all samples
	samples     map[string]int
	failures    map[string]error // why the last attempt gave no sample
}

func newRun(t *testing.T, binary string) *run {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		t.Fatal(err)
	}
	r := &run{t: t, binary: binary, toolchain: info.GoVersion, results: map[string]*measurement{}, samples: map[string]int{}, failures: map[string]error{}}
	for _, s := range info.Settings {
		switch {
		case s.Key == "-race" || s.Key == "-pgo" || s.Key == "-cover":
			t.Skipf("the recorded counts are for a plain build, but this build has %s", s.Key)
		case s.Key == "GOAMD64":
			r.toolchain += " " + s.Value
		}
	}
	text, err := os.ReadFile(tableFile)
	if err == nil {
		r.committed, err = parseTable(string(text))
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// excess describes where a row is over its limits.
func (r *run) excess(name string) []string {
	committed, found := r.committed.rows[name]
	switch {
	case r.results[name] == nil:
		return []string{fmt.Sprint("not measured: ", r.failures[name])}
	case !found:
		return []string{"not in " + tableFile}
	}
	return r.results[name].excess(committed, r.toolchain == r.committed.toolchain)
}

// The method `measure` samples the rows that match the filter, until the callback accepts them or the attempts are used
// up. It returns the rows that this machine can measure.
func (r *run) measure(filter string, done func(name string) bool) []row {
	matches := regexp.MustCompile(filter).MatchString
	wanted := slices.DeleteFunc(slices.Clone(rows), func(x row) bool { return !matches(x.name) })
	for attempt := range attempts {
		for _, batched := range []bool{false, true} {
			list := slices.DeleteFunc(slices.Clone(rows), func(x row) bool { return (x.batch > 0) != batched })
			open := map[string]bool{}
			for _, x := range wanted {
				if (x.batch > 0) == batched && (attempt == 0 || !done(x.name)) {
					open[x.name] = true
				}
			}
			if err := r.sample(list, open, attempt); errors.Is(err, errNoIOUring) {
				r.t.Logf("SKIPPED: the rows with a batch: %v", errNoIOUring)
				wanted = slices.DeleteFunc(wanted, func(x row) bool { return x.batch > 0 })
			} else if errors.Is(err, steps.ErrUnavailable) {
				r.t.Skip(err)
			} else if errors.Is(err, steps.ErrNoSymbol) {
				r.t.Fatal(err)
			} else if err != nil { // another test may have taken the port
				r.t.Log("the server did not start, or did not answer: ", err)
			}
		}
	}
	return wanted
}

// The method `sample` measures each unfinished row once, and replays the finished rows that precede it. After a row
// fails, sampling continues with a new server.
func (r *run) sample(list []row, open map[string]bool, attempt int) error {
	for len(open) > 0 {
		for !open[list[len(list)-1].name] {
			list = list[:len(list)-1]
		}
		s, err := startServer(r.binary, list, r.environment)
		if err != nil {
			return err
		}
		err = s.shiftSampling(attempt)
		for i := 0; i < len(list) && err == nil; i++ {
			x := &list[i]
			if !open[x.name] {
				err = s.replay(x)
			} else if delete(open, x.name); !r.sampleRow(s, x) {
				break
			}
		}
		if s.close(); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) sampleRow(s *server, x *row) bool {
	m, err := s.measure(x)
	if err != nil {
		r.failures[x.name] = fmt.Errorf("%w; the server's log: %s", err, s.log())
		r.t.Logf("%s: no sample: %v", x.name, err)
		return false
	}
	if before := r.results[x.name]; before != nil {
		r.t.Logf("%s: measured again: %v after %v", x.name, m.counts, before.counts)
		m.counts = m.least(before.counts)
	}
	r.results[x.name] = m
	r.samples[x.name]++
	return true
}

func (m *measurement) details() string {
	var b strings.Builder
	short := func(function string) string { return strings.TrimPrefix(function, module) }
	for _, line := range m.shared {
		if line.Words > 0 {
			fmt.Fprintf(&b, "\n  shared line %#x, %d words: written by %s", line.Address, line.Words, short(line.Writer))
		} else {
			fmt.Fprintf(&b, "\n  falsely shared line %#x: written by %s", line.Address, short(line.Writer))
		}
	}
	in := m.cheapest.Instructions
	names := slices.SortedFunc(maps.Keys(in), func(x, y string) int { return cmp.Or(in[y]-in[x], cmp.Compare(x, y)) })
	for _, name := range names[:min(*functions, len(names))] {
		fmt.Fprintf(&b, "\n  %6d %s", in[name], short(name))
	}
	return b.String()
}

func TestCounts(t *testing.T) {
	if invariant.On {
		t.Skip("the recorded counts are for a build without the race detector")
	}
	r := newRun(t, testenv.Binary(t))
	wanted := r.measure(*rowFilter, func(name string) bool {
		if *rewrite {
			return r.samples[name] >= rewriteSamples
		}
		return len(r.excess(name)) == 0 || *rowFilter != "" && r.samples[name] > 0
	})
	measured := &table{r.toolchain, map[string]counts{}}
	for _, x := range wanted {
		m := r.results[x.name]
		if m != nil {
			measured.rows[x.name] = m.counts
			if details := m.details(); details != "" {
				t.Log(x.name, details)
			}
		}
		if over := r.excess(x.name); len(over) > 0 && (!*rewrite || m == nil) {
			t.Errorf("%s: %s. If that is intended, run `make counts`.", x.name, strings.Join(over, "; "))
		}
	}
	t.Logf("\n%s", measured)
	if !*rewrite || t.Failed() {
		return
	}
	for _, x := range rows {
		if committed, found := r.committed.rows[x.name]; found && r.results[x.name] == nil {
			measured.rows[x.name] = committed
		}
	}
	if err := os.WriteFile(tableFile, []byte(measured.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

// The code in `planted` is added to package netio, and called at the start of each turn.
const planted = `package netio

import ("os"; "sync/atomic"; "syscall")

var (
	plant   = os.Getenv("PLANT")
	counter atomic.Int64
)

func (l *Core) regress() {
	switch plant {
	case "loop":
		for i := range 40 { l.in[len(l.in)-1] += byte(i) }
	case "allocation":
		l.vecs = make([][]byte, 0, vectorsMax)
	case "counter":
		counter.Add(1)
	case "call":
		syscall.Getppid()
	}
}
`

// TestPlantedRegressions builds a server with regressions that an environment variable turns on.
func TestPlantedRegressions(t *testing.T) {
	testenv.LongOnly(t)
	const turn, name = "func (l *Core) turn(c *Conn, steps int) {", "memcache/get"
	root, dir := testenv.Root(t), t.TempDir()
	core, err := os.ReadFile(filepath.Join(root, "netio/core.go"))
	if err != nil || !strings.Contains(string(core), turn) {
		t.Fatalf("netio/core.go has no %q (%v)", turn, err)
	}
	overlay, _ := json.Marshal(map[string]map[string]string{"Replace": {
		filepath.Join(root, "netio/core.go"): filepath.Join(dir, "core.go"), filepath.Join(root, "netio/planted.go"): filepath.Join(dir, "planted.go"),
	}})
	for file, text := range map[string]string{"core.go": strings.Replace(string(core), turn, turn+" l.regress();", 1), "planted.go": planted, "overlay": string(overlay)} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	binary := filepath.Join(dir, "panda")
	build := exec.Command("go", "build", "-trimpath", "-ldflags=-w", "-overlay", filepath.Join(dir, "overlay"), "-o", binary, "./appliance/cmd/panda")
	build.Dir, build.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for plant, columns := range map[string][]string{"": nil, "loop": {"own"}, "allocation": {"allocations"}, "counter": {"locked", "shared"}, "call": {"syscalls"}} {
		r := newRun(t, binary)
		r.environment = []string{"PLANT=" + plant}
		r.measure("^"+name+"$", func(name string) bool { return len(r.excess(name)) == 0 })
		over := strings.Join(r.excess(name), "; ")
		t.Logf("planted %q: %s", plant, over)
		if (over == "") != (columns == nil) || slices.ContainsFunc(columns, func(c string) bool { return !strings.Contains(over, c) }) {
			t.Errorf("planted %q: the gate reports %q, want %q", plant, over, columns)
		}
	}
}
