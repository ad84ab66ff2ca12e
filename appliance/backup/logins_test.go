package backup_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRestoreWarnsOfMissingLogins(t *testing.T) {
	const warning = "WARNING: Redis needed a login"
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	n := startNode(t)
	r := n.dialRedis()
	check := func(warns bool, args ...string) {
		t.Helper()
		if out := panda(t, 0, append([]string{"restore"}, args...)...); strings.Contains(out, warning) != warns {
			t.Errorf("restore %q: want a warning: %v, got\n%s", args, warns, out)
		}
	}
	r.Call("SET", "key", "value")
	panda(t, 0, "backup", at("open"), "--pid", n.id)
	check(false, at("open"), "--data", at("from-open"))

	r.Call("CONFIG", "SET", "requirepass", "secret")
	panda(t, 0, "backup", at("protected"), "--pid", n.id)
	check(true, at("protected"), "--data", at("from-protected"))
	if users, err := os.ReadFile(at("from-protected/users.acl")); !strings.Contains(string(users), fmt.Sprintf("#%x", sha256.Sum256([]byte("secret")))) {
		t.Errorf("the restored users are %q, %v", users, err)
	}
	check(false, at("protected"), "--live", "--overwrite", "--pid", n.id)
	r.Call("CONFIG", "SET", "requirepass", "")
	check(true, at("protected"), "--live", "--overwrite", "--pid", n.id)
}
