package accidents

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// inOwnMounts runs the test again in a mount namespace of its own, and reports whether the caller is already in that
// namespace.
func inOwnMounts(t *testing.T) bool {
	const variable = "PANDA_TEST_OWN_MOUNTS"
	if os.Getenv(variable) != "" {
		return true
	}
	if out, err := exec.Command("unshare", "-m", "mount", "-t", "tmpfs", "none", t.TempDir()).CombinedOutput(); err != nil {
		t.Skipf("needs a mount namespace: %v: %s", err, out)
	}
	c := exec.Command("unshare", "-m", os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
	c.Env = append(os.Environ(), variable+"=1", "PANDA_TEST_BINARY="+testenv.Binary(t))
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

// fillDisk takes all free space.
func (s *site) fillDisk() {
	f, err := os.OpenFile(s.path("data/filler"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	must(s.t, err)
	defer f.Close()
	for block := make([]byte, 1<<20); err == nil; {
		_, err = f.Write(block)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		s.t.Fatal(err)
	}
}

// Even on a full disk, a node starts, answers as before, lets its operator purge the binary log, and then accepts
// writes again.
func TestStartOnAFullDisk(t *testing.T) {
	testenv.Slow(t)
	if !inOwnMounts(t) {
		return
	}
	for _, state := range []string{"stopped", "killed"} {
		t.Run(state, func(t *testing.T) {
			s := newSite(t)
			s.prepare(state)
			must(t, os.Mkdir(s.path("data"), 0o750))
			must(t, syscall.Mount("none", s.path("data"), "tmpfs", 0, "size=96m"))
			t.Cleanup(func() { syscall.Unmount(s.path("data"), syscall.MNT_DETACH) })
			if out, err := exec.Command("cp", "-a", s.path("pristine")+"/.", s.path("data")).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			var n *node
			restart := func() {
				if s.fillDisk(); state == "killed" {
					n.kill()
				} else {
					n.stop()
				}
				s.fillDisk()
				if n = s.start(); n == nil {
					t.Fatalf("no start:\n%s", s.log())
				}
			}
			n = s.start()
			want := n.probe()
			restart()
			for question, answer := range n.probe() {
				if answer != want[question] {
					t.Errorf("%s: %q, not %q", question, answer, want[question])
				}
				delete(want, question)
			}
			for question := range want {
				if !strings.Contains(question, "INSERT") {
					t.Errorf("%s fails", question)
				}
			}
			n.must("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
			must(t, os.Remove(s.path("data/filler")))
			n.fill(40)
			n.stop()
			n = s.start() // a start renews the reserve at once
			restart()
			list, err := n.askRedis("LLEN list")
			rows, failed := n.ask("root", password, "SELECT COUNT(*) FROM shop.own UNION ALL SELECT COUNT(*) FROM shop.plain")
			if must(t, errors.Join(err, failed)); !strings.HasPrefix(list, ":60") || rows != "60 60 " {
				t.Errorf("the list has %q, and the tables %q", list, rows)
			}
		})
	}
}

// If a full disk keeps a change out of the binary log, one incident is logged, even if the node stops before space is
// freed.
func TestIncidentOutlivesARestart(t *testing.T) {
	if testenv.LongOnly(t); !inOwnMounts(t) {
		return
	}
	for _, isWrittenBefore := range []bool{false, true} {
		s := newSite(t)
		must(t, os.Mkdir(s.path("data"), 0o750))
		must(t, syscall.Mount("none", s.path("data"), "tmpfs", 0, "size=96m"))
		t.Cleanup(func() { syscall.Unmount(s.path("data"), syscall.MNT_DETACH) })
		n := s.start()
		n.create()
		n.must("CREATE TABLE shop.pad (v TEXT); INSERT INTO shop.plain VALUES (1, 'a')")
		pad := func(bytes int) (logSize int) {
			n.must(fmt.Sprintf("INSERT INTO shop.pad VALUES (REPEAT('x', %d))", bytes))
			info, err := os.Stat(s.path("data/mysql/mysql-bin.000001"))
			must(t, err)
			return int(info.Size())
		}
		first, second := pad(0), pad(0)
		pad(os.Getpagesize() - (2*second-first)%os.Getpagesize()) // the log's last block is now full
		s.fillDisk()
		if _, err := n.ask("root", password, "UPDATE shop.plain SET v = 'b'"); err == nil {
			t.Fatal("the change was logged")
		}
		if must(t, os.Remove(s.path("data/filler"))); isWrittenBefore {
			n.must("UPDATE shop.plain SET v = 'c'")
		}
		n.kill()
		events, err := s.start().ask("root", password, "SHOW BINLOG EVENTS; SHOW BINLOG EVENTS IN 'mysql-bin.000002'")
		if must(t, err); strings.Count(events, "Incident") != 1 {
			t.Errorf("the log has %d incidents", strings.Count(events, "Incident"))
		}
	}
}
