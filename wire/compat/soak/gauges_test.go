package soak

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
)

const megabyte = 1 << 20

// gauges are the resources that must stay level. A gauge may exceed its peak of the warm-up by a tenth plus its slack.
var gauges = []struct {
	name  string
	slack float64
	read  func(s *soak, n *mysqlcluster.Node, metrics string) float64
}{
	{"resident_mb", 32, metric("process_resident_memory_bytes", megabyte)},
	{"heap_mb", 16, metric("go_memstats_heap_alloc_bytes", megabyte)},
	{"open_files", 8, metric("process_open_fds", 1)},
	{"goroutines", 8, metric("go_goroutines", 1)},
	// The slack of a directory is two segments of its log.
	{"keys_mb", 512, func(s *soak, n *mysqlcluster.Node, _ string) float64 { return megabytesIn(s.dataDir(n.Number)) }},
	{"cluster_mb", 32, func(_ *soak, n *mysqlcluster.Node, _ string) float64 {
		return megabytesIn(filepath.Join(n.Dir, "cluster"))
	}},
}

func metric(name string, unit float64) func(*soak, *mysqlcluster.Node, string) float64 {
	line := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`)
	return func(s *soak, n *mysqlcluster.Node, metrics string) (value float64) {
		if match := line.FindStringSubmatch(metrics); match != nil {
			value, _ = strconv.ParseFloat(match[1], 64)
		}
		if value == 0 {
			s.report("node %d has no metric %s", n.Number, name)
		}
		return value / unit
	}
}

func megabytesIn(dir string) (size float64) {
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if info, err := os.Lstat(path); err == nil { // the node removes files meanwhile
			size += float64(info.Size())
		}
		return nil
	})
	return size / megabyte
}

// A level follows one gauge of one node.
type level struct {
	samples int
	peak    float64 // of the warm-up
	high    int     // consecutive samples above the limit, since the last finding
}

// leaks adds a round's sample, and reports whether the gauge has been above its limit for an eighth of the rounds.
// Garbage and logs rise and fall, so single samples prove nothing.
func (l *level) leaks(value, slack float64, rounds int) bool {
	if l.samples++; l.samples <= max(rounds/4, roundsMin/2) {
		l.peak = max(l.peak, value)
	}
	if l.high++; value <= l.peak*1.1+slack {
		l.high = 0
	}
	if l.high < max(rounds/8, roundsMin/3) {
		return false
	}
	l.high = 0
	return true
}

func (s *soak) sample(n *mysqlcluster.Node) {
	metrics, err := s.Command(n.Number, "curl", "-sSf", "--noproxy", "*", "--max-time", "60", "http://127.0.0.1:8088/metrics").CombinedOutput()
	if err != nil {
		s.report("node %d: metrics: %v: %s", n.Number, err, metrics)
		return
	}
	var line strings.Builder
	for _, g := range gauges {
		name, value := fmt.Sprintf("%s of node %d", g.name, n.Number), g.read(s, n, string(metrics))
		fmt.Fprintf(&line, " %s=%.0f", g.name, value)
		l := s.levels[name]
		if l.leaks(value, g.slack, s.rounds) {
			s.report("%s has grown to %.0f, from at most %.0f in the warm-up", name, value, l.peak)
		}
		s.levels[name] = l
	}
	s.log("node %d:%s", n.Number, &line)
}

func TestLevelTellsGrowthFromSawtooth(t *testing.T) {
	leaks := func(value func(minute int) int) (found bool) {
		var l level
		for minute := range 120 {
			found = l.leaks(float64(value(minute)), 8, 120) || found
		}
		return found
	}
	if !leaks(func(minute int) int { return 100 + minute/3 }) {
		t.Error("slow growth went unnoticed")
	}
	if leaks(func(minute int) int { return 100 + minute%10*minute }) {
		t.Error("a gauge that always returns to its level counts as leaking")
	}
}
