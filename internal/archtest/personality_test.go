package archtest

import (
	"testing"
	"testing/fstest"
)

func TestPersonalityComparisons(t *testing.T) {
	report(t, loadRepository(t).PersonalityComparisons())
	tree, err := Load(fstest.MapFS{"disk/a.go": {Data: []byte(`package disk
func f() {
	g(personality.MySQL84, p == q, p != personality.MySQL55, p.VersionID() > 80000)
	switch p {
	case personality.MySQL84:
	}
}`)}})
	if err != nil {
		t.Fatal(err)
	}
	if found := tree.PersonalityComparisons(); len(found) != 3 {
		t.Errorf("want 3 findings: %q", found)
	}
}
