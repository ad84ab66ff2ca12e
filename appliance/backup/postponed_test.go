package backup_test

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRestoreWarnsOfPostponedExpiry(t *testing.T) {
	n := startNode(t)
	r := n.dialRedis()
	for ttlMS, warns := range map[string]bool{"3600000": false, "6500003600000": true} {
		dir := filepath.Join(t.TempDir(), "backup")
		r.Call("SET", "k", "v", "PX", ttlMS)
		panda(t, 0, "backup", dir, "--pid", n.id)
		for _, to := range [][]string{{"--data", dir + ".data"}, {"--live", "--overwrite", "--pid", n.id}} {
			if out := panda(t, 0, append([]string{"restore", dir}, to...)...); strings.Contains(out, "--restore-expiry") != warns {
				t.Errorf("a TTL of %s ms, restored with %s: %s", ttlMS, to[0], out)
			}
		}
	}
}
