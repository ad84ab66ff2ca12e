package redis

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestRequiredPasswordSurvivesACLLoad(t *testing.T) {
	r, file := newRig(t), filepath.Join(t.TempDir(), "users.acl")
	if err := os.WriteFile(file, []byte("user app on >x ~* +@all\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r.server.conf.Put("aclfile", file)
	if err := r.server.RequirePassword("secret"); err != nil {
		t.Fatal(err)
	}
	operator := r.dial()
	operator.expect("+OK", "auth", "secret")
	operator.expect("+OK", "acl", "load")
	c := r.dial()
	c.expect("-NOAUTH Authentication required.", "set", "a", "1")
	c.expect("+OK", "auth", "secret")
}

func TestMissingACLFileIsRefused(t *testing.T) {
	r := newRig(t)
	r.server.conf.Put("aclfile", filepath.Join(t.TempDir(), "users.acl"))
	if err := r.server.openUsers(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the server would start without the file's passwords: %v", err)
	}
}
