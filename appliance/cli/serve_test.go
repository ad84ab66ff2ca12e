package cli

import (
	"errors"
	"os"
	"testing"
)

func TestPartsWithoutTheirConfigFileAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("panda.d", 0o755), os.WriteFile("panda.d/secure.toml", []byte(`redis.password_file = "p"`), 0o644)); err != nil {
		t.Fatal(err)
	}
	if _, err := new(serveOptions).file(); !errors.Is(err, errOrphanedParts) {
		t.Errorf("the node would start without its passwords: %v", err)
	}
}

func TestUnreadablePartsWithoutTheirConfigFileAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Symlink("panda.d", "panda.d"); err != nil { // not even root can read this
		t.Fatal(err)
	}
	if _, err := new(serveOptions).file(); err == nil {
		t.Error("the node would start without its passwords")
	}
}

func TestFileNamedLikeThePartsFolderIsIgnored(t *testing.T) {
	t.Chdir(t.TempDir())
	putFile(t, "panda.d", "")
	putFile(t, "panda.toml", "")
	wantPanda(t, true, "", "serve --print-config")
}
