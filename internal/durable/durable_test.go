package durable

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWriteFileReplacesAndLeavesNothingElse(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	if err := MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(dir, "file")
	for _, text := range []string{"a long first text", "second"} {
		if err := WriteFile(name, []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
		got, _ := os.ReadFile(name)
		if info, _ := os.Stat(name); string(got) != text || info.Mode() != 0o640 {
			t.Errorf("the file has %q and mode %v", got, info.Mode())
		}
	}
	if err := WriteFile(dir, nil, 0o600); err == nil {
		t.Error("a directory was replaced")
	}
	if left, _ := filepath.Glob(dir + "*"); len(left) != 1 {
		t.Errorf("a failed write left %q", left)
	}
}

// plainRenames are the files that may call os.Rename, with the reason.
var plainRenames = map[string]string{
	"internal/durable/durable.go": "it syncs the directories",
	"disk/dio/folder.go":          "callers of FS.Rename call SyncFolder, which the crash tests check",
	"slab/restart.go":             "it syncs the directory itself",
	"firmware/release/slots.go":   "it syncs the directory itself",
	"firmware/tune/apply.go":      "the file holds kernel settings, which last only until the next boot",
	"appliance/pidfile.go":        "the file is needed only while the process runs",
}

func TestRenamesAndNewFoldersAreDurable(t *testing.T) {
	root := os.DirFS("../..")
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == "testdata" || name != "." && d.Name()[0] == '.'):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || plainRenames[name] != "":
			return nil
		}
		source, err := fs.ReadFile(root, name)
		if bytes.Contains(source, []byte("os.Rename(")) {
			t.Errorf("%s calls os.Rename: use durable.Rename", name)
		}
		if (strings.HasPrefix(name, "appliance/") || strings.HasPrefix(name, "cluster/")) && bytes.Contains(source, []byte("os.MkdirAll(")) {
			t.Errorf("%s calls os.MkdirAll: use durable.MkdirAll", name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
