package redis

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/redis/conf"
)

func TestRequiredPasswordSurvivesACLLoad(t *testing.T) {
	r, file := newRig(t), filepath.Join(t.TempDir(), "users.acl")
	if err := os.WriteFile(file, []byte("user app on >x ~* +@all\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r.server.conf.Put("aclfile", file)
	r.server.RequirePassword("secret")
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

// Redis's CONFIG REWRITE keeps requirepass after ACL SETUSER has revoked that password.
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

// A passwordRig restarts a server from its files.
type passwordRig struct {
	*rig
	arguments, passwordFile string
	log                     strings.Builder
}

func (r *passwordRig) start() {
	env := r.server.env
	r.log.Reset()
	env.Settings, env.Logger = conf.New(), slog.New(slog.NewTextHandler(&r.log, nil))
	env.Settings.File = "redis.conf"
	data, err := os.ReadFile("redis.conf")
	r.check(errors.Join(err, env.Settings.Read("redis.conf", data)))
	env.Settings.BeginArguments()
	r.check(env.Settings.Read("", []byte(r.arguments)))
	env.Settings.Carry(nil)
	r.server, err = New(env)
	r.check(err)
	r.server.RequirePassword(r.passwordFile)
	r.check(r.server.CarryUsers(nil))
}

func (r *passwordRig) check(err error) {
	if r.t.Helper(); err != nil {
		r.t.Fatal(err)
	}
}

// run takes the steps of an operator. A step that is not one of these verbs is a request.
func (r *passwordRig) run(steps string) {
	for step := range strings.SplitSeq(steps, "; ") {
		switch verb, rest, _ := strings.Cut(step, " "); verb {
		case "start":
			r.start()
		case "argument":
			r.arguments = rest
		case "password_file":
			r.passwordFile = rest
		case "redis.conf", "acl.conf": // appends a line
			old, _ := os.ReadFile(verb)
			r.check(os.WriteFile(verb, append(old, rest+"\n"...), 0o600))
		default:
			c := r.dial()
			c.session.(*session).authenticated = true
			if reply := c.pipeline(strings.TrimPrefix(step, "failing ")); (reply == "+OK\r\n") == (verb == "failing") {
				r.t.Fatalf("%s: %q", step, reply)
			}
		}
	}
}

func TestLatestActDecidesThePassword(t *testing.T) {
	const (
		plain    = "redis.conf requirepass old; start; "
		withACL  = "acl.conf user app on >x; redis.conf aclfile acl.conf; " + plain
		argument = "redis.conf #; argument requirepass old; start; "
		conflict = "redis.conf requirepass new; redis.conf user default on >old ~* +@all; start"
		ignored  = "requirepass is ignored, because `user default` in "
		applies  = "requirepass applies, because `user default` in "
	)
	for _, c := range []struct{ steps, valid, warning string }{
		{plain + "config rewrite; redis.conf requirepass new; start", "new", ""},
		{plain + "acl setuser u on; config rewrite; redis.conf requirepass new; start", "new", ""},
		{plain + "acl setuser default -keys; config rewrite; redis.conf requirepass new; start", "new", applies},
		{plain + "config set requirepass new; config rewrite; start", "new", ""},
		{plain + "acl setuser default resetpass >new; config rewrite; start", "new", ""},
		{plain + "acl setuser default resetpass >new; config rewrite; config set requirepass old; config rewrite; start", "old", ""},
		{plain + "acl setuser default >new; config rewrite; start", "old new", ""},
		{plain + "acl setuser default resetpass; config rewrite; start", "", ""},
		{plain + "acl setuser default <old; config rewrite; start", "", ""},
		{plain + "acl setuser default nopass; config rewrite; start", "old new any", ""},
		{plain + "acl setuser default resetpass >new; config set requirepass old", "old", ""},
		{plain + "acl setuser default resetpass >new; failing config set requirepass any port 1", "new", ""},
		{argument + "config rewrite; argument requirepass new; start", "new", ""},
		{argument + "config set requirepass new; config rewrite; config rewrite; start", "new", ignored},
		{argument + "acl setuser default resetpass; config rewrite; start", "", ignored},
		{argument + "acl setuser default nopass; config rewrite; start", "old", applies},
		{conflict, "old", ignored},
		{conflict + "; config set requirepass new", "new", ignored},
		{conflict + "; config rewrite; start", "old", ""},
		{"redis.conf user default on ~* +@all; " + plain + "config rewrite; start", "old", applies},
		{withACL + "acl load", "old", ""},
		{withACL + "acl.conf user default on nopass ~* +@all; acl load", "old", applies + "acl.conf"},
		{withACL + "config set requirepass new; acl load", "new", ""},
		{withACL + "acl save; config set requirepass new; config rewrite; start", "new", ""},
		{withACL + "config set requirepass new; acl save; start", "new", ignored + "acl.conf"},
		{withACL + "acl save; redis.conf requirepass new; start", "old", ignored + "acl.conf"},
		{withACL + "acl.conf user default on >new ~* +@all; config rewrite; start", "new", ignored},
		{withACL + "acl setuser default resetpass; acl save; start", "", ignored},
		{withACL + "acl setuser default resetpass >new; acl save; config rewrite; start", "new", ""},
		{withACL + "acl setuser default resetpass >new; config rewrite", "new", "run ACL SAVE"},
		{withACL + "acl setuser default resetpass >new; config rewrite; start", "old", ""},
		{withACL + "config set requirepass new; acl setuser default resetpass >old; config rewrite", "old", "run ACL SAVE"},
		{"redis.conf #; password_file old; start; config rewrite; password_file new; start", "new", ""},
		{"redis.conf #; password_file old; start; config rewrite; password_file; start", "", ""},
		{"redis.conf #; password_file old; start; acl setuser default resetpass; config rewrite; start", "", "redis.password_file is ignored"},
	} {
		t.Run(c.steps, func(t *testing.T) {
			t.Chdir(t.TempDir())
			r := &passwordRig{rig: newRig(t)}
			r.run(c.steps)
			for _, password := range []string{"old", "new", "any"} {
				if reply := r.dial().call("auth", "default", password); (reply == "+OK\r\n") != strings.Contains(c.valid, password) {
					t.Errorf("AUTH %s gives %q", password, reply)
				}
			}
			if log := r.log.String(); !strings.Contains(log, c.warning) || c.warning == "" && log != "" {
				t.Errorf("want %q in the log, have %q", c.warning, log)
			}
		})
	}
}

// The reply to the client only refers to the log.
func TestFailedACLSaveIsLogged(t *testing.T) {
	t.Chdir(t.TempDir())
	r := &passwordRig{rig: newRig(t)}
	r.run("acl.conf user app on >x; redis.conf aclfile acl.conf; start")
	r.check(errors.Join(os.Remove("acl.conf"), os.Mkdir("acl.conf", 0o700)))
	r.run("failing acl save")
	if log := r.log.String(); !strings.Contains(log, "acl.conf is not a regular file") {
		t.Errorf("the log has %q", log)
	}
}

func TestUnchangedEmptyRequirepassOpensNothing(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.pipeline("acl setuser default >secret")
	c.expect("+OK", "config", "set", "requirepass", "")
	r.dial().expect("-NOAUTH Authentication required.", "get", "k")
	c.pipeline("config set requirepass other")
	c.expect("+OK", "config", "set", "requirepass", "")
	r.dial().expect("$-1", "get", "k")
}

func TestConfiguredLoginsReportOverriddenRequirepass(t *testing.T) {
	for rules, want := range map[string]bool{">a": false, "nopass": false, "": false, ">b": true, ">a >b": true, "resetpass": true} {
		settings := conf.New()
		if err := settings.Read("", []byte("requirepass a\nuser default on "+rules)); err != nil {
			t.Fatal(err)
		}
		if have, err := ConfiguredLogins(settings, "", nil); err != nil || have.OverridesRequirepass != want {
			t.Errorf("with %q: %+v, %v", rules, have, err)
		}
	}
}
