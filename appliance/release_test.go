package appliance

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A release is an earlier version whose files and interfaces must keep working. testdata has a frozen folder for each.
type release struct{ version, commit string }

var (
	v025     = release{"0.2.5", "273541d"}
	v030     = release{"0.3.0", "a3e61cbd"}
	rc1      = release{"1.0.0-rc1", "e8571ba0"}
	releases = []release{v025, v030, rc1}
)

// forEachRelease runs a subtest for each release.
func forEachRelease(t *testing.T, test func(t *testing.T, v release)) {
	t.Parallel()
	for _, v := range releases {
		t.Run(v.version, func(t *testing.T) { test(t, v) })
	}
}

func (v release) file(name string) string { return filepath.Join("testdata", v.version, name) }

// unpack extracts an archive of the release, and returns the folder that it contained.
func (v release) unpack(t *testing.T, name string) string {
	t.Helper()
	into := t.TempDir()
	f, err := os.Open(v.file(name + ".tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(unzipped); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return filepath.Join(into, name)
		}
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(into, filepath.Clean("/"+h.Name))
		if h.Typeflag == tar.TypeDir {
			err = os.Mkdir(path, 0o700)
		} else {
			err = writeSparse(path, r)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// writeSparse writes a file, and leaves holes for its zeros.
func writeSparse(path string, r io.Reader) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	block, zeros, size := make([]byte, 64<<10), make([]byte, 64<<10), int64(0)
	for {
		n, err := io.ReadFull(r, block)
		if !bytes.Equal(block[:n], zeros[:n]) {
			if _, err := f.WriteAt(block[:n], size); err != nil {
				return err
			}
		}
		size += int64(n)
		if err != nil {
			return f.Truncate(size)
		}
	}
}

// lines reads one of the release's lists.
func (v release) lines(t *testing.T, name string) []string {
	t.Helper()
	f, err := os.Open(v.file(name))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var r io.Reader = f
	if strings.HasSuffix(name, ".gz") {
		if r, err = gzip.NewReader(f); err != nil {
			t.Fatal(err)
		}
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// compareLines reports some of the missing and unexpected lines.
func compareLines(t *testing.T, when string, got, want []string) {
	t.Helper()
	const named = 5
	for what, lists := range map[string][2][]string{"missing": {want, got}, "unexpected": {got, want}} {
		in := map[string]bool{}
		for _, line := range lists[1] {
			in[line] = true
		}
		off := slices.DeleteFunc(slices.Clone(lists[0]), func(line string) bool { return in[line] })
		if len(off) > 0 {
			t.Errorf("%s: %d of %d lines are %s:\n%s", when, len(off), len(lists[0]), what, strings.Join(off[:min(named, len(off))], "\n"))
		}
	}
}
