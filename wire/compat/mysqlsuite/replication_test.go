package mysqlsuite

import (
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	rewrite = flag.Bool("rewrite", false, "record which rpl and binlog tests pass on real servers")
	formats = flag.String("formats", "all", "all: run each test in every binlog format in which it passes; one: use only one of those formats")
)

const replicationList = "testdata/replication.txt"

// A pairing says which servers are panda. Server 1 is the master; all others are slaves.
type pairing struct {
	name          string
	master, slave bool
}

// TestReplication runs the rpl and binlog tests that real 5.5.9 servers pass. The binlog tests have no slave, and run
// only in the pairing "both". A known failure is listed as NAME or NAME.FORMAT, optionally with the prefix "PAIRING/".
func TestReplication(t *testing.T) {
	s := &replicationSuite{suite: openSuite(t), real: mysqld.Home(t, "mysql-5.5.9")}
	s.makeTemplate(t)
	if *rewrite {
		s.record(t)
		return
	}
	skips := readSkips(t, "../mysql-replication-skips.txt")
	for _, p := range []pairing{{"both", true, true}, {"master", true, false}, {"slave", false, true}} {
		t.Run(p.name, func(t *testing.T) {
			var passed, all atomic.Int64
			t.Cleanup(func() { t.Logf("panda as %s: %d of %d runs pass", p.name, passed.Load(), all.Load()) })
			for line := range strings.Lines(readText(t, replicationList)) {
				fields := strings.Fields(line)
				name, list := fields[0], fields[1:]
				if !s.only.MatchString(name) || strings.HasPrefix(name, "binlog.") && p.name != "both" {
					continue
				}
				if *formats == "one" {
					list = list[crc32.ChecksumIEEE([]byte(p.name+name))%uint32(len(list)):][:1]
				}
				for _, format := range list {
					t.Run(name+"."+format, func(t *testing.T) {
						t.Parallel()
						listed := p.name + "/" + name + "." + format
						for _, wider := range []string{p.name + "/" + name, name + "." + format, name} {
							if _, ok := skips[wider]; ok {
								listed = wider
							}
						}
						if all.Add(1); judge(t, listed, s.run(t, p, name, format), skips) {
							passed.Add(1)
						}
					})
				}
			}
		})
	}
}

type replicationSuite struct {
	*suite
	real     string // home of MySQL 5.5.9
	template string // the data directory that each server starts with
	ports    atomic.Int64
}

// makeTemplate makes a real server create the InnoDB files, accounts and databases that the tests expect.
func (s *replicationSuite) makeTemplate(t *testing.T) {
	s.template = mysqld.NewDir(t)
	server := mysqld.Start(t, s.template)
	server.Must(`DELETE FROM mysql.user WHERE user = ''; CREATE DATABASE mtr; CREATE TABLE mtr.test_suppressions (pattern VARCHAR(255)) ENGINE=MyISAM;
		CREATE DEFINER=root@localhost PROCEDURE mtr.add_suppression(pattern VARCHAR(255)) BEGIN INSERT INTO test_suppressions (pattern) VALUES (pattern); END`)
	server.Stop()
	must(t, os.RemoveAll(filepath.Join(s.template, "test")))
	must(t, os.Mkdir(filepath.Join(s.template, "test"), 0o755))
}

// The helper `record` writes the list of the tests that real servers pass, each with its formats.
func (s *replicationSuite) record(t *testing.T) {
	var mu sync.Mutex
	passed := map[string][]string{}
	t.Run("real", func(t *testing.T) {
		for _, group := range []string{"binlog", "rpl"} {
			tests, err := filepath.Glob(filepath.Join(s.dir, "suite", group, "t", "*.test"))
			must(t, err)
			for _, test := range tests {
				name := group + "." + strings.TrimSuffix(filepath.Base(test), ".test")
				for _, format := range s.formatsOf(name) {
					t.Run(name+"."+format, func(t *testing.T) {
						t.Parallel()
						if difference := s.run(t, pairing{name: "real"}, name, format); difference != "" {
							t.Skip(difference)
						}
						mu.Lock()
						defer mu.Unlock()
						passed[name] = append(passed[name], format)
					})
				}
			}
		}
	})
	var lines []string
	for name, list := range passed {
		slices.Sort(list)
		lines = append(lines, name+" "+strings.Join(list, " ")+"\n")
	}
	slices.Sort(lines)
	must(t, os.WriteFile(replicationList, []byte(strings.Join(lines, "")), 0o644))
}

// formatsOf lists the binlog formats that a test can run in on a release build.
func (s *replicationSuite) formatsOf(name string) []string {
	test, result := s.files(name)
	if _, err := os.Stat(result); err != nil || !s.only.MatchString(name) {
		return nil
	}
	list, includes := []string{"mixed", "row", "statement"}, map[string]bool{}
	s.included(test, includes)
	for include := range includes {
		if allowed, ok := strings.CutPrefix(include, "have_binlog_format_"); ok {
			list = slices.DeleteFunc(list, func(format string) bool { return !strings.Contains(allowed, format) })
		}
		if slices.Contains([]string{"have_debug.inc", "have_debug_sync.inc", "have_ndb.inc", "have_udf.inc", "big_test.inc"}, include) {
			return nil
		}
	}
	return list
}

