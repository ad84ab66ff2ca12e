package mysql8

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// An application is run by testdata/apps/run.sh.
type application struct {
	name, peer string
	// varying lists patterns of TABLE.COLUMN whose values the application takes from random numbers, durations, or the
	// order of its threads or of an unsorted result. A pattern for TABLE alone also covers the number of rows.
	varying string
}

var applications = []application{
	{"django", "apps-python", ""},
	{"wagtail", "apps-python", "auth_user.password django_session.session_* auth_group_permissions.id wagtailcore_groupcollectionpermission.id"},
	{"sqlalchemy", "apps-python", ""},
	{"airflow", "apps-airflow", "dag_run.run_id variable.val"},
	{"mlflow", "apps-mlflow", ""},
	{"drizzle", "apps-node", ""},
	{"strapi", "apps-node", ""},
	{"typeorm", "apps-node", ""},
	{"sequelize", "apps-node", ""},
	{"mikroorm", "apps-node", ""},
	{"ghost", "apps-ghost", "milestones sessions.session_* settings.value users.password"},
	{"hibernate", "apps-java", ""},
	{"flyway", "apps-java", "flyway_schema_history.execution_time"},
	{"liquibase", "apps-java", "DATABASECHANGELOG.DEPLOYMENT_ID"},
	{"gorm", "apps-gorm", ""},
	{"gitea", "apps-gitea", "repository.*size oauth2_application.id"},
	{"wordpress", "wordpress", "wp_users.user_pass"},
	{"mediawiki", "apps-php", "job objectcache page.page_random user.user_password recentchanges.rc_id change_tag.ct_rc_id"},
}

// generated matches the data that differs between any two runs: long hexadecimal IDs, and times from 2026 on as text or
// as Unix time. The programs use earlier times for their own data.
var generated = regexp.MustCompile(`[0-9a-f-]{24,}|20(2[6-9]|3\d)-?\d\d-?\d\d[T ]?[\d:.]*|\b1[7-9]\d{8,}(\.\d+)?`)

const applicationTimeMax = 15 * time.Minute

// TestApplications installs and uses each application on both servers, over TCP and with an ordinary account. It
// compares what they print, and the definitions and rows that they leave.
func TestApplications(t *testing.T) {
	testenv.LongOnly(t)
	if !isSealed(t) {
		return
	}
	// With a binary log, an ordinary account cannot create triggers.
	options := []string{"--skip-networking=0", "--bind-address=127.0.0.1", "--skip-log-bin", "--innodb-flush-log-at-trx-commit=0"}
	mysql := mysqld.StartMySQL84(t, t.TempDir(), append(options, "--port=3307")...)
	panda := mysqld.StartPanda(t, t.TempDir(), append(options, "--port=3308", "--panda-mysql-version=8.4")...)
	for _, a := range applications {
		t.Run(a.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "work") // some applications store this path
			want, got := a.run(t, dir, mysql, 3307), a.run(t, dir, panda, 3308)
			if len(got) != len(want) || len(want) == 1 {
				t.Errorf("%d results with panda, %d with MySQL", len(got), len(want))
			}
			for name := range want {
				compareLines(t, name, got[name], want[name])
			}
		})
	}
}

// isSealed reports whether the test has its own namespaces for the network and for processes. If not, it runs the test there.
func isSealed(t *testing.T) bool {
	const inside = "PANDA_TEST_SEALED"
	if os.Getenv(inside) != "" {
		return true
	}
	words := []string{"-n", "-p", "--mount-proc", "--kill-child", "sh", "-c", `ip link set lo up && "$@"`, "sh"}
	if out, err := exec.Command("unshare", append(words, "true")...).CombinedOutput(); err != nil {
		t.Skipf("namespaces need root, unshare and ip: %v\n%s", err, out)
	}
	_, subtests, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	cmd := exec.CommandContext(t.Context(), "unshare", append(words, os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$/"+subtests)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inside+"=1", "PANDA_TEST_BINARY="+testenv.Binary(t)), t.Output(), t.Output()
	if err := cmd.Run(); err != nil {
		t.Error(err)
	}
	return false
}

// run returns the application's output and the contents of its database, each under a title.
func (a application) run(t *testing.T, dir string, s *mysqld.Server, port int) map[string]string {
	script, err := filepath.Abs("testdata/apps/run.sh")
	if err = cmp.Or(err, os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		t.Fatal(err)
	}
	s.Within(2 * applicationTimeMax)
	s.Must(`SET NAMES utf8mb4; DROP DATABASE IF EXISTS app; CREATE DATABASE app; USE app;
		DROP USER IF EXISTS app; CREATE USER app IDENTIFIED BY 'secret'; GRANT ALL ON app.* TO app`)
	ctx, cancel := context.WithTimeout(t.Context(), applicationTimeMax)
	defer cancel()
	var messages strings.Builder
	cmd := exec.CommandContext(ctx, "unshare", "-p", "--mount-proc", "--kill-child", "sh", script, a.name) // no process outlives the script
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &messages, append(os.Environ(), "PEER="+mysqld.Home(t, a.peer), fmt.Sprint("PORT=", port))
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("on %s: %v\n%s%s", s.Query("SELECT VERSION()")[0][0], err, out, &messages)
	}
	results := map[string]string{"output": string(out)}
	for _, row := range s.Query("SHOW TABLES") {
		table := string(row[0])
		definition := string(s.Query("SHOW CREATE TABLE `" + table + "`")[0][1])
		if a.varies(table) {
			definition = regexp.MustCompile(` AUTO_INCREMENT=\d+`).ReplaceAllString(definition, "")
		} else {
			results["rows of "+table] = a.rows(s, table)
		}
		results["definition of "+table] = withSortedKeys(definition)
	}
	return results
}

// withSortedKeys sorts the keys of a definition, because several applications create them in a random order.
func withSortedKeys(definition string) string {
	lines := strings.Split(strings.ReplaceAll(definition, ",\n", "\n"), "\n")
	if first := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, " KEY ") }); first > 0 {
		slices.Sort(lines[first:])
	}
	return strings.Join(lines, "\n")
}

func (a application) varies(name string) bool {
	return slices.ContainsFunc(strings.Fields(a.varying), func(pattern string) bool {
		matches, _ := filepath.Match(pattern, name)
		return matches
	})
}

func (a application) rows(s *mysqld.Server, table string) string {
	var lines []string
	columns := s.Query("SHOW COLUMNS FROM `" + table + "`")
	for _, row := range s.Query("SELECT * FROM `" + table + "`") {
		line := "row"
		for i, value := range row {
			if name := string(columns[i][0]); value != nil && !a.varies(table+"."+name) {
				line += fmt.Sprintf(" %s=%q", name, generated.ReplaceAll(value, []byte("*")))
			}
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// compareLines reports the first line that differs.
func compareLines(t *testing.T, title, got, want string) {
	a, b := strings.Split(got+"\n(end)", "\n"), strings.Split(want+"\n(end)", "\n")
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			t.Errorf("%s, line %d\npanda: %.3000s\nMySQL: %.3000s", title, i+1, a[i], b[i])
			return
		}
	}
}
