package mysql

import (
	"path/filepath"
	"testing"
)

func TestCursorSpillsIntoItsDirectory(t *testing.T) {
	k := &cursor{dir: t.TempDir()}
	if err := k.spill(); err != nil {
		t.Fatal(err)
	}
	defer k.file.Close()
	if dir := filepath.Dir(k.file.Name()); dir != k.dir {
		t.Errorf("the file is in %s, want %s", dir, k.dir)
	}
}
