package variables

import (
	"bytes"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/internal/varbin"
)

// FuzzValues reads its input as the option of any variable, and as a session's image. A value must read back from its
// printed form, as SET PERSIST needs, and an image must give another session the same values.
func FuzzValues(f *testing.F) {
	g := NewGlobal(nil)
	for name, option := range map[string]string{
		"sort_buffer_size": "2M", "sql_mode": "ansi,traditional", "optimizer_switch": "index_merge=off", "long_query_time": "0.5",
		"time_zone": "+01:00", "autocommit": "OFF", "character_set_server": "utf8", "tx_isolation": "READ-COMMITTED",
	} {
		if err := g.Configure(name, option); err != nil {
			f.Fatal(err)
		}
		f.Add(uint16(indexes[name]), []byte(option))
	}
	f.Add(uint16(0), g.NewSession(1).AppendImage(nil))
	f.Add(uint16(0), Assignment{"tx_isolation", setting{number: 9}}.AppendEncoded([]byte{0, 8}))
	f.Fuzz(func(t *testing.T, which uint16, data []byte) {
		name := sysVars[int(which)%len(sysVars)].name
		if printed, err := Normalize(name, string(data)); err == nil {
			if again, err := Normalize(name, printed); err != nil || again != printed {
				t.Fatalf("%s: %q reads back as %q, %v", name, printed, again, err)
			}
		}
		carry := func(image []byte) ([]byte, error) {
			s, in := g.NewSession(1), varbin.NewReader(image)
			s.ImportImage(&in)
			s.Each(ast.ScopeSession, func(_, _ string) {})
			return s.AppendImage(nil), in.Err()
		}
		if image, err := carry(data); err == nil {
			if again, err := carry(image); err != nil || !bytes.Equal(again, image) {
				t.Fatalf("the image %q reads back as %q, %v", image, again, err)
			}
		}
	})
}
