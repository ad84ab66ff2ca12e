package mysqld

import (
	"io"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

func TestWatchAccounts(t *testing.T) {
	s := start(t)
	s.close()
	if err := Convert(s.config.DataDir, personality.MySQL84, true, io.Discard); err != nil {
		t.Fatal(err)
	}
	s = startWith(t, "--no-defaults", "--datadir="+s.config.DataDir)
	after := func(statement string, want bool) {
		t.Helper()
		changed := s.server.WatchAccounts()
		if s.expect("root", statement, ""); changed("a@b@%") != want {
			t.Errorf("%s: changed is %v", statement, !want)
		}
	}
	after("CREATE USER 'a@b'", true)
	after("CREATE USER other; GRANT SELECT ON d.* TO 'a@b'; FLUSH PRIVILEGES", false)
	after("GRANT PROCESS ON *.* TO 'a@b'", true)
	after("ALTER USER 'a@b' ACCOUNT LOCK", true)
	after("ALTER USER 'a@b' PASSWORD EXPIRE", true)
}
