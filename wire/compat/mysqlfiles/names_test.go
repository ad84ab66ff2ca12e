package mysqlfiles

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// TestFileNames compares the folder names of databases. The database names cover all letters up to U+2DFF, some letters
// of every other script, and the names that Windows reserves.
func TestFileNames(t *testing.T) {
	names := strings.Fields("con AUX nul prn lpt1 com9 com10 con1 a-b plain_1 $ 日本 中文表")
	var name []rune
	for r := rune(0x80); r < 0x2e00; r++ {
		if unicode.IsLetter(r) {
			if name = append(name, r); len(name) == 10 {
				names, name = append(names, string(name)), nil
			}
		}
	}
	dir := mysqld.NewDir(t)
	s := mysqld.Start(t, dir, "--character-set-server=utf8")
	s.Must("set names utf8")
	for _, name := range names {
		s.Must("create database `%s`", name)
		file := collation.FileName(name)
		if _, err := os.Stat(filepath.Join(dir, file)); err != nil {
			t.Errorf("%s is not in %s: %v", name, file, err)
		}
		if back := collation.TableName(file); back != name {
			t.Errorf("%s is read as %s", file, back)
		}
	}
}
