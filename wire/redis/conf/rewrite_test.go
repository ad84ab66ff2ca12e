package conf

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

func TestDevicesAreNotReplaced(t *testing.T) {
	s := New()
	s.File = t.TempDir() + "/link"
	if err := os.Symlink(os.DevNull, s.File); err != nil {
		t.Fatal(err)
	}
	if s.Rewrite(nil) == nil || WriteFile(s.File, "") == nil {
		t.Error("the link was replaced")
	}
}

func TestFolderWithBlanksIsRewritten(t *testing.T) {
	folder := t.TempDir() + "/my data"
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(folder) // restores the working directory, which Read changes
	s, again := New(), New()
	s.Put("dir", folder)
	if err := again.Read("", []byte(s.Rewritten("", nil))); err != nil || again.Text("dir") != folder {
		t.Errorf("dir is %q, %v", again.Text("dir"), err)
	}
}

func TestArgumentsOverrideARewrittenUser(t *testing.T) {
	s := New()
	for _, text := range []string{s.Rewritten("", []string{"user u off"}), "user u on"} {
		if err := s.Read("", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if len(s.Directives) != 1 || s.Directives[0].Args[1] != "on" {
		t.Error(s.Directives)
	}
	if s.Read("", []byte("user u\nuser u")) == nil {
		t.Error("a duplicate was accepted")
	}
}

// A server that runs as root must leave the files readable for the service's user.
func TestRewrittenFileKeepsItsOwnerAndMode(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can change a file's owner")
	}
	name := t.TempDir() + "/redis.conf"
	if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Chmod(name, 0o640), os.Chown(name, 98, 99), WriteFile(name, "port 1\n")); err != nil {
		t.Fatal(err)
	}
	var now syscall.Stat_t
	if err := syscall.Stat(name, &now); err != nil || now.Uid != 98 || now.Gid != 99 || now.Mode&0o777 != 0o640 {
		t.Errorf("the file belongs to %d:%d and has mode %o: %v", now.Uid, now.Gid, now.Mode, err)
	}
}
