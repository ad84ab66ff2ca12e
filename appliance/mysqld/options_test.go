package mysqld

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/variables"
)

// debian has the same options as Debian's my.cnf for MySQL 5.5.
const debian = `[mysqld]
user		= mysql
pid-file	= /var/run/mysqld/mysqld.pid
socket		= /var/run/mysqld/mysqld.sock
port		= 3306
basedir		= /usr
datadir		= /var/lib/mysql
tmpdir		= /tmp
lc-messages-dir	= /usr/share/mysql
skip-external-locking
bind-address		= 127.0.0.1
key_buffer		= 16M
max_allowed_packet	= 16M
thread_stack		= 192K
thread_cache_size       = 8
myisam-recover         = BACKUP
query_cache_limit	= 1M
query_cache_size        = 16M
log_error = /var/log/mysql/error.log
log_slow_queries = /var/log/mysql/mysql-slow.log
expire_logs_days	= 10
max_binlog_size         = 100M
`

func TestDebianOptions(t *testing.T) {
	file := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(file, []byte(debian), 0o644); err != nil {
		t.Fatal(err)
	}
	c, exit := Read([]string{"--defaults-file=" + file, "--loose-nosuch=1", "--port=3307", "--innodb-buffer-pool-size=64M"})
	if exit != nil {
		t.Fatal(exit)
	}
	if c.DataDir != "/var/lib/mysql" || c.Port != 3307 || c.User != "mysql" || c.Socket != "/var/run/mysqld/mysqld.sock" ||
		strings.Join(c.Hosts, " ") != "127.0.0.1" || c.directoryOptions().PoolBytes != 64<<20 || !c.directoryOptions().BackUpMyISAM || len(c.Warnings) != 1 { // the warning is about the option nosuch
		t.Fatalf("%+v", c)
	}
	if c, exit := Read([]string{"--defaults-file=" + file, "--print-defaults", "--nosuch"}); exit != nil || !slices.Contains(c.Defaults, "--datadir=/var/lib/mysql") ||
		!slices.Contains(c.Defaults, "--nosuch") {
		t.Errorf("Debian's init script looks for datadir and pid-file: %+v", c)
	}
	g := variables.NewGlobal(nil)
	for _, v := range c.Variables {
		if err := g.Configure(v.Name, v.Value); err != nil {
			t.Errorf("%s: %v", v.Name, err)
		}
	}
	if g.Number("slow_query_log") != 1 || g.Text("slow_query_log_file") != "/var/log/mysql/mysql-slow.log" {
		t.Error(g.Text("slow_query_log"), g.Text("slow_query_log_file"))
	}
	if g.Number("key_buffer_size") != 16<<20 || g.Number("max_allowed_packet") != 16<<20 || g.Number("skip_external_locking") != 1 {
		t.Fatal(g.Text("key_buffer_size"), g.Text("max_allowed_packet"), g.Text("skip_external_locking"))
	}
}

func TestRefusedOptions(t *testing.T) {
	for _, c := range []struct{ option, want string }{
		{"--log-bin", ""},
		{"--log-bin=/var/log/mysql/", "is a directory name"},
		{"--plugin-load=rpl_semi_sync_master=semisync_master.so;semisync_slave.so", ""},
		{"--plugin-load=rpl_semi_sync_source=semisync_source.so;semisync_replica.so", ""},
		{"--plugin-load=ha_example.so", "only the plugins of semi-synchronous replication"},
		{"--binlog-checksum=CRC32", "binlog_checksum"},
		{"--log-bin=0", ""},
		{"--event-scheduler", ""},
		{"--lower-case-table-names=1", ""},
		{"--innodb-data-file-path=ibdata1:10M:autoextend", ""},
		{"--innodb-data-file-path=a:1G;b:1G", "ibdata1"},
		{"--secure-file-priv=/", ""},
		{"--secure-file-priv=/no/such/folder", "no such file"},
		{"--nosuch", "unknown option '--nosuch'"},
		{"--max=5", "ambiguous"},
		{"--skip-innodb-doublewrite", ""},
		{"--port=x", "is not a port"},
		{"extra", "Too many arguments"},
	} {
		_, exit := Read([]string{"--no-defaults", c.option})
		got := ""
		if exit != nil {
			got = exit.Stderr
		}
		if c.want == "" && got != "" || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q", c.option, got)
		}
	}
}

func TestSystemTablespaceLimitsAreReported(t *testing.T) {
	for files, want := range map[string]int{"ibdata1:10M;ibdata2:10M:autoextend": 0, "ibdata1:10M;ibdata2:10M": 1, "ibdata1:10M:autoextend:max:1G": 1} {
		c, exit := Read([]string{"--no-defaults", "--innodb-data-file-path=" + files})
		if exit != nil {
			t.Fatal(exit)
		}
		if len(c.Warnings) != want {
			t.Errorf("%s: %q", files, c.Warnings)
		}
	}
}

func TestOpenAccessWarnings(t *testing.T) {
	if said := doors(false, false, nil, "bind-address"); said != nil {
		t.Error(said)
	}
	said := strings.Join(doors(true, true, []string{"root@localhost"}, "bind-address"), "\n")
	for _, want := range []string{"skip-grant-tables", "root@localhost", "bind-address"} {
		if !strings.Contains(said, want) {
			t.Errorf("%q is not in %s", want, said)
		}
	}
}

// TestLog checks that writing a line creates a new log file after logrotate has moved the old one away.
func TestLog(t *testing.T) {
	name := filepath.Join(t.TempDir(), "error.log")
	l, err := OpenLog(name, "")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.Write([]byte("1\n"))
	if err := os.Rename(name, name+".1"); err != nil {
		t.Fatal(err)
	}
	l.Write([]byte("2\n"))
	l.Write([]byte("3\n"))
	for file, want := range map[string]string{name + ".1": "1\n", name: "2\n3\n"} {
		if text, err := os.ReadFile(file); string(text) != want {
			t.Errorf("%s: %q, %v", file, text, err)
		}
	}
}
