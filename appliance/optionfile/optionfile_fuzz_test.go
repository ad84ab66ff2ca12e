package optionfile

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/configfiles"
	"github.com/pandabeardb/panda/internal/textfile"
)

// FuzzFile reads any my.cnf. An error must name the file, and each value must read back when it is quoted.
func FuzzFile(f *testing.F) {
	f.Add([]byte("# comment\n[client]\nx\n[ MySQLd ]\r\nskip-grant-tables\nport = 1 # why\ninit_connect='a # \\'b\\n\\s'\n"))
	f.Add([]byte("\xff\xfe[\x00a\x00]\x00"))
	name := filepath.Join(f.TempDir(), "my.cnf")
	quote := strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
	f.Fuzz(func(t *testing.T, data []byte) {
		read := func(text []byte) ([]Option, error) {
			if err := os.WriteFile(name, text, 0o600); err != nil {
				t.Fatal(err)
			}
			configfiles.Replace(name, text)
			options, _, err := Read([]string{"--defaults-file=" + name}, []string{"mysqld"})
			return options, err
		}
		if text, _ := textfile.Decode(data); bytes.Contains(text, []byte("!include")) {
			return // it would read this machine's files
		}
		options, err := read(data)
		if err != nil && !strings.HasPrefix(err.Error(), name) {
			t.Fatal(err)
		}
		for _, o := range options {
			if again, err := read([]byte("[mysqld]\nx = \"" + quote.Replace(o.Value) + "\" # comment\n")); err != nil || len(again) != 1 || again[0].Value != o.Value {
				t.Fatalf("%q reads back as %+v, %v", o.Value, again, err)
			}
		}
	})
}
