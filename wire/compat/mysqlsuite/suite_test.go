package mysqlsuite

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

// TestSuite runs the single-server tests that a real 5.5.9 passes.
func TestSuite(t *testing.T) {
	suite := openSuite(t)
	skips := readSkips(t, "../mysql-skips.txt")
	var passed, all atomic.Int64
	t.Cleanup(func() { t.Logf("%d of %d tests pass", passed.Load(), all.Load()) })
	for _, name := range strings.Fields(readText(t, "testdata/suite.txt")) {
		if !suite.only.MatchString(name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			all.Add(1)
			if judge(t, name, runSingle(t, suite, name), skips) {
				passed.Add(1)
			}
		})
	}
}

// runSingle runs one test on a new server, and returns the first difference from its result file.
func runSingle(t *testing.T, suite *suite, name string) string {
	r := newRun(t, suite)
	socket, data := filepath.Join(r.home, "s"), filepath.Join(r.home, "data")
	must(t, os.Mkdir(data, 0o755))
	r.env = append(r.env, "MASTER_MYSOCK="+socket, "MASTER_MYPORT=3306", "MYSQLD_DATADIR="+data)
	command := []string{suite.panda, "mysqld", "--no-defaults", "--user=root", "--datadir=" + data, "--socket=" + socket, "--bind-address=127.0.0.1"}
	if err := r.startServer(1, socket, append(command, suiteOptions...)); err != nil {
		return err.Error()
	}
	if out, err := r.mysqltest(socket, "information_schema", prologue); err != nil {
		t.Fatalf("prologue: %v %s", err, out)
	}
	test, result := suite.files(name)
	return r.compare(name, socket, test, result)
}

// files returns the paths of a test and its result. A name of the form SUITE.NAME refers to that suite's folder, and ~
// stands for a slash.
func (s *suite) files(name string) (test, result string) {
	group, short, ok := strings.Cut(name, ".")
	if !ok {
		return filepath.Join(s.dir, "t", name+".test"), filepath.Join(s.dir, "r", name+".result")
	}
	folder := filepath.Join(s.dir, "suite", strings.ReplaceAll(group, "~", "/"))
	return filepath.Join(folder, "t", short+".test"), filepath.Join(folder, "r", short+".result")
}

// suiteOptions are the options that the tests expect on every server. They come from include/default_mysqld.cnf.
var suiteOptions = []string{"--character-set-server=latin1", "--default-storage-engine=MyISAM", "--local-infile", "--log-bin-trust-function-creators=1",
	"--key_buffer_size=1M", "--sort_buffer_size=256K", "--max_heap_table_size=1M"}

// prologue creates the objects that the tests expect to exist.
const prologue = `--disable_query_log
--disable_warnings
create database if not exists test;
create database mtr;
delimiter |;
create procedure mtr.add_suppression(pattern varchar(255)) begin end|
delimiter ;|
insert into mysql.db values ('%', 'test', '', 'Y','Y','Y','Y','Y','Y','N','Y','Y','Y','Y','Y','Y','Y','Y','N','N','Y','Y'),
  ('%', 'test\\_%', '', 'Y','Y','Y','Y','Y','Y','N','Y','Y','Y','Y','Y','Y','Y','Y','N','N','Y','Y');
flush privileges;
select 'ready';
`
