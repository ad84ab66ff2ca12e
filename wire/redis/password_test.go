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

// CONFIG REWRITE keeps requirepass after ACL SETUSER has revoked that password.
func TestDefaultUsersPasswordPrecedesRequirepass(t *testing.T) {
	for rules, valid := range map[string]string{">new": "new", "nopass": "old"} {
		r := newRig(t)
		if err := r.server.conf.Read("", []byte("requirepass old\nuser default on "+rules+" ~* +@all")); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(r.server.openUsers(), r.server.applySettings()); err != nil {
			t.Fatal(err)
		}
		for _, password := range []string{"old", "new"} {
			if reply := r.dial().call("auth", password); (reply == "+OK\r\n") != (password == valid) {
				t.Errorf("with %s, AUTH %s gives %q", rules, password, reply)
			}
		}
	}
}
