package appliance

import (
	"path/filepath"
	"testing"
)

func TestKeyTablesReadValuesOnFlash(t *testing.T) {
	n, m, _ := startWithFlash(t, "mysql.enabled", "true", "mysql.listen", "127.0.0.1:0", "mysql.datadir", filepath.Join(t.TempDir(), "mysql"))
	putOnFlash(t, n, m, "a")
	for _, from := range []string{"panda.items", "panda.keys", "panda.items WHERE `key` = 'a'", "panda.keys WHERE `key` = 'a'"} {
		if got := (guardedNode{Node: n, t: t}).mysqlSays(false, "SELECT value FROM "+from); got != "["+flashText("a")+"]\n<nil>\n" {
			t.Errorf("%s: %q", from, got)
		}
	}
}