// run runs one test on new servers, and returns the first difference from its result file.
func (s *replicationSuite) run(t *testing.T, p pairing, name, format string) string {
	test, result := s.files(name)
	base := strings.TrimSuffix(test, ".test")
	groups := optionGroups{}
	for _, file := range []string{base + ".cnf", filepath.Join(test, "../../my.cnf"), filepath.Join(s.dir, "include/default_my.cnf")} {
		if _, err := os.Stat(file); err == nil {
			groups.read(t, s.suite, file)
			break
		}
	}
	r := newRun(t, s.suite)
	must(t, os.Symlink(filepath.Join(s.dir, "std_data"), filepath.Join(r.vardir, "std_data")))
	var references []string // of the form @mysqld.1.port, each followed by its value
	servers := 0
	for n := 1; ; n++ {
		if _, ok := groups[fmt.Sprint("mysqld.", n)]; !ok {
			break
		}
		servers = n
		references = append(references, fmt.Sprintf("@mysqld.%d.port", n), fmt.Sprint(13000+s.ports.Add(1)),
			fmt.Sprintf("@mysqld.%d.socket", n), fmt.Sprintf("%s/tmp/mysqld.%d.sock", r.vardir, n))
	}
	resolve := strings.NewReplacer(references...).Replace
	for _, entry := range groups["ENV"] {
		r.env = append(r.env, resolve(entry))
	}
	s.setClients(r, resolve)
	for n := 1; n <= servers; n++ {
		role, isPanda := "slave", p.slave
		if n == 1 {
			role, isPanda = "master", p.master
		}
		command := s.serverCommand(r, n, isPanda)
		for _, option := range slices.Concat([]string{"port=@mysqld.N.port", "socket=@mysqld.N.socket"}, groups["mysqld"], groups[fmt.Sprint("mysqld.", n)]) {
			command = append(command, "--"+resolve(strings.Replace(option, "@mysqld.N", fmt.Sprint("@mysqld.", n), 1)))
		}
		own, _ := os.ReadFile(base + "-" + role + ".opt")
		command = append(append(command, "--binlog-format="+format), splitWords(os.Expand(string(own), r.getenv))...)
		if _, err := os.Stat(base + "-" + role + ".sh"); err == nil {
			setup := exec.Command("sh", base+"-"+role+".sh")
			setup.Env = r.env
			must(t, setup.Run())
		}
		if err := r.startServer(n, resolve(fmt.Sprintf("@mysqld.%d.socket", n)), slices.DeleteFunc(command, runnerOption.MatchString)); err != nil {
			return err.Error()
		}
	}
	return r.compare(p.name+"."+name+"."+format, resolve("@mysqld.1.socket"), test, result)
}

// serverCommand makes a server's data directory, and returns the command that starts the server, without the test's
// options.
func (s *replicationSuite) serverCommand(r *run, n int, isPanda bool) []string {
	data := fmt.Sprintf("%s/mysqld.%d/data", r.vardir, n)
	must(r.t, os.CopyFS(data, os.DirFS(s.template)))
	share := filepath.Join(s.real, "share", "share")
	command := []string{s.panda, "mysqld", "--no-defaults"}
	if !isPanda {
		command = []string{filepath.Join(s.real, "mysqld"), "--no-defaults", "--basedir=" + share, "--lc-messages-dir=" + share,
			"--character-sets-dir=" + filepath.Join(share, "charsets"), "--innodb-use-native-aio=0"}
	}
	return append(command, "--user=root", "--datadir="+data, "--tmpdir="+r.vardir+"/tmp", fmt.Sprint("--server-id=", n),
		fmt.Sprintf("--pid-file=%s/run/mysqld.%d.pid", r.vardir, n), "--default-storage-engine=MyISAM")
}

// mariaDBVariables removes the session variables that MariaDB's mysqlbinlog sets and 5.5 does not have.
const mariaDBVariables = `s/, @@session\.(check_constraint_checks|sql_if_exists|explicit_defaults_for_timestamp|system_versioning_insert_history)=[01]//g`

// setClients defines the variables through which the tests run client programs.
func (s *replicationSuite) setClients(r *run, resolve func(string) string) {
	binlog := filepath.Join(r.home, "mysqlbinlog")
	must(r.t, os.WriteFile(binlog, fmt.Appendf(nil, "#!/bin/bash\nset -o pipefail\n%s/mariadb-binlog --no-defaults --disable-force-if-open --local-load=%s/tmp \"$@\" | sed -E '%s'\n",
		s.clients, r.vardir, mariaDBVariables), 0o755))
	client := func(program string, server int) string {
		return resolve(fmt.Sprintf("%s/%s --no-defaults --default-character-set=latin1 --user=root --socket=@mysqld.%d.socket", s.clients, program, server))
	}
	r.env = append(r.env, "MYSQL_BINLOG="+binlog, "MYSQL="+client("mariadb", 1), "MYSQL_SLAVE="+client("mariadb", 2),
		"MYSQL_DUMP="+client("mariadb-dump", 1)+" --xml", "MYSQL_DUMP_SLAVE="+client("mariadb-dump", 2)+" --xml", // XML, because an SQL dump needs a newer server
		"DEFAULT_MASTER_PORT=3306")
}
