package mysqlclients

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestDump dumps panda with mydumper, and loads the dump into a real server. It then dumps that server, and loads the
// result into a new panda. The tables must stay the same.
func TestDump(t *testing.T) {
	testenv.LongOnly(t)
	if _, err := exec.LookPath("mydumper"); err != nil {
		t.Skip("not installed: mydumper")
	}
	text, err := os.ReadFile("testdata/shop.sql")
	if err != nil {
		t.Fatal(err)
	}
	first := mysqld.StartPanda(t, t.TempDir())
	t.Cleanup(first.Stop)
	for statement := range strings.SplitSeq(string(text), ";;\n") {
		first.Must("%s", statement)
	}
	dumped := dump(t, first.Socket())
	for _, socket := range []string{mysqld.Start(t, mysqld.NewDir(t)).Socket(), start(t)} {
		if out, err := exec.Command("myloader", "-S", socket, "-u", "root", "-d", dumped).CombinedOutput(); err != nil || len(out) > 0 {
			t.Fatalf("%v: %s", err, out)
		}
		again := dump(t, socket)
		for _, name := range files(t, dumped) {
			want, _ := os.ReadFile(filepath.Join(dumped, name))
			got, _ := os.ReadFile(filepath.Join(again, name))
			compare(t, strings.Split(string(want), "\n"), strings.Split(string(got), "\n"))
		}
		dumped = again
	}
}

// dump dumps the database shop, and returns the folder of the dump.
func dump(t *testing.T, socket string) string {
	dir := filepath.Join(t.TempDir(), "dump")
	if out, err := exec.Command("mydumper", "-S", socket, "-u", "root", "-B", "shop", "-G", "-E", "-R", "-o", dir).CombinedOutput(); err != nil || len(out) > 0 {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

// files returns the files of a dump, except the one that records the time of the dump.
func files(t *testing.T, dir string) (names []string) {
	found, err := filepath.Glob(filepath.Join(dir, "shop*"))
	if err != nil || len(found) < 10 {
		t.Fatal(found, err)
	}
	for _, path := range found {
		names = append(names, filepath.Base(path))
	}
	return names
}
