package testenv

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/pandabeardb/panda/internal/invariant"
)

var (
	plainBinary = sync.OnceValues(func() (string, error) { return build("plain", "CGO_ENABLED=0") })
	raceBinary  = sync.OnceValues(func() (string, error) { return build("race", "CGO_ENABLED=1", "-race") })
)

// Binary returns the path of the panda binary. A test under the race detector gets a race build.
func Binary(t testing.TB) string {
	t.Helper()
	if path := os.Getenv("PANDA_TEST_BINARY"); path != "" {
		return path
	}
	if invariant.On {
		return RaceBinary(t)
	}
	return binary(t, plainBinary)
}

// RaceBinary returns the path of a panda binary built with the race detector.
func RaceBinary(t testing.TB) string {
	t.Helper()
	if _, err := exec.LookPath("cc"); err != nil {
		t.Skip("the race detector needs a C compiler")
	}
	return binary(t, raceBinary)
}

func binary(t testing.TB, built func() (string, error)) string {
	t.Helper()
	if testing.Short() && !invariant.On {
		t.Skip("runs in make test")
	}
	path, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// build brings .cache/bin/KIND/panda up to date. All test packages share that file. The first package builds the binary
// while holding a lock. For later packages, the go command finds that the file is already up to date.
func build(kind, cgo string, flags ...string) (string, error) {
	root, err := findRoot()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(root, ".cache", "bin", kind)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	lock, err := os.Open(dir)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", err
	}
	path := filepath.Join(dir, "panda")
	args := append([]string{"build", "-trimpath", "-ldflags=-w", "-o", path}, flags...)
	cmd := exec.Command("go", append(args, "./appliance/cmd/panda")...)
	cmd.Dir, cmd.Env = root, append(os.Environ(), cgo)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building panda: %w\n%s", err, out)
	}
	return path, nil
}

// Root returns the top folder of the repository.
func Root(t testing.TB) string {
	t.Helper()
	root, err := findRoot()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// startDir is where the test binary started; a test may change the working directory.
var startDir, _ = os.Getwd()

func findRoot() (string, error) {
	for dir := startDir; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("no go.mod above " + startDir)
}
