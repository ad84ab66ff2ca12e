package mysqlsuite

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

var (
	results = flag.String("results", "", "directory for the output and the server logs of failed tests")
	limit   = flag.Duration("limit", 10*time.Minute, "time after which one of MySQL's tests counts as hanging")
)

// pollEvery is how often a run looks for a server's socket, or for a test's request to restart the server.
const pollEvery = 20 * time.Millisecond

// A run is the execution of one of MySQL's tests: its directories, environment and servers.
type run struct {
	t       *testing.T
	suite   *suite
	home    string
	vardir  string // MYSQLTEST_VARDIR
	env     []string
	ctx     context.Context // ends the servers
	servers sync.WaitGroup
}

func newRun(t *testing.T, s *suite) *run {
	home, err := os.MkdirTemp(os.Getenv("MYSQL_TEMP"), "panda-suite")
	must(t, err)
	r := &run{t: t, suite: s, home: home, vardir: filepath.Join(home, "var"), ctx: t.Context()}
	t.Cleanup(func() {
		r.servers.Wait()
		os.RemoveAll(home)
	})
	for _, dir := range []string{"tmp", "log", "run"} {
		must(t, os.MkdirAll(filepath.Join(r.vardir, dir), 0o755))
	}
	r.env = append(os.Environ(), "MYSQL_TEST_DIR="+s.dir, "MYSQLTEST_VARDIR="+r.vardir, "MYSQL_TMP_DIR="+r.vardir+"/tmp",
		"TZ=GMT-3", "LC_ALL=C", "MYSQL_CHARSETSDIR=")
	return r
}

// getenv is the value of a variable in the run's environment.
func (r *run) getenv(name string) string {
	for _, entry := range slices.Backward(r.env) {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return ""
}

func (r *run) logFile(server int) string {
	return fmt.Sprintf("%s/log/mysqld.%d.err", r.vardir, server)
}

// startServer returns when the server listens on its socket. The server runs until the test ends, and is restarted
// when the test asks for that.
func (r *run) startServer(number int, socket string, command []string) error {
	ended := make(chan struct{}, 1)
	r.servers.Go(func() {
		for extra, again := []string(nil), true; again; extra, again = r.awaitRestart(number) {
			r.serve(number, slices.Concat(command, extra))
			select {
			case ended <- struct{}{}:
			default:
			}
		}
	})
	for {
		select {
		case <-ended:
			log, _ := os.ReadFile(r.logFile(number))
			return fmt.Errorf("server %d does not start: %s", number, lastLines(string(log), 2))
		case <-time.After(pollEvery):
		}
		if c, err := net.Dial("unix", socket); err == nil {
			return c.Close()
		}
	}
}

// serve runs a server until it exits.
func (r *run) serve(number int, command []string) {
	log, err := os.OpenFile(r.logFile(number), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		r.t.Error(err)
		return
	}
	defer log.Close()
	c := exec.CommandContext(r.ctx, command[0], command[1:]...)
	c.Env, c.Dir, c.Stdout, c.Stderr = r.env, r.suite.dir, log, log
	if err := c.Run(); err != nil && r.ctx.Err() == nil {
		fmt.Fprintln(log, err)
	}
}

// awaitRestart waits until the test writes "restart", or "restart:OPTIONS", into a server's expect file.
func (r *run) awaitRestart(number int) (options []string, again bool) {
	file := fmt.Sprintf("%s/tmp/mysqld.%d.expect", r.vardir, number)
	for ; r.ctx.Err() == nil; <-time.After(pollEvery) {
		text, _ := os.ReadFile(file)
		if rest, ok := strings.CutPrefix(lastLines(string(text), 1), "restart"); ok {
			os.Remove(file)
			return splitWords(strings.TrimPrefix(rest, ":")), true
		}
	}
	return nil, false
}

// mysqltest runs a script and returns its output.
func (r *run) mysqltest(socket, database, script string) (string, error) {
	file := filepath.Join(r.home, "script.test")
	must(r.t, os.WriteFile(file, []byte("--disable_connect_log\n"+script), 0o644))
	ctx, cancel := context.WithTimeout(r.ctx, *limit)
	defer cancel()
	c := exec.CommandContext(ctx, filepath.Join(r.suite.clients, "mysqltest"), "--no-defaults", "--socket="+socket, "--port="+r.getenv("MASTER_MYPORT"),
		"--user=root", "--database="+database, "--basedir="+r.suite.dir+"/", "--tmpdir="+r.vardir+"/tmp", "--logdir="+r.vardir, "--silent", "--test-file="+file)
	var out, errors bytes.Buffer
	c.Dir, c.Env, c.Stdout, c.Stderr, c.WaitDelay = r.suite.dir, r.env, &out, &errors, time.Second
	if err := c.Run(); err != nil {
		return out.String(), fmt.Errorf("%w: %s", err, bytes.TrimSpace(errors.Bytes()))
	}
	return out.String(), nil
}

// connectionLine matches the lines that only MariaDB's mysqltest prints.
var connectionLine = regexp.MustCompile(`(?mi)^(connect|connection|disconnect)\s.*\n`)

// compare runs a test file and returns the first difference from its result file, or "".
func (r *run) compare(name, socket, test, result string) string {
	have, err := r.mysqltest(socket, "test", "--source "+test+"\n")
	have, want := connectionLine.ReplaceAllString(have, ""), connectionLine.ReplaceAllString(readText(r.t, result), "")
	if have == want && err == nil {
		return ""
	}
	if *results != "" {
		logs, _ := filepath.Glob(r.vardir + "/log/*.err")
		report := fmt.Sprintln(err)
		for _, log := range logs {
			report += filepath.Base(log) + ":\n" + lastLines(readText(r.t, log), 60) + "\n"
		}
		for suffix, text := range map[string]string{".have": have, ".want": want, ".log": report} {
			must(r.t, os.WriteFile(filepath.Join(*results, strings.ReplaceAll(name, "/", ".")+suffix), []byte(text), 0o644))
		}
	}
	return firstDifference(have, want, err)
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

func firstDifference(have, want string, err error) string {
	a, b := strings.Split(have, "\n"), strings.Split(want, "\n")
	for i := range b {
		if i < len(a) && a[i] == b[i] {
			continue
		}
		if err != nil {
			return fmt.Sprintf("line %d of %d: %.400s", i+1, len(b), strings.Join(strings.Fields(includedFrom.ReplaceAllString(err.Error(), "")), " "))
		}
		got := "nothing"
		if i < len(a) {
			got = a[i]
		}
		return fmt.Sprintf("line %d of %d: %.200q, wanted %.200q", i+1, len(b), got, b[i])
	}
	return fmt.Sprintf("more than was wanted: %v", err)
}

var includedFrom = regexp.MustCompile(`(?m)^included from .*\n|exit status 1: mysqltest: `)
