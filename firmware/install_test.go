package firmware

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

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

// sealed runs a script of testdata in private namespaces, so that it can use the default ports and leaves no process
// behind.
func sealed(t *testing.T, script string, args ...string) string {
	t.Helper()
	needs(t, "unshare", "ip", "memccp", "memccat", "redis-cli", "mysql")
	namespaces := []string{"--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if printed, err := exec.Command("unshare", append(namespaces, "ip", "link", "set", "lo", "up")...).CombinedOutput(); err != nil {
		t.Skipf("skipped: cannot create namespaces: %v: %s", err, printed)
	}
	return run(t, ".", nil, "unshare", append(append(namespaces, "sh", "-eu", "testdata/"+script), args...)...)
}

// serves checks that a command serves all three protocols in an empty directory, and keeps their data.
func serves(t *testing.T, command ...string) {
	t.Helper()
	sealed(t, "serve.sh", append([]string{t.TempDir()}, command...)...)
}

// TestGoInstall runs `go install` with the module's path and a version, as a user without a clone does. Git gets the
// repository from a local URL, and is allowed no other protocol.
func TestGoInstall(t *testing.T) {
	testenv.LongOnly(t)
	const module = "github.com/pandabeardb/panda"
	repository, bin := clone(t), t.TempDir()
	run(t, repository, nil, "sh", "-ec", `git init -q; git add -A -f; git -c user.name=test -c user.email=test@localhost commit -q -m release; git tag v1.0.0`)
	// The module cache is private, because this v1.0.0 is not the real one. The usual cache serves as the first proxy.
	settings := strings.Split(run(t, ".", nil, "go", "env", "GOMODCACHE", "GOPROXY"), "\n")
	run(t, bin, []string{
		"GOBIN=" + bin, "CGO_ENABLED=0", "GOMODCACHE=" + t.TempDir(), "GOPRIVATE=github.com/pandabeardb", "GOSUMDB=off",
		"GOPROXY=file://" + settings[0] + "/cache/download," + strings.TrimSuffix(settings[1], ",direct"),
		"GIT_ALLOW_PROTOCOL=file", "GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + repository + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + module,
	}, "go", "install", "-trimpath", "-modcacherw", module+"/appliance/cmd/panda@latest")
	serves(t, filepath.Join(bin, "panda"))
}

// TestCopiedManualHasNoBrokenLinks checks the manual as the packages install it.
func TestCopiedManualHasNoBrokenLinks(t *testing.T) {
	folder := t.TempDir()
	run(t, ".", nil, "sh", "pages.sh", folder)
	code, link := regexp.MustCompile("(?s)```.*?```|`[^`\n]*`"), regexp.MustCompile(`\]\(([^):# ]+)[)#]`)
	links := 0
	err := filepath.WalkDir(folder, func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		text, err := os.ReadFile(page)
		for _, match := range link.FindAllSubmatch(code.ReplaceAll(text, nil), -1) {
			links++
			if _, err := os.Stat(filepath.Join(filepath.Dir(page), string(match[1]))); err != nil {
				t.Errorf("%s: %v", strings.TrimPrefix(page, folder), err)
			}
		}
		return err
	})
	if err != nil || links < 100 {
		t.Errorf("found %d links: %v", links, err)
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
		"share/man/man1/panda-serve.1":               "\n.I /opt/panda/share/doc/panda/docs/README.md\n",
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

// The folder may have passwords that only its mode protects.
func TestInstallationKeepsTheModeOfExistingSettings(t *testing.T) {
	root := t.TempDir()
	settings := filepath.Join(root, "etc/panda/panda.d")
	script := strings.NewReplacer("/etc/", root+"/etc/", "/run/", root+"/run/", "-o panda -g panda", "").Replace(run(t, ".", nil, "cat", "deb/postinst"))
	if err := os.MkdirAll(settings, 0o700); err != nil {
		t.Fatal(err)
	}
	run(t, root, nil, "sh", "-c", "getent() { :; }\n"+script, "postinst", "configure")
	run(t, settings, nil, "cat", "installation.service.toml")
	if info, err := os.Stat(settings); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("%v, %v", info, err)
	}
}
