package accidents

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/pandabeardb/panda/internal/testenv"
)

func isCluster(state string) bool { return strings.HasSuffix(state, "-cluster") }
func isKilled(state string) bool  { return strings.HasPrefix(state, "killed") }
func isCopy(state string) bool    { return state == "backup" || state == "archive" || state == "binlog" }

// The method `prepare` creates the files of a state in the folder "pristine".
func (s *site) prepare(state string) {
	s.inCluster = isCluster(state)
	n := s.start()
	if n == nil {
		s.t.Fatal(s.log())
	}
	if s.inCluster {
		s.run("cluster", "init", "--mysql", "--at", s.admin)
	}
	n.create()
	n.fill(0)
	s.run("snapshot", s.admin)
	if n.stop(); state == "archive" {
		n = s.start("--archive", s.folderOf(state))
		testenv.Await(s.t, "the archive's first copies", func() bool { return s.command("backup", "--verify", state).Run() == nil })
	} else {
		n = s.start()
	}
	if state == "binlog" {
		s.run("backup", "backup", "--pid", fmt.Sprint(n.process.Pid), "--only", "tables")
	}
	if n.must(lateDefinitions); state == "binlog" {
		n.kill()
		n = s.start()
	}
	n.fill(20)
	switch {
	case isKilled(state):
		testenv.Await(s.t, "the log's segment to be recorded", func() bool {
			text, _ := os.ReadFile(s.path("data/KEYSPACE"))
			return bytes.Contains(text, []byte("segment 2"))
		})
		n.kill()
	case state == "backup":
		s.run("backup", "backup", "--pid", fmt.Sprint(n.process.Pid))
	}
	if n.stop(); state == "binlog" {
		s.moveBinaryLog(s.folderOf(state))
	}
	must(s.t, os.Rename(s.folderOf(state), s.path("pristine")))
}

// moveBinaryLog moves the files of the binary log to a new folder, and notes where the log ends.
func (s *site) moveBinaryLog(folder string) {
	const last = "mysql-bin.000003"
	info, err := os.Stat(s.path("data/mysql/" + last))
	must(s.t, err)
	s.logEnd = fmt.Sprint(last, ":", info.Size())
	must(s.t, os.Mkdir(folder, 0o755))
	files, _ := filepath.Glob(s.path("data/mysql/mysql-bin.*"))
	for _, file := range files {
		must(s.t, os.Rename(file, filepath.Join(folder, filepath.Base(file))))
	}
}

// folderOf returns the folder whose files are damaged.
func (s *site) folderOf(state string) string {
	if isCopy(state) {
		return s.path(state)
	}
	return s.path("data")
}

// open starts a node on a changed copy of the pristine files. It returns nil if the node refuses to start.
func (s *site) open(state string, change func(folder string)) *node {
	copyTree(s.t, s.path("pristine"), s.folderOf(state))
	change(s.folderOf(state))
	return s.reopen(state)
}

func (s *site) reopen(state string) *node {
	if isCopy(state) {
		must(s.t, os.RemoveAll(s.path("data")))
		args := []string{"restore", state, "--data", "data"}
		switch state {
		case "archive":
			args = append(args, "--until", "end")
		case "binlog":
			args = []string{"restore", "backup", "--data", "data", "--binlog-dir", state, "--until", s.logEnd}
		}
		if out, err := s.command(args...).CombinedOutput(); err != nil {
			must(s.t, os.WriteFile(s.path("log"), out, 0o644))
			return nil
		}
	}
	return s.start()
}
