package rdb

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// TestFilesOfRedis loads the files of Redis's own test suite, if it has been fetched, and compares the result with
// Redis's.
func TestFilesOfRedis(t *testing.T) {
	names, _ := filepath.Glob("../../.cache/peers/redis-7.0.15/tests/assets/*.rdb")
	if len(names) == 0 {
		t.Skip("Redis's test suite is missing; fetch it with wire/compat/redis-install.sh")
	}
	for _, name := range names {
		if filepath.Base(name) == "corrupt_ziplist.rdb" {
			continue // neither server loads this file
		}
		data, err := os.ReadFile(name)
		must(t, err)
		theirs, ours := t.TempDir(), t.TempDir()
		must(t, os.WriteFile(filepath.Join(theirs, "dump.rdb"), data, 0o644))
		k := newKeyspace(t)
		r, err := NewReader(bytes.NewReader(data), nil)
		must(t, err)
		k.load(t, r)
		f, err := os.Create(filepath.Join(ours, "dump.rdb"))
		must(t, err)
		k.save(t, NewWriter(f))
		must(t, f.Close())
		var digests [2]string
		for i, dir := range []string{theirs, ours} {
			c := startRedis(t, dir)
			for string(c.Call("ping")) != "+PONG\r\n" {
			}
			digests[i] = string(c.Call("debug", "digest"))
		}
		if digests[0] != digests[1] {
			t.Errorf("%s: %q, want %q", name, digests[1], digests[0])
		}
	}
}
