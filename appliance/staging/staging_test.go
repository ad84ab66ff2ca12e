package staging

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCheckRefusesEveryUnfinishedState(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	want := func(state, dir string, refused bool) {
		t.Helper()
		if err := Check(dir); (err != nil) != refused {
			t.Errorf("%s: %v", state, err)
		}
	}
	dir := filepath.Join(t.TempDir(), "data")
	want("a missing directory", dir, false)
	staging, end, err := Prepare(dir, false)
	must(err)
	want("while the files are built", dir, true)
	must(os.WriteFile(filepath.Join(staging, "a"), nil, 0o600))
	must(Publish(staging, dir))
	want("published, before the cleanup", dir, true)
	must(end(nil))
	want("finished", dir, false)
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("the result has %v", entries)
	}

	dir = t.TempDir()
	must(os.Mkdir(filepath.Join(dir, formerName), 0o700))
	want("left by an earlier release", dir, true)
	must(os.WriteFile(filepath.Join(dir, "a"), nil, 0o600))
	want("used by an earlier release", dir, false)
	must(os.Remove(filepath.Join(dir, "a")))
	_, end, err = Prepare(dir, false)
	must(err)
	must(os.WriteFile(filepath.Join(dir, "a"), nil, 0o600))
	must(end(errPartial))
	want("after a failed move", dir, true)
	must(os.Remove(filepath.Join(dir, "a")))
	_, end, err = Prepare(dir, false)
	must(err)
	must(end(os.ErrInvalid))
	want("emptied, after a second restore has failed", dir, false)
}
