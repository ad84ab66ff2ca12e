package datadir

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/personality"
)

func TestLaterServersDirectoryIsNotCalledDamaged(t *testing.T) {
	header := func(creator string) string {
		return strings.Repeat("\x00", 16) + creator + strings.Repeat("\x00", 4096)
	}
	for server, file := range map[string]struct{ name, text string }{
		"MySQL 5.7":        {"ib_logfile0", header("MySQL 5.7.20")},
		"MariaDB 10.11":    {"ib_logfile0", header("MariaDB 10.11.6")},
		"MySQL 8 or later": {"mysql.ibd", header("")},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{file.name: file.text, "ibdata1": strings.Repeat("x", 1<<20)} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for _, o := range []Options{{Write: true}, {Write: true, Personality: personality.MySQL84, RequirePersonality: true}} {
			if _, err := Open(dir, o); err == nil || !strings.Contains(err.Error(), "written by "+server+",") {
				t.Errorf("%s: %v", server, err)
			}
		}
		if left, _ := os.ReadDir(dir); len(left) != 2 {
			t.Errorf("%s: the directory has %v", server, left)
		}
	}
}

// MySQL 5.6 does not sign its redo log, and earlier releases have served its directories.
func TestMySQL56IsNamedOnlyWhereTheStartFails(t *testing.T) {
	root := closedDirectory(t)
	definition, err := os.ReadFile(root + "/s/m.frm")
	mustSucceed(t, errors.Join(err, os.Mkdir(root+"/mysql", 0o700), os.Remove(filepath.Join(root, InitializeFile))))
	createdBy := func(version uint32) {
		binary.LittleEndian.PutUint32(definition[51:], version)
		mustSucceed(t, os.WriteFile(root+"/mysql/user.frm", definition, 0o600))
	}
	want := func(o Options, text, advice string) {
		t.Helper()
		if _, err := Open(root, o); err == nil || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), advice) {
			t.Errorf("%v; want %q without %q", err, text, advice)
		}
	}
	createdBy(50651)
	d, err := Open(root, Options{Write: true})
	mustSucceed(t, err)
	warnings := ""
	d.Audit(func(text string) { warnings += text })
	if mustSucceed(t, d.Close()); !strings.Contains(warnings, "MySQL 5.6") {
		t.Errorf("the warnings are %q", warnings)
	}
	want(Options{Write: true, Personality: personality.MySQL84, RequirePersonality: true}, "written by MySQL 5.6,", "convert")

	mustSucceed(t, os.WriteFile(root+"/ib_logfile0", make([]byte, 1<<20), 0o600))
	for version, server := range map[uint32]string{50651: "MySQL 5.6", 100148: "MariaDB 10.1"} {
		createdBy(version)
		want(Options{Write: true}, "written by "+server+",", "remove")
	}
	createdBy(50562)
	want(Options{Write: true}, "restore a backup", "written by")
	createdBy(50651)
	mustSucceed(t, os.WriteFile(filepath.Join(root, innodb.InUseFile), nil, 0o600))
	want(Options{Write: true}, "restore a backup", "written by")
}
