package conf

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/support"
)

func TestEveryParameterIsOnOneList(t *testing.T) {
	var names []string
	for i := range all {
		if all[i].same == "" {
			names = append(names, all[i].name)
		}
	}
	if err := Support.Check(names); err != nil {
		t.Error(err)
	}
}

// A working parameter must be read by some code.
func TestWorkingParametersAreRead(t *testing.T) {
	var source strings.Builder
	for _, root := range []string{"..", "../../../appliance"} {
		err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, "conf/table.go") {
				return err
			}
			text, err := os.ReadFile(name)
			source.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, e := range Support.Entries() {
		if e.Class == support.Working && !strings.Contains(source.String(), `"`+e.Name+`"`) {
			t.Errorf("%s is listed as working, but no code reads it", e.Name)
		}
	}
}

func TestUnsupportedParametersAreReportedByName(t *testing.T) {
	for _, e := range Support.Entries() {
		s := New()
		if text := s.Unsupported(e.Name); text != "" {
			t.Errorf("at its default: %s", text)
		}
		s.Put(e.Name, "another value")
		if text := s.Unsupported(e.Name); strings.HasPrefix(text, e.Name+" is not supported") != (e.Class == support.Unsupported) {
			t.Errorf("%s: %q", e.Name, text)
		}
	}
}
