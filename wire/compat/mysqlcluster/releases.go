package mysqlcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// releases maps each earlier release that the tests use to its commit.
var releases = map[string]string{"0.3.0": "a3e61cbd", "1.0.0-rc1": "e8571ba0"}

// FetchReleases downloads the modules of the releases, because the tests cannot download them from inside their network
// namespace. Call it before Main. If the download fails, BuildRelease later reports what is missing.
func FetchReleases() {
	if !testenv.Long() || os.Getenv(insideNetwork) != "" {
		return
	}
	const script = `cd "$1" && git -C "$(git -C "$3" rev-parse --show-toplevel)" archive "$2" go.mod go.sum | tar -x && go mod download`
	here, _ := os.Getwd()
	for _, commit := range releases {
		if folder, err := os.MkdirTemp("", "release-"); err == nil {
			exec.Command("sh", "-c", script, "sh", folder, commit, here).Run()
			os.RemoveAll(folder)
		}
	}
}

// BuildRelease compiles panda from the repository's history, and keeps the binary in .cache.
func BuildRelease(t testing.TB, release string) string {
	binary, commit := filepath.Join(testenv.Root(t), ".cache", "releases", "panda-"+release), releases[release]
	if _, err := os.Stat(binary); err == nil {
		return binary
	}
	if err := exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run(); err != nil {
		t.Skipf("there is no git, or the clone has no commit %s: %v", commit, err)
	}
	const script = `git -C "$1" archive "$2" | tar -x && CGO_ENABLED=0 go build -trimpath -o "$3.new" ./appliance/cmd/panda && mv "$3.new" "$3"`
	build := exec.Command("sh", "-c", script, "sh", testenv.Root(t), commit, binary)
	build.Dir = t.TempDir()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return binary
}
