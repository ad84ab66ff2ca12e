package appliance

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestRemovedDataFilesAreFound(t *testing.T) {
	dir := t.TempDir()
	for name, mode := range map[string]int{
		"ibdata1": os.O_RDWR, "0000000000000001.log": os.O_WRONLY, "t#P#p0.ibd": os.O_RDWR, // these count
		"t.MYD": os.O_RDONLY, "dropped.ibd": os.O_RDWR, "#sql-1.ibd": os.O_RDWR, "panda.log": os.O_WRONLY,
	} {
		f, err := os.OpenFile(filepath.Join(dir, name), mode|os.O_CREATE, 0o600)
		if err := errors.Join(err, os.Remove(filepath.Join(dir, name)), os.WriteFile(dir+"/t.frm", nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		defer f.Close()
	}
	var r removedFiles
	for scan, want := range []int{0, 3, 3} {
		if got := r.count(silent, time.Now().AddDate(scan, 0, 0), "", dir); got != want {
			t.Errorf("scan %d: %d files, want %d: %v", scan, got, want, r.suspected)
		}
	}
}
