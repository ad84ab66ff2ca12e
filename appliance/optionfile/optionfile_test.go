package optionfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	write("conf.d/a.cnf", "\ufeff[mysqld]\r\nsort-buffer-size = 1M\r\n")
	write("conf.d/notes.txt", "[mysqld]\nport = 1\n")
	file := write("my.cnf", `# for all
[client]
port = 3307

[mysqld]
port		= 3306   # MySQL's
skip-external-locking
init_connect = "SET NAMES 'utf8' # not a comment"
datadir=/var/lib/my\sdata
; old
!includedir `+filepath.Join(dir, "conf.d")+`
`)
	options, rest, err := Read([]string{"--defaults-file=" + file, "--skip-grant-tables", "-P", "3310", "-h/data", "--user=mysql", "extra"}, []string{"mysqld", "server"})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, o := range options {
		text := o.Name
		if o.Given {
			text += "=" + o.Value
		}
		got = append(got, text)
	}
	want := "port=3306|skip_external_locking|init_connect=SET NAMES 'utf8' # not a comment|datadir=/var/lib/my data|sort_buffer_size=1M|" +
		"skip_grant_tables|port=3310|datadir=/data|user=mysql"
	if strings.Join(got, "|") != want || fmt.Sprint(rest) != "[extra]" {
		t.Fatalf("%q %q", got, rest)
	}
	if options[0].Where != file+", line 6" {
		t.Fatal(options[0].Where)
	}
	if _, _, err := Read([]string{"--defaults-file=" + file + ".none"}, []string{"mysqld"}); err == nil {
		t.Fatal("a missing file gave no error")
	}
	if options, _, err := Read([]string{"--no-defaults", "--port=5"}, []string{"mysqld"}); err != nil || len(options) != 1 {
		t.Fatal(options, err)
	}
}

// TestEditorFormats reads files in the forms in which different editors save them.
func TestEditorFormats(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"\ufeff[mysqld]\r\nport = 1\r\n", "--port=1"},
		{"\xff\xfe[\x00m\x00y\x00s\x00q\x00l\x00d\x00]\x00\n\x00p\x00o\x00r\x00t\x00=\x001\x00", "--port=1"},
		{"  [MySQLd] # ours\n\tpid_file\t=\t\"/a b\"  \n  skip-networking", "--pid_file=/a b --skip-networking"},
		{"!include\t/none.cnf\n[client]\nport=1\n", ""},
		{"port=1\n[mysqld]\n", "my.cnf, line 1: this option is not preceded by a group, such as [mysqld]"},
		{"[mysqld\nport=1\n", "my.cnf, line 1: a group's name must end with ]"},
	} {
		t.Chdir(t.TempDir())
		if err := os.WriteFile("my.cnf", []byte(c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		options, _, err := Read([]string{"--defaults-file=my.cnf"}, []string{"mysqld"})
		var got []string
		for _, o := range options {
			got = append(got, o.Written)
		}
		if err != nil {
			got = []string{err.Error()}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q: %q, wanted %q", c.text, got, c.want)
		}
	}
}
