package appliance

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
)

// wantOffered reports the entries of a release's list that this build no longer offers.
func wantOffered(t *testing.T, what string, want []string, have map[string]bool) {
	t.Helper()
	for _, word := range want {
		if !have[word] {
			t.Errorf("%s: %q is gone", what, word)
		}
	}
}

// completions returns the words that the shell completion offers after args.
func completions(t *testing.T, panda string, args []string) (words []string) {
	t.Helper()
	printed, err := exec.Command(panda, append([]string{"__complete"}, args...)...).Output()
	if err != nil {
		t.Errorf("completing %q: %v", args, err)
	}
	for line := range strings.Lines(string(printed)) {
		word, _, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		words = append(words, word)
	}
	return words
}

func setOf(words []string) map[string]bool {
	set := map[string]bool{}
	for _, word := range words {
		set[word] = true
	}
	return set
}

// TestOfferedWords checks each command, flag, setting and -o name of earlier releases.
func TestOfferedWords(t *testing.T) {
	offered := map[string]map[string]bool{} // by command line, since the releases share most of them
	forEachRelease(t, func(t *testing.T, v release) {
		for part := range strings.SplitSeq(strings.Join(v.lines(t, "words.txt"), "\n"), "\n\n") {
			words := strings.Split(strings.TrimSpace(part), "\n")
			args := strings.Fields(strings.TrimPrefix(words[0], "$ "))
			for i := range args {
				args[i] = strings.Trim(args[i], "'")
			}
			if offered[words[0]] == nil {
				offered[words[0]] = setOf(completions(t, program(t, "panda"), args))
			}
			wantOffered(t, words[0], words[1:], offered[words[0]])
		}
		if code, printed := runProgram(t, exec.Command(program(t, "panda"), "serve", "--config", v.file("panda.toml"), "--print-config")); code != 0 {
			t.Errorf("a file with all settings: exit code %d: %s", code, printed)
		}
	})
}

// TestOfferedExitCodes checks the exit codes that scripts rely on.
func TestOfferedExitCodes(t *testing.T) { forEachRelease(t, testExitCodes) }

func testExitCodes(t *testing.T, v release) {
	port := ports.Free(t) // nothing listens there
	for _, line := range v.lines(t, "exits.txt") {
		want, words, _ := strings.Cut(strings.TrimSpace(line), "  ")
		cmd := exec.Command(program(t, "panda"), strings.Fields(strings.ReplaceAll(words, "PORT", port))...)
		cmd.Dir = t.TempDir()
		if code, printed := runProgram(t, cmd); fmt.Sprint(code) != want {
			t.Errorf("panda %s: exit code %d, want %s: %s", words, code, want, printed)
		}
	}
}

// TestOperatorOf025 checks the routes, metrics and JSON fields that 0.2.5 offered to monitoring. It needs two nodes,
// because no single node can have both UDP and flash.
func TestOperatorOf025(t *testing.T) {
	t.Parallel()
	metrics, status, report := map[string]bool{}, map[string]bool{}, map[string]bool{}
	ca := newAuthority(t, "ca")
	ca.issue("server")
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("user:secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"-U", "-1"},
		{"--persist", "log", "--fsync", "always", "--data", t.TempDir(), "--set", "flash.files=" + t.TempDir() + "/flash:64MB", "--set", "memcache.auth_file=" + users},
	} {
		operator := ports.Address(t)
		r, folder, _ := startNodeProcess(t, append(args, "--admin", operator, "--tls", "--tls-certificate", ca.file("server.pem"), "--tls-key", ca.file("server.key"))...)
		if got := talk("unix", filepath.Join(folder, "s"), "set auth 0 0 11\r\nuser secret", "set hot 0 0 1\r\nx", strings.Repeat("get hot\r\n", 20000)); !strings.Contains(got, "VALUE hot") {
			t.Fatalf("%.100q", got)
		}
		if args[0] == "--persist" {
			if code, printed := runProgram(t, exec.Command(program(t, "panda"), "snapshot", operator)); code != 0 {
				t.Errorf("panda snapshot: exit code %d: %s", code, printed)
			}
		}
		for _, route := range v025.lines(t, "routes.txt") {
			path := strings.Fields(route)[2]
			text := fetchPage(t, "http://"+operator+path)
			switch path {
			case "/metrics":
				metricNames(text, metrics)
			case "/status":
				jsonFields(t, text, status)
			}
		}
		printed, err := exec.Command(program(t, "panda"), "status", operator, "--json", "--once", "--interval", "500ms").Output()
		if err != nil {
			t.Fatal(err)
		}
		jsonFields(t, string(printed), report)
		endProcess(t, r.Process.Pid)
	}
	wantOffered(t, "/metrics", v025.lines(t, "metrics.txt"), metrics)
	wantOffered(t, "/status", v025.lines(t, "status.txt"), status)
	wantOffered(t, "panda status --json", v025.lines(t, "report.txt"), report)
}

func fetchPage(t *testing.T, url string) string {
	t.Helper()
	reply, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if err != nil || reply.StatusCode != http.StatusOK {
		t.Errorf("%s: %s, %v", url, reply.Status, err)
	}
	return string(text)
}

var (
	metricLine = regexp.MustCompile(`(?m)^([a-zA-Z_:][\w:]*)(\{.*\})? `)
	labelName  = regexp.MustCompile(`(\w+)="`)
)

// metricNames lists each metric with its label names, in order.
func metricNames(text string, into map[string]bool) {
	for _, m := range metricLine.FindAllStringSubmatch(text, -1) {
		var labels []string
		for _, label := range labelName.FindAllStringSubmatch(m[2], -1) {
			labels = append(labels, label[1])
		}
		slices.Sort(labels)
		into[strings.Join(append([]string{m[1]}, labels...), " ")] = true
	}
}

// jsonFields lists each field by its path.
func jsonFields(t *testing.T, text string, into map[string]bool) {
	t.Helper()
	var v any
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v: %.200s", err, text)
	}
	notePaths(v, "", into)
}

func notePaths(v any, at string, into map[string]bool) {
	switch v := v.(type) {
	case map[string]any:
		for name, value := range v {
			into[at+name] = true
			notePaths(value, at+name+".", into)
		}
	case []any:
		for _, value := range v {
			notePaths(value, strings.TrimSuffix(at, ".")+"[].", into)
		}
	}
}
