package appliance

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestFollow checks that exactly the pid files that name the process are updated, in all usual locations.
func TestFollow(t *testing.T) {
	folder := t.TempDir()
	defer func(before []string) { pidFileGlobs = before }(pidFileGlobs)
	pidFileGlobs = []string{folder + "/*.pid", folder + "/*/*.pid", folder + "/again/*.pid"}
	os.Mkdir(filepath.Join(folder, "in"), 0o700)
	os.Symlink(folder, filepath.Join(folder, "again"))
	os.Symlink("other", filepath.Join(folder, "link.pid"))
	for name, c := range map[string]struct{ text, want string }{
		"memcached.pid":  {"4711", "12"},
		"line.pid":       {"4711\n", "12\n"},
		"in/deep.pid":    {" 4711\n", " 12\n"},
		"different.pid":  {"47110\n", "47110\n"},
		"long.pid":       {"4711" + strings.Repeat(" ", 40) + "x", "4711" + strings.Repeat(" ", 40) + "x"},
		"other":          {"4711", "4711"}, // link.pid leads here
		"in/no-pid.text": {"4711", "4711"},
	} {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		defer func() {
			if got, err := os.ReadFile(path); string(got) != c.want {
				t.Errorf("%s: %q, want %q (%v)", name, got, c.want, err)
			}
		}()
	}
	if left := UpdatePIDFiles(4711, 12); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}
