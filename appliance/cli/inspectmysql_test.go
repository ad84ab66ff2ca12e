package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/disktest"
)

// TestInspectMySQL inspects each kind of file, both intact and damaged.
func TestInspectMySQL(t *testing.T) {
	dir := t.TempDir()
	for name, data := range disktest.Files() {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, data, 0o640); err != nil {
			t.Fatal(err)
		}
	}
	run := func(wantCode int, args ...string) string {
		t.Helper()
		var stdout, stderr bytes.Buffer
		args[1] = filepath.Join(dir, args[1])
		if code := Main(append([]string{"panda", "inspect"}, args...), &stdout, &stderr); code != wantCode {
			t.Errorf("%v: exit code %d\n%s%s", args, code, stdout.String(), stderr.String())
		}
		return stdout.String()
	}
	for _, c := range []struct {
		args string
		want string
	}{
		{"ibd f/compact.ibd", "\nindex 15 PRIMARY: level 0, 3 pages, 237 records"},
		{"ibd f/compact.ibd 6", "v = \"żółw 1\"\n"},
		{"ibd f/redundant.ibd 6", "v = \"żółw 1\"\n"},
		{"ibd f/compressed_.ibd 6", "v = \"żółw 1\"\n"},
		{"ibd f/compact.ibd 0", "extent 0: "},
		{"ibd f/compact.ibd 2", "magic 97937874"},
		{"ibdata ibdata1", "table f/nokey: space 0, [GEN_CLUST_INDEX (index "},
		{"ibdata ibdata1 7", "root of SYS_TABLES 8"},
		{"frm f/compact.frm", "KEY `v` (`v`(5),`k`)"},
		{"frm f/seen.frm", "VIEW `f`.`seen` AS select"},
		{"myi f/mykeys.MYI", "key v: 237 keys on 2 levels"},
		{"myd f/mydynamic.MYD", "237 rows, 25 deleted blocks"},
		{"myd f/fixed_.MYD", "237 rows, 23 deleted blocks"},
		{"myd f/mypacked.MYD", "237 rows, 0 deleted blocks"},
		{"myi f/mykeys.MYI 0", "000000  fe fe 07 01"},
		{"redo ib_logfile0", "checkpoint "},
		{"redo ib_logfile0 1", "LSN "},
		{"redo f/compact.frm", "not an InnoDB log file"},
	} {
		if have := run(0, strings.Fields(c.args)...); !strings.Contains(have, c.want) {
			t.Errorf("%s: have\n%.3000s\nwithout %q", c.args, have, c.want)
		}
		for line := range strings.Lines(run(0, append(strings.Fields(c.args), "--json")...)) {
			if !json.Valid([]byte(line)) {
				t.Errorf("%s: no JSON: %s", c.args, line)
			}
		}
	}
	for _, c := range [][3]string{{"ibd", "f/compact.ibd", "compact.ibd: page 7: "}, {"myd", "f/mydynamic.MYD", "damaged: mydynamic.MYD: offset "}} {
		name := filepath.Join(dir, c[1])
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for i := range 40 {
			data[min(7*16384+200, len(data)/2/4*4)+i] ^= 0xa5
		}
		if err := os.WriteFile(name, data, 0o640); err != nil {
			t.Fatal(err)
		}
		if have := run(1, c[0], c[1]); !strings.Contains(have, c[2]) {
			t.Errorf("%s: have\n%s", c[1], have)
		}
	}
}

// TestInspectInvalidInput checks the errors for a file that is not InnoDB's, and for a page that does not exist.
func TestInspectInvalidInput(t *testing.T) {
	name := filepath.Join(t.TempDir(), "compact.frm")
	if err := os.WriteFile(name, disktest.Files()["f/compact.frm"], 0o640); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		page, want string
		code       int
	}{{"0", "smaller than one page", 1}, {"x", `"x" is not a number`, 64}} {
		var stdout, stderr bytes.Buffer
		if code := Main([]string{"panda", "inspect", "ibd", name, c.page}, &stdout, &stderr); code != c.code || !strings.Contains(stderr.String(), c.want) {
			t.Errorf("%s: exit code %d, %s", c.page, code, stderr.String())
		}
	}
}

func TestInspectMissingOrEmptySystemTablespace(t *testing.T) {
	name := filepath.Join(t.TempDir(), "ibdata1")
	for _, state := range []string{"missing", "empty"} {
		var stdout, stderr strings.Builder
		if code := Main([]string{"panda", "inspect", "ibdata", name}, &stdout, &stderr); code != 1 || !strings.Contains(stderr.String(), "ibdata1") {
			t.Errorf("%s: exit code %d, %q", state, code, stderr.String())
		}
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
