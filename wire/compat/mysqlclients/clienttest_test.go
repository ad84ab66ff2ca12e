package mysqlclients

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// clientTestFailures are the tests of mysql_client_test that pass on MySQL 5.5.9 and fail on panda.
var clientTestFailures = map[string]string{
	"test_bug4079":        "panda answers EXECUTE with only the error if it occurs before the first row; 5.5.9 sends the columns first",
	"test_bug15510":       "the warning count is in the packet after the rows, but not in the packet after the columns",
	"test_bug32265":       "an empty table alias counts as no alias",
	"test_ps_query_cache": "there is no query cache",
}

// clientTestFailuresInCluster are the tests that fail only in a cluster.
var clientTestFailuresInCluster = map[string]string{"test_bug1500": "it creates a FULLTEXT key"}

// TestClientTest runs each test of MariaDB's mysql_client_test separately, on MySQL 5.5.9 and on panda.
func TestClientTest(t *testing.T) {
	testenv.LongOnly(t)
	program := filepath.Join(mysqld.Home(t, "mariadb-client-test"), "usr", "bin", "mariadb-client-test")
	if err := exec.Command("unshare", "-rn", "true").Run(); err != nil {
		t.Skipf("no network namespace for the client: %v", err)
	}
	listed, _ := exec.Command(program, "--no-defaults", "--show-tests").Output() // it exits with 1
	_, names, _ := strings.Cut(string(listed), ":")
	all := strings.Fields(names)

	const fast = "--innodb-flush-log-at-trx-commit=0"
	unfit := runClientTests(t, program, all, func() (string, func()) {
		return disposable(mysqld.Start(t, mysqld.NewDir(t), "--skip-grant-tables=0", fast))
	})
	var fit []string
	for _, name := range all {
		writesFiles := follower != nil && name == "test_frm_bug" // this test writes into the directory of only one replica
		if _, failed := unfit[name]; !failed && !writesFiles {
			fit = append(fit, name)
		}
	}
	if len(fit) < 200 {
		t.Fatalf("only %d of %d tests pass on MySQL 5.5.9", len(fit), len(all))
	}
	failed := runClientTests(t, program, fit, func() (string, func()) {
		if follower == nil {
			return disposable(mysqld.StartPanda(t, mysqld.NewDir(t), fast))
		}
		follower.Reset()
		follower.Must("CREATE DATABASE test")
		return follower.Socket(), func() {}
	})
	for _, name := range fit {
		output, fails := failed[name]
		switch known := clientTestFailures[name] != "" || follower != nil && clientTestFailuresInCluster[name] != ""; {
		case fails && !known:
			t.Errorf("%s fails:\n%s", name, output[max(len(output)-500, 0):])
		case known && !fails:
			t.Errorf("%s passes: remove it from clientTestFailures", name)
		}
	}
	t.Logf("%d of the %d tests that pass on MySQL 5.5.9 pass on panda", len(fit)-len(failed), len(fit))
}

// runClientTests returns the output of the tests that fail. A failed test leaves its objects behind, so the next
// one gets a new server.
func runClientTests(t *testing.T, program string, names []string, start func() (socket string, stop func())) map[string]string {
	failed, work := map[string]string{}, t.TempDir()
	socket, stop := start()
	for _, name := range names {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		client := exec.CommandContext(ctx, "unshare", "-rn", program, "--no-defaults", "--user=root", "--socket="+socket, "--testcase", "--vardir="+work, name)
		client.Dir, client.Env = work, append(os.Environ(), "MYSQL_TMP_DIR="+work)
		output, err := client.CombinedOutput()
		cancel()
		if err != nil {
			failed[name] = string(output)
			stop()
			socket, stop = start()
		}
	}
	stop()
	return failed
}

func disposable(server *mysqld.Server) (socket string, stop func()) {
	return server.Socket(), func() {
		server.Kill()
		os.RemoveAll(server.Dir)
	}
}
