package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/perf"
	"github.com/pandabeardb/panda/perf/floor"
	"github.com/pandabeardb/panda/perf/hits"
	"github.com/pandabeardb/panda/perf/peer"
)

func TestUsage(t *testing.T) {
	for _, args := range [][]string{nil, {"what"}, {"-quick"}} {
		if _, err := run(t.Context(), args, io.Discard, io.Discard); !errors.Is(err, errUsage) {
			t.Errorf("%q: %v", args, err)
		}
	}
	for _, args := range [][]string{{"-rows", "("}, {"extra"}, {"-no-such-flag"}} {
		if _, err := parse("compare", args, io.Discard); err == nil {
			t.Errorf("%q was accepted", args)
		}
	}
	if _, err := run(t.Context(), []string{"compare", "-subject", "memcached", "-against", "redis"}, io.Discard, io.Discard); !errors.Is(err, perf.ErrOptions) {
		t.Errorf("-against redis: %v", err)
	}
}

// TestNothingToMeasure uses an expression that matches no row. The expression must be rejected before a server starts.
func TestNothingToMeasure(t *testing.T) {
	for name, want := range map[string]error{"compare": perf.ErrOptions, "durable": perf.ErrOptions, "tier": perf.ErrOptions, "redis": perf.ErrOptions, "hits": hits.ErrOptions} {
		if _, err := run(t.Context(), []string{name, "-subject", "memcached", "-rows", "no such row", "-latency=false"}, io.Discard, io.Discard); !errors.Is(err, want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestDocNamesAllChecks checks that the package comment, which is the command's manual, lists every check.
func TestDocNamesAllChecks(t *testing.T) {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range checks {
		if !strings.Contains(string(doc), "//	pandaperf "+c.name+" ") {
			t.Errorf("%s is not in doc.go", c.name)
		}
	}
}

// TestReports runs end to end, with memcached in panda's place: it starts servers, runs a check, and writes a report.
func TestReports(t *testing.T) {
	testenv.LongOnly(t)
	if runtime.GOOS != "linux" {
		t.Skip("SKIP: measuring needs Linux's /proc and epoll")
	}
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"compare": {[]string{"-against", "floor", "-rounds", "1", "-ops", "0.01", "-rows", "^get/depth=64$"}, "\nBenchmarkServer/get/depth=64/t=1/server=floor-"},
		"hits":    {[]string{"-rows", "^loop/2x$", "-ops", "0.001"}, "loop/2x"},
		"soak":    {[]string{"-duration", "1s", "-clients", "2"}, "no wrong answer"},
	} {
		t.Run(name, func(t *testing.T) {
			out := filepath.Join(t.TempDir(), "report.txt")
			var stdout bytes.Buffer
			_, err := run(t.Context(), append([]string{name, "-subject", "memcached", "-out", out}, c.args...), &stdout, io.Discard)
			if errors.Is(err, peer.ErrMissing) || errors.Is(err, floor.ErrNoCompiler) {
				t.Skip("SKIP: ", err)
			}
			file, readErr := os.ReadFile(out)
			if err != nil || readErr != nil || string(file) != stdout.String() || !strings.Contains(stdout.String(), c.want) {
				t.Errorf("%v, %v; no %q, or file and output differ:\n%s", err, readErr, c.want, &stdout)
			}
		})
	}
}
