package firmware

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// debian is a clean Debian 12, which install-peers.sh makes.
const debian = "../.cache/peers/debian-12.tar"

// run runs a program in a folder. If the program fails, the test fails and prints the program's output.
func run(t *testing.T, folder string, environment []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = folder
	cmd.Env = append(os.Environ(), environment...)
	printed, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, printed)
	}
	return string(printed)
}

// needs skips the test if one of the programs is missing.
func needs(t *testing.T, programs ...string) {
	t.Helper()
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("skipped: there is no %s", name)
		}
	}
}

// clone copies the current content of the tracked and untracked files, except ignored ones.
func clone(t *testing.T) string {
	t.Helper()
	needs(t, "git", "make")
	folder := t.TempDir()
	names := run(t, "..", nil, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	for name := range strings.SplitSeq(strings.Trim(names, "\x00"), "\x00") {
		data, err := os.ReadFile(filepath.Join("..", name))
		if os.IsNotExist(err) {
			continue // the file was deleted, but the deletion is not committed yet
		}
		to := filepath.Join(folder, name)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(to), 0o755)
		}
		if err == nil {
			err = os.WriteFile(to, data, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// TestGoInstall checks that `go install` works in a clone when it is given the module's path.
func TestGoInstall(t *testing.T) {
	testenv.LongOnly(t)
	folder, bin := clone(t), t.TempDir()
	run(t, folder, []string{"GOBIN=" + bin, "CGO_ENABLED=0"}, "go", "install", "-trimpath", "github.com/pandabeardb/panda/appliance/cmd/panda")
	if printed := run(t, folder, nil, filepath.Join(bin, "panda"), "version"); !strings.HasPrefix(printed, "panda ") {
		t.Errorf("the output is %q", printed)
	}
	module, err := os.ReadFile("../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for _, directive := range []string{"replace", "exclude"} {
		if strings.Contains(string(module), "\n"+directive+" ") {
			t.Errorf("go install ...@latest refuses a module that has %s in its go.mod", directive)
		}
	}
}

// `make install` writes a man page for each command, the completions, and units with the program's path.
func TestMakeInstall(t *testing.T) {
	testenv.LongOnly(t)
	folder, root := clone(t), t.TempDir()
	run(t, folder, nil, "make", "install", "PREFIX=/opt/panda", "DESTDIR="+root)
	to := filepath.Join(root, "opt/panda")
	for name, want := range map[string]string{
		"share/man/man1/panda.1":                     "\n.B status\n",
		"share/man/man1/panda-status.1":              "\npanda\\-status \\- Show the status of a running node, or of any memcached\n",
		"share/man/man1/panda-inspect-log.1":         "\n.SH SYNOPSIS\n",
		"share/man/man1/panda-memcached.1":           "\\-\\-memory\\-limit=<num>",
		"share/bash-completion/completions/panda":    "complete -o default",
		"share/zsh/site-functions/_panda":            "#compdef panda",
		"share/fish/vendor_completions.d/panda.fish": "complete -c panda",
		"share/doc/panda/alerts.yml":                 "alert: PandaDown",
		"share/doc/panda/docs/backup.md":             "panda restore",
		"share/doc/panda/panda.toml":                 "\n#limit = ",
		"lib/systemd/system/panda.service":           "\nExecStart=/opt/panda/bin/panda serve\n",
		"lib/systemd/system/panda.socket":            "\nListenStream=127.0.0.1:11211\n",
	} {
		if text, err := os.ReadFile(filepath.Join(to, name)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s has no %q: %v", name, want, err)
		}
	}
	if _, err := exec.LookPath("mandoc"); err == nil {
		pages, _ := filepath.Glob(filepath.Join(to, "share/man/man1/*.1"))
		run(t, to, nil, "mandoc", append([]string{"-Tlint", "-Werror"}, pages...)...)
	}
}

// packages builds the packages for this machine's architecture in a copy of the tree, and returns their folder.
func packages(t *testing.T) string {
	t.Helper()
	needs(t, "sha256sum", "gzip")
	folder := clone(t)
	run(t, folder, []string{"SOURCE_DATE_EPOCH=1700000000"}, "make", "package", "PROFILE=off", "ARCHITECTURES="+runtime.GOARCH)
	return filepath.Join(folder, "bin/packages")
}

// TestPackages checks that the build is reproducible in any directory, and installs the .deb in a clean Debian 12. The
// unit's command must serve a memcached client, and admit only the system's root as MySQL's root. A purge must leave
// only the data and the user who owns it. The manual's commands for backups and restores must work as they are printed.
func TestPackages(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("skipped: packages are built only on Linux")
	}
	testenv.LongOnly(t)
	made := packages(t)
	t.Run("Reproducible", func(t *testing.T) {
		var sums [2]string
		for i, folder := range []string{made, packages(t)} {
			text, err := os.ReadFile(filepath.Join(folder, "SHA256SUMS"))
			if err != nil {
				t.Fatal(err)
			}
			sums[i] = string(text)
		}
		if sums[0] != sums[1] || strings.Count(sums[0], "\n") != 2 {
			t.Errorf("first %s\nthen %s", sums[0], sums[1])
		}
	})
	t.Run("Debian", func(t *testing.T) { testDebian(t, made) })
}

func testDebian(t *testing.T, made string) {
	if os.Getuid() != 0 {
		t.Skip("skipped: chroot needs root")
	}
	needs(t, "unshare", "chroot", "ip", "memccp", "memccat")
	if _, err := os.Stat(debian); err != nil {
		t.Skip("skipped: there is no clean Debian 12: firmware/install-peers.sh makes it")
	}
	if printed, err := exec.Command("unshare", "--net", "--mount", "ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		t.Skipf("skipped: cannot create namespaces: %v: %s", err, printed)
	}
	root := t.TempDir()
	run(t, ".", nil, "tar", "-C", root, "-xpf", debian)
	files, err := filepath.Glob(filepath.Join(made, "*.deb"))
	if err != nil || len(files) != 1 {
		t.Fatalf("%v %v", files, err)
	}
	before := debianState(t, root)
	printed := run(t, ".", nil, "unshare", "--net", "--mount", "--kill-child", "--fork", "sh", "-eu", "testdata/debian.sh", root, files[0])
	if !strings.Contains(printed, "\nthe client has: kept by panda\n") {
		t.Errorf("no client was served: %s", printed)
	}
	after := debianState(t, root)
	for _, line := range after {
		if !slices.Contains(before, line) {
			t.Errorf("after a purge there is still %s", line)
		}
	}
	if len(after) < len(before) {
		t.Errorf("%d files and users before, %d after", len(before), len(after))
	}
}

// debianState lists the users, groups and files of a root file system, except dpkg's own records.
func debianState(t *testing.T, root string) []string {
	t.Helper()
	return strings.Split(run(t, root, nil, "sh", "-c", `
		find . -xdev ! -path './var/lib/dpkg/*' ! -path './var/log/*' ! -name '*-' | sort
		cat etc/passwd etc/group etc/shadow etc/gshadow`), "\n")
}
