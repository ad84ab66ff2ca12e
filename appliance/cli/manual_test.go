package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

func TestFindManual(t *testing.T) {
	clone, installed, other := testenv.Root(t), t.TempDir(), t.TempDir()
	for _, page := range []string{installed + "/share/doc/panda/docs/replace-memcached.md", other + "/docs/README.md"} {
		if err := os.MkdirAll(filepath.Dir(page), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(page, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for prefix, want := range map[string]string{
		clone:     clone + "/docs/README.md",
		installed: installed + "/share/doc/panda/docs/README.md",
		other:     onlineManual,
	} {
		if got := findManual(prefix + "/bin/panda"); got != want {
			t.Errorf("the manual of %s is %s, want %s", prefix, got, want)
		}
	}
}

func TestHelpNamesTheManual(t *testing.T) {
	for _, line := range []string{"panda --help", "panda help serve", "panda cluster init --help", "panda mysqld --no-defaults --help"} {
		var help strings.Builder
		Main(strings.Fields(line), &help, io.Discard)
		if !strings.HasSuffix(help.String(), "\n\nManual: "+onlineManual+"\n") {
			t.Errorf("%s prints:\n%s", line, &help)
		}
	}
}
