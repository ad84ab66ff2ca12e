package mysqlsql

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
)

// differences are the generated cases whose result differs from MySQL 5.5.9's.
type differences []difference

// A difference is named by its case's number in the sequence and by what differs.
type difference struct{ name, text, want, have string }

func (d *differences) add(index int, kind, text, want, have string) {
	*d = append(*d, difference{fmt.Sprintf("%d-%s", index, kind), text, want, have})
}

func (d difference) String() string {
	return fmt.Sprintf("%s %s\n\twant %.400s\n\thave %.400s", d.name, d.text, d.want, d.have)
}

// isGateRun reports whether the cases are those of the gate's seed and size.
func isGateRun() bool {
	return testenv.Scale(0, 1) == 0 && os.Getenv("PANDA_TEST_SEED")+os.Getenv("PANDA_TEST_SCALE") == ""
}

// check compares the gate's differences with testdata/differences/NAME.txt, in which each line holds a name and a
// cause. There is no such list for another seed or size. In that case, up to perThousand cases in 1,000 may differ.
func (d differences) check(t *testing.T, name string, cases, perThousand int) {
	if !isGateRun() {
		for _, one := range d {
			t.Log(one)
		}
		if len(d)*1000 > cases*perThousand {
			t.Errorf("%d of %d differ; at most %d in a thousand are allowed", len(d), cases, perThousand)
		}
		return
	}
	path := "testdata/differences/" + name + ".txt"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
			known[words[0]] = true
		}
	}
	for _, one := range d {
		if !known[one.name] {
			t.Errorf("not listed in %s: %s", path, one)
		}
		delete(known, one.name)
	}
	for name := range known {
		t.Errorf("%s no longer differs: remove it from %s", name, path)
	}
}
