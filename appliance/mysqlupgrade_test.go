package appliance

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/ports"
)

// An upgrade hands MySQL's listeners and directory over, with and without a data folder, and a bad my.cnf stops it
// while the old process still serves.
func TestUpgradeWithMySQL(t *testing.T) {
	needUpgrades(t)
	data := filepath.Join(t.TempDir(), "data")
	file, socket := filepath.Join(filepath.Dir(data), "my.cnf"), filepath.Join(filepath.Dir(data), "my.sock")
	ask := func(where, statements string) string {
		_, printed := runProgram(t, exec.Command(program(t, "panda"), "sql", where, "--format", "csv", "-e", statements))
		return strings.Join(strings.Fields(printed), " ")
	}
	configure := func(more string) {
		if err := os.WriteFile(file, []byte("[mysqld]\nsocket = "+socket+"\n"+more), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, layout := range [][]string{{"--data", data, "--mysql"}, {"--mysql-datadir", filepath.Join(data, "mysql")}} {
		configure("")
		address := ports.Address(t)
		r, _, _ := startNodeProcess(t, append(layout, "--redis-listen", "127.0.0.1:0", "--mysql-listen", address, "--set", "mysql.config="+file)...)
		ask(address, "CREATE DATABASE s; CREATE TABLE s.t (a INT); INSERT INTO s.t VALUES (42)") // fails in the second layout, which has them

		configure("nonsense\n")
		if code, printed := askUpgrade(t, "--pid", strconv.Itoa(r.Process.Pid)); code == 0 || !strings.Contains(printed, "--nonsense") {
			t.Fatalf("exit code %d: %s", code, printed)
		}
		configure("")

		idle, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer idle.Close()
		idle.SetDeadline(time.Now().Add(time.Minute))
		done, refused := make(chan struct{}), make(chan error, 1)
		go func() { refused <- greetUntil(done, address) }()
		next := upgradeTo(t, r.Process.Pid)
		close(done)
		if err := <-refused; err != nil {
			t.Errorf("%v: a client during the upgrade: %v", layout, err)
		}
		if _, err := io.ReadAll(idle); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%v: the old connection is neither served nor closed", layout)
		}
		for _, where := range []string{address, socket} {
			if got := ask(where, "SELECT a FROM s.t"); got != "a 42" {
				t.Errorf("%v: %s: %s", layout, where, got)
			}
		}
		endProcess(t, next)
		if _, err := os.Stat(socket); err == nil {
			t.Errorf("%v: the socket is left behind", layout)
		}
	}
}

// Two upgrades in a row keep what clients have changed, and still read the files for everything else.
func TestUpgradeKeepsRuntimeChanges(t *testing.T) {
	needUpgrades(t)
	folder, mysql, redis, master := t.TempDir(), ports.Address(t), ports.Address(t), ports.Free(t)
	file := filepath.Join(folder, "redis.conf")
	configure := func(text string) {
		if err := os.WriteFile(file, []byte("user old on nopass +ping\n"+text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(statements string) string {
		_, printed := runProgram(t, exec.Command(program(t, "panda"), "sql", mysql, "--format", "csv", "-e", statements))
		return strings.Join(strings.Fields(printed), " ")
	}
	askRedis := func(commands string) string {
		conn, err := net.Dial("tcp", redis)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(conn, strings.ReplaceAll(commands, "; ", "\r\n")+"\r\nQUIT\r\n")
		replies, _ := io.ReadAll(conn)
		return strings.Join(strings.Fields(string(replies)), " ")
	}
	configure("timeout 100\n")
	myCnf, initFile := filepath.Join(folder, "my.cnf"), filepath.Join(folder, "init.sql")
	if err := errors.Join(os.WriteFile(myCnf, []byte("[mysqld]\nserver-id=2\ninit-file="+initFile), 0o600), os.WriteFile(initFile, []byte("SET GLOBAL read_only = 0;\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	r, _, _ := startNodeProcess(t, "--mysql-datadir", filepath.Join(folder, "mysql"), "--mysql-listen", mysql, "--redis-listen", redis,
		"--set", "redis.config="+file, "--set", "mysql.config="+myCnf)
	ask("CHANGE MASTER TO master_host = '127.0.0.1', master_port = " + master + "; START SLAVE")
	for deadline := time.Now().Add(time.Minute); !strings.Contains(ask("SHOW SLAVE STATUS"), ",2003,"); {
		if time.Now().After(deadline) {
			t.Fatal("the slave reports no error")
		}
	}
	ask("STOP SLAVE IO_THREAD")
	ask("SET GLOBAL read_only = 1, character_set_server = utf8mb4, sql_mode = 'STRICT_ALL_TABLES'")
	askRedis(`CONFIG SET masterauth "secret\xff"; ACL SETUSER new "~no\xc2\xa0break"`)
	askRedis("CONFIG SET timeout 200; ACL SETUSER new on nopass +ping; ACL DELUSER old; REPLICAOF 127.0.0.1 " + master)
	configure("timeout 100\nslowlog-max-len 7\n")
	next := upgradeTo(t, upgradeTo(t, r.Process.Pid))
	defer endProcess(t, next)
	if got := ask("SELECT CONCAT_WS(' ', @@read_only, @@collation_server, @@global.character_set_client, @@sql_mode) v"); got != "v 1 utf8mb4_general_ci latin1 STRICT_ALL_TABLES" {
		t.Error(got)
	}
	if got := ask("SHOW SLAVE STATUS"); !strings.Contains(got, ",No,Yes,") {
		t.Errorf("only the SQL thread should run: %s", got)
	}
	if environment, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", next)); strings.Contains(string(environment), "secret") {
		t.Error("the environment has a password")
	}
	got := askRedis("ROLE; CONFIG GET masterauth; ACL GETUSER new; CONFIG GET timeout; CONFIG GET slowlog-max-len; ACL USERS")
	for _, want := range []string{"slave $9 127.0.0.1 :" + master, "secret\xff", "$10 ~no break", "timeout $3 200", "slowlog-max-len $1 7", "*2 $7 default $3 new"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %s", want, got)
		}
	}
}

// greetUntil connects again and again, and waits for MySQL's greeting.
func greetUntil(done <-chan struct{}, address string) error {
	for pause := time.Tick(5 * time.Millisecond); ; {
		select {
		case <-done:
			return nil
		case <-pause:
		}
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		conn.SetDeadline(time.Now().Add(time.Minute))
		_, err = conn.Read(make([]byte, 1))
		conn.Close()
		if err != nil {
			return err
		}
	}
}
