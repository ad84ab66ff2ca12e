package datadir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/personality"
)

func TestLaterServersDirectoryIsNotCalledDamaged(t *testing.T) {
	header := func(creator string) string {
		return strings.Repeat("\x00", 16) + creator + strings.Repeat("\x00", 4096)
	}
	for server, file := range map[string]struct{ name, text string }{
		"MySQL 5.7":        {"ib_logfile0", header("MySQL 5.7.20")},
		"MariaDB 10.11":    {"ib_logfile0", header("MariaDB 10.11.6")},
		"MySQL 8 or later": {"mysql.ibd", header("")},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{file.name: file.text, "ibdata1": strings.Repeat("x", 1<<20)} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for _, o := range []Options{{Write: true}, {Write: true, Personality: personality.MySQL84, RequirePersonality: true}} {
			if _, err := Open(dir, o); err == nil || !strings.Contains(err.Error(), "written by "+server+",") {
				t.Errorf("%s: %v", server, err)
			}
		}
		if left, _ := os.ReadDir(dir); len(left) != 2 {
			t.Errorf("%s: the directory has %v", server, left)
		}
	}
}
