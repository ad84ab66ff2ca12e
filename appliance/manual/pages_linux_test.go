package manual

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
)

const (
	pageTimeMax = 15 * time.Minute
	exitSkipped = 77 // the script lacks a program
)

// gatePages are the pages that are short enough for `make test`.
var gatePages = []string{"durability"}

func TestPages(t *testing.T) {
	for _, p := range readPages(t) {
		if !p.hasScript() || !testenv.Long() && !slices.Contains(gatePages, p.name) {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			printed, err := runSealed(t, p, readFile(t, p.scriptPath()))
			t.Log(printed)
			if err != nil {
				t.Errorf("%s with %s: %v", p.path, p.scriptPath(), err)
			}
		})
	}
}

// TestFaultyPagesFail also checks that a page's writes stay on its machine.
func TestFaultyPagesFail(t *testing.T) {
	testenv.LongOnly(t)
	probe := fmt.Sprintf("manual-probe-%d", os.Getpid())
	p := parsePage("docs/a.md", "```sh\ntouch /etc/"+probe+" /src/"+probe+" \\\n  && echo written\nfalse && true\necho last\n```\n")
	for script, want := range map[string]string{
		"run":                             "exit code 1, want 0",
		"run 1; run 3":                    "neither run nor omitted: false && true",
		"run 1; expect absent":            "the output lacks /absent/: written",
		"prints one echo two; echo after": "got 'two', want 'one'",
	} {
		if printed, err := runSealed(t, p, "block 'touch'\n"+script); err == nil || !strings.Contains(printed, want) {
			t.Errorf("%s: got %v, want a failure with %q:\n%s", script, err, want, printed)
		}
	}
	for _, dir := range []string{"/etc", testenv.Root(t)} {
		if os.Remove(filepath.Join(dir, probe)) == nil {
			t.Errorf("the page has written to the real %s", dir)
		}
	}
}

// runSealed runs a script with a page's blocks on a new sealed machine, and returns its output.
func runSealed(t *testing.T, p page, script string) (string, error) {
	binary, root, dir := testenv.Binary(t), testenv.Root(t), t.TempDir()
	skipUnlessSealable(t)
	files := map[string]string{"script.sh": script}
	for i, b := range p.blocks {
		files[fmt.Sprintf("%d.%s", i+1, b.language)] = b.text
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	peers := filepath.Join(root, ".cache", "peers")
	if _, err := os.Stat(peers); err != nil {
		peers = t.TempDir()
	}

	ctx, cancel := context.WithTimeout(t.Context(), pageTimeMax)
	defer cancel()
	cmd := exec.CommandContext(ctx, "unshare", "--mount", "--net", "--pid", "--cgroup", "--fork", "--kill-child", "--mount-proc",
		"bash", "testdata/seal.sh", dir, root, peers, binary)
	cmd.Env = sealedEnvironment(t)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, UseCgroupFD: true, CgroupFD: newCgroup(t)}
	printed, err := cmd.CombinedOutput()
	if exit := new(exec.ExitError); errors.As(err, &exit) && exit.ExitCode() == exitSkipped {
		t.Skipf("skipped: %s", printed)
	}
	return string(printed), err
}

func skipUnlessSealable(t *testing.T) {
	for _, program := range []string{"/lib/systemd/systemd", "ip", "nc", "nsenter", "pgrep", "setpriv"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("skipped: %s is not installed", program)
		}
	}
	const probe = `mount -t tmpfs tmpfs "$0" && cd "$0" && mkdir u w r && mount -t overlay overlay -o lowerdir=/,upperdir=u,workdir=w r`
	if out, err := exec.Command("unshare", "--mount", "--net", "sh", "-c", probe, t.TempDir()).CombinedOutput(); err != nil {
		t.Skipf("skipped: cannot create namespaces with an overlay: %v: %s", err, out)
	}
}

// sealedEnvironment has nothing of the test's own environment but what `make` needs to build without a network.
func sealedEnvironment(t *testing.T) []string {
	out, err := exec.Command("go", "env", "GOROOT", "GOCACHE", "GOMODCACHE", "GOFLAGS").Output()
	if err != nil {
		t.Fatal(err)
	}
	values := strings.Split(string(out), "\n")
	return []string{
		"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:" + values[0] + "/bin",
		"HOME=/home/operator", "USER=root", "LANG=C.UTF-8",
		"GOCACHE=" + values[1], "GOMODCACHE=" + values[2], "GOFLAGS=" + values[3], "GOPROXY=off",
	}
}

// newCgroup creates a cgroup below the test's own, for the machine's systemd, and returns its descriptor.
func newCgroup(t *testing.T) int {
	mount := regexp.MustCompile(`(?m)^\S+ (\S+) cgroup2 `).FindStringSubmatch(readFile(t, "/proc/self/mounts"))
	own := regexp.MustCompile(`(?m)^0::(.*)$`).FindStringSubmatch(readFile(t, "/proc/self/cgroup"))
	if mount == nil || own == nil {
		t.Skip("skipped: cgroup2 is not mounted")
	}
	dir, err := os.MkdirTemp(filepath.Join(mount[1], own[1]), "panda-manual-")
	if err != nil {
		t.Skipf("skipped: cannot create a cgroup: %v", err)
	}
	t.Cleanup(func() { testenv.Await(t, "the removal of "+dir, func() bool { return removeCgroup(dir) == nil }) })
	file, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { file.Close() })
	return int(file.Fd())
}

func removeCgroup(dir string) error {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.IsDir() {
			removeCgroup(filepath.Join(dir, entry.Name()))
		}
	}
	return os.Remove(dir)
}
