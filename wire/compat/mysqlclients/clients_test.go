package mysqlclients

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// clientMax is how long a program may talk to a server.
const clientMax = time.Minute

// start runs panda mysqld on a new data directory and returns its socket.
func start(t *testing.T, options ...string) string {
	t.Helper()
	if follower != nil {
		follower.Reset()
		return follower.Socket()
	}
	socket, _ := startOn(t, t.TempDir(), options...)
	return socket
}

// startOn is like start, on a given data directory. It also returns the process ID.
func startOn(t *testing.T, dir string, options ...string) (socket string, pid int) {
	t.Helper()
	s := mysqld.StartPanda(t, dir, options...)
	t.Cleanup(s.Stop)
	return s.Socket(), s.Pid()
}

func TestClients(t *testing.T) {
	python := filepath.Join(mysqld.Home(t, "mysql-frameworks"), "bin", "python")
	for _, c := range []struct {
		name    string
		command []string
	}{
		{"PyMySQL", []string{python, "testdata/client.py"}},
		{"upserts", []string{python, "testdata/upserts.py"}},
		{"SQLAlchemy", []string{python, "testdata/alchemy.py"}},
		{"Django", []string{python, "testdata/django_site.py"}},
		{"mysql2", []string{"node", "testdata/client.js"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			home := ""
			if c.name != "PyMySQL" {
				testenv.LongOnly(t)
			}
			if c.name != "PyMySQL" && c.name != "Django" {
				home = mysqld.Home(t, "mysql-clients")
			}
			var original *mysqld.Server
			if c.name == "upserts" { // before 5.5.16, MySQL counted one row too many under CLIENT_FOUND_ROWS
				original = mysqld.StartMySQL57(t, t.TempDir())
			} else {
				original = mysqld.Start(t, mysqld.NewDir(t))
			}
			compare(t, talk(t, home, c.command, original.Socket()), talk(t, home, c.command, start(t)))
		})
	}
}

// TestNode runs the Node.js frameworks that are installed in their own folders.
func TestNode(t *testing.T) {
	testenv.LongOnly(t)
	for _, name := range []string{"sequelize", "typeorm"} {
		t.Run(name, func(t *testing.T) {
			home, command := mysqld.Home(t, "mysql-"+name), []string{"node", "testdata/" + name + ".js"}
			original := mysqld.Start(t, mysqld.NewDir(t))
			compare(t, talk(t, home, command, original.Socket()), talk(t, home, command, start(t)))
		})
	}
}

// TestPackagedClients runs the clients that come as Debian packages, if they are installed.
func TestPackagedClients(t *testing.T) {
	testenv.LongOnly(t)
	for _, c := range []struct{ name, packages, program, probe, script string }{
		{"mysqlclient", "python3-mysqldb", "/usr/bin/python3", "-c import MySQLdb", "testdata/mysqlclient.py"},
		{"mysqli and PDO", "php-cli php-mysql", "php", "-r new mysqli;new ReflectionClass('PDO');", "testdata/client.php"},
		{"Eloquent", "php-illuminate-database php-illuminate-events php-illuminate-pagination", "php", "-r require '/usr/share/php/Illuminate/Pagination/autoload.php';", "testdata/eloquent.php"},
		{"Doctrine", "php-doctrine-orm php-symfony-cache", "php", "-r require '/usr/share/php/Doctrine/ORM/autoload.php';", "testdata/doctrine.php"},
		{"DBD::mysql", "libdbd-mysql-perl", "perl", "-e use DBD::mysql", "testdata/client.pl"},
		{"ActiveRecord", "ruby-activerecord ruby-mysql2", "/usr/bin/ruby", "-e require 'active_record';require 'mysql2'", "testdata/client.rb"},
	} {
		t.Run(c.name, func(t *testing.T) {
			flag, text, _ := strings.Cut(c.probe, " ")
			if err := exec.Command(c.program, flag, text).Run(); err != nil {
				t.Skipf("not installed: %s", c.packages)
			}
			original := mysqld.Start(t, mysqld.NewDir(t))
			command := []string{c.program, c.script}
			compare(t, talk(t, "", command, original.Socket()), talk(t, "", command, start(t)))
		})
	}
}

// TestWordPress installs WordPress and works with it, sealed off from all networks.
func TestWordPress(t *testing.T) {
	testenv.LongOnly(t)
	t.Setenv("WORDPRESS", mysqld.Home(t, "wordpress"))
	if err := exec.Command("unshare", "-n", "php", "-r", "new mysqli;").Run(); err != nil {
		t.Skip("php with mysqli does not run without a network: ", err)
	}
	command := []string{"unshare", "-n", "php", "testdata/wordpress.php"}
	original := mysqld.Start(t, mysqld.NewDir(t))
	compare(t, talk(t, "", command, original.Socket()), talk(t, "", command, start(t)))
}

// TestConnectorJ uses a TCP port, because Connector/J does not support Unix sockets.
func TestConnectorJ(t *testing.T) {
	testenv.LongOnly(t)
	home := mysqld.Home(t, "mysql-clients")
	classes := t.TempDir()
	if out, err := exec.Command("javac", "-d", classes, "testdata/Client.java").CombinedOutput(); err != nil {
		t.Skipf("no working javac: %v\n%s", err, out)
	}
	jars, err := filepath.Glob(filepath.Join(home, "java", "*.jar"))
	if err != nil || len(jars) == 0 {
		t.Fatal("no driver is installed", err)
	}
	for _, jar := range jars {
		t.Run(filepath.Base(jar), func(t *testing.T) {
			command := []string{"java", "-XX:TieredStopAtLevel=1", "-cp", classes + ":" + jar, "Client"}
			one, other := ports.Free(t), ports.Free(t)
			network := []string{"--skip-networking=0", "--bind-address=127.0.0.1"}
			mysqld.Start(t, mysqld.NewDir(t), append(network, "--port="+one)...)
			if start(t, append(network, "--port="+other)...); follower != nil {
				other = follower.port
			}
			compare(t, talk(t, home, command, one), talk(t, home, command, other))
		})
	}
}

// The function `compare` fails the test and prints the first lines that differ.
func compare(t *testing.T, want, got []string) {
	t.Helper()
	const most = 10
	want, got = append(want, "(end)"), append(got, "(end)")
	for i, wrong := 0, 0; i < min(len(want), len(got)) && wrong < most; i++ {
		if want[i] != got[i] {
			wrong++
			t.Errorf("line %d\n  the server: %.2000s\n  panda:      %.2000s", i+1, want[i], got[i])
		}
	}
}

// talk runs a client against a socket or a port, and returns the client's output lines.
func talk(t *testing.T, home string, command []string, server string) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clientMax)
	defer cancel()
	c := exec.CommandContext(ctx, command[0], append(command[1:len(command):len(command)], server)...)
	c.Env = append(os.Environ(), "PYTHONHASHSEED=0", "TMPDIR="+t.TempDir(), "NODE_PATH="+filepath.Join(home, "node", "node_modules"))
	out, err := c.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%.4000s", err, out)
	}
	return strings.Split(string(out), "\n")
}
