package conf

import (
	"os"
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
