package appliance

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// An upgrade hands over MySQL's listeners and directory, with and without a data folder. An invalid my.cnf aborts the
// upgrade while the old process is still serving.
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
		ask(address, "CREATE DATABASE s; CREATE TABLE s.t (a INT); INSERT INTO s.t VALUES (42)") // fails in the second layout, where the database already exists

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
	t.Run("as a child", testUpgradeKeepsRuntimeChanges)
	t.Run("as a sibling under systemd", func(t *testing.T) {
		actAsSystemd(t)
		testUpgradeKeepsRuntimeChanges(t)
	})
}

// actAsSystemd makes the nodes of a test take this process for systemd, so that their successors become its children.
func actAsSystemd(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", newSupervisor(t, filepath.Join(t.TempDir(), "notify")).address)
	name, err := os.ReadFile("/proc/self/comm")
	if err = errors.Join(err, os.WriteFile("/proc/self/comm", []byte("systemd"), 0)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.WriteFile("/proc/self/comm", []byte(strings.TrimSpace(string(name))), 0) })
}

func testUpgradeKeepsRuntimeChanges(t *testing.T) {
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
	askRedis := func(commands string) string { return exchangeLines(t, redis, commands+"; QUIT") }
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

func TestUpgradeSurvivesItsInitFile(t *testing.T) {
	file := t.TempDir() + "/init.sql"
	const once = "CREATE DATABASE d; CREATE TABLE d.m ENGINE=MEMORY SELECT 7 n; SET GLOBAL read_only = 1, wait_timeout = 11;\n"
	putFiles(t, map[string]string{file: once})
	n := startUpgradedNode(t, program(t, "panda"), "init-file="+file)
	n.ask("SET GLOBAL wait_timeout = 22")
	exchangeLines(t, n.redis, "SET key kept; QUIT")
	wantEverything := func() {
		t.Helper()
		if got := n.ask("SELECT CONCAT_WS(' ', n, @@read_only, @@global.wait_timeout) v FROM d.m") + exchangeLines(t, n.redis, "GET key; QUIT"); got != "v 7 1 22$4 kept +OK" {
			t.Fatal(got)
		}
	}
	os.Remove(file)
	wantEarlyRefusal(t, n.pid, "no such file")
	if err := syscall.Mkfifo(file, 0o600); err != nil {
		t.Fatal(err)
	}
	wantEarlyRefusal(t, n.pid, "named pipe")
	os.Remove(file)
	putFiles(t, map[string]string{file: "DROP DATABASE d;\nSELEC 1;\n"})
	wantEarlyRefusal(t, n.pid, "syntax error at line 2")
	wantEverything()

	putFiles(t, map[string]string{file: once}) // this init file fails on its second run
	pid, printed := upgradeWithReport(t, n.pid)
	defer endProcess(t, pid)
	if wantEverything(); !strings.Contains(printed, "WARNING: init-file") || !strings.Contains(printed, "database exists") {
		t.Error(printed)
	}
	failing := script(t, "echo changes >&3\necho memory items >&3\nread go <&3\nexit 1\n")
	if _, printed := askUpgrade(t, "--pid", strconv.Itoa(pid), "--binary", failing); !strings.Contains(printed, "the old process restarts") {
		t.Error(printed)
	}
	wantEverything()

	if err := checkMySQL(&config.MySQL{DataDir: t.TempDir(), File: n.myCnf}); !strings.Contains(fmt.Sprint(err), "restart the node") {
		t.Errorf("an init file for a new data directory: %v", err)
	}
}

func TestUpgradeRefusesOptionsThatAClusterCannotHave(t *testing.T) {
	testenv.LongOnly(t)
	binary, admin, file := program(t, "panda"), ports.Address(t), t.TempDir()+"/my.cnf"
	putFiles(t, map[string]string{file: ""})
	pid := launchListed(t, Nodes, binary, "serve", "--config", os.DevNull, "--data", t.TempDir(), "--listen", ports.Address(t), "--redis-listen", ports.Address(t),
		"--admin", admin, "--mysql", "--mysql-listen", ports.Address(t), "--set", "mysql.config="+file, "--cluster-listen", ports.Address(t))
	if code, printed := runProgram(t, exec.Command(binary, "cluster", "init", "--mysql", "--at", admin)); code != 0 {
		t.Fatal(printed)
	}
	putFiles(t, map[string]string{file: "[mysqld]\nbinlog-ignore-db=d"})
	wantEarlyRefusal(t, pid, "cannot have --binlog-ignore-db")
}

func TestUpgradeOfMySQLDSaysWhatToDo(t *testing.T) {
	for _, more := range [][]string{nil, {"--panda-admin=" + ports.Address(t)}} {
		if os.Geteuid() == 0 {
			more = append(more, "--user=root")
		}
		args := []string{"mysqld", "--no-defaults", "--datadir=" + t.TempDir(), "--skip-networking", "--socket=" + t.TempDir() + "/s"}
		pid := launchListed(t, BackupNodes, program(t, "panda"), append(args, more...)...)
		wantEarlyRefusal(t, pid, "Install the new binary and restart the server")
		if nodes, err := UpgradeCandidates(); slices.Contains(nodes, pid) || len(nodes) == 0 && !errors.Is(err, errMySQLD) { // other tests may run nodes
			t.Errorf("without --pid: %v, %v", nodes, err)
		}
	}
}

// greetUntil repeatedly connects and waits for MySQL's greeting.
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

// Two upgrades preserve the MEMORY tables and the settings that were changed through memcache. The binary log must
// contain the preserved rows too.
func TestUpgradeKeepsMemoryTablesAndMemcacheSettings(t *testing.T) {
	needUpgrades(t)
	folder, mysql, memcache := t.TempDir(), ports.Address(t), ports.Address(t)
	ask := func(statements string) string {
		_, printed := runProgram(t, exec.Command(program(t, "panda"), "sql", mysql, "--format", "csv", "-e", statements))
		return strings.Join(strings.Fields(printed), " ")
	}
	myCnf, initFile := filepath.Join(folder, "my.cnf"), filepath.Join(folder, "init.sql")
	if err := errors.Join(os.WriteFile(myCnf, []byte("[mysqld]\ninit-file="+initFile), 0o600), os.WriteFile(initFile,
		[]byte("CREATE DATABASE IF NOT EXISTS d; CREATE TABLE IF NOT EXISTS d.seeded (n INT PRIMARY KEY) ENGINE=MEMORY; INSERT INTO d.seeded VALUES (1);\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	r, _, _ := startNodeProcess(t, "--mysql-datadir", filepath.Join(folder, "mysql"), "--mysql-listen", mysql, "--listen", memcache, "--redis-listen", "127.0.0.1:0",
		"--memory", "64MB", "--mysql-binary-log", "--set", "mysql.config="+myCnf)
	ask("USE d; CREATE TABLE m (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(9)) ENGINE=MEMORY; INSERT INTO m (v) VALUES ('a'), (NULL), (''), ('gone'); " +
		"DELETE FROM m WHERE id = 4; UPDATE seeded SET n = 2")
	ask("USE d; CREATE TABLE unused (id SERIAL) AUTO_INCREMENT = 1000; CREATE TABLE queue (id SERIAL); CREATE TABLE parts (id SERIAL) PARTITION BY HASH (id) PARTITIONS 2; " +
		"INSERT INTO queue VALUES (), (); INSERT INTO parts VALUES (), (), (); DELETE FROM queue; DELETE FROM parts")
	limitMB := 100
	if invariant.On { // a race build cannot raise its limit
		limitMB = 60
	}
	exchangeLines(t, memcache, fmt.Sprintf("cache_memlimit %d; lru temp_ttl 77; quit", limitMB))
	next := upgradeTo(t, upgradeTo(t, r.Process.Pid))
	defer endProcess(t, next)
	ask("INSERT INTO d.m (v) VALUES ('new')")
	if got := ask("SELECT CONCAT((SELECT GROUP_CONCAT(id, '=', IFNULL(v, 'null') SEPARATOR ' ') FROM d.m), ' ', (SELECT SUM(n) FROM d.seeded)) v"); got != "v 1=a 2=null 3= 5=new 2" {
		t.Error(got)
	}
	if got := ask("USE d; INSERT INTO unused VALUES (); INSERT INTO queue VALUES (); INSERT INTO parts VALUES (); " +
		"SELECT CONCAT_WS(' ', unused.id, queue.id, parts.id) v FROM unused, queue, parts"); got != "v 1000 3 4" {
		t.Errorf("InnoDB's AUTO_INCREMENT values: %s", got)
	}
	steps := regexp.MustCompile("DELETE FROM `d`.`seeded`|\\(d.seeded\\)").FindAllString(ask("SHOW BINLOG EVENTS IN 'mysql-bin.000003'"), -1)
	if got := strings.Join(steps, " "); got != "DELETE FROM `d`.`seeded` (d.seeded) DELETE FROM `d`.`seeded` (d.seeded)" {
		t.Errorf("a slave must empty the table before it gets the init file's rows and before it gets the preserved rows, but it gets: %s", got)
	}
	got := exchangeLines(t, memcache, "stats settings; quit")
	for _, want := range []string{fmt.Sprint("maxbytes ", limitMB<<20), "temporary_ttl 77"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %s", want, got)
		}
	}
}

// CONFIG SET dir does not move the write-ahead log, so an upgrade either preserves both the log and the changed
// parameters, or is refused.
func TestUpgradeKeepsWhereRedisSaves(t *testing.T) {
	needUpgrades(t)
	first, second, port := t.TempDir(), t.TempDir(), ports.Free(t)
	file, address := filepath.Join(first, "redis.conf"), "127.0.0.1:"+port
	if err := os.WriteFile(file, []byte("bind 127.0.0.1\nport "+port+"\ndir "+first+"\nappendonly yes\nenable-protected-configs yes\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	server := exec.Command(program(t, "panda"), "redis-server", file)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	go server.Wait()
	defer server.Process.Kill()
	for deadline := time.Now().Add(time.Minute); ; <-time.After(10 * time.Millisecond) {
		if pids, _ := Nodes(); slices.Contains(pids, server.Process.Pid) || time.Now().After(deadline) {
			break
		}
	}
	exchangeLines(t, address, "SET key kept; CONFIG SET dir "+second+" dbfilename other.rdb appendfsync no; QUIT")
	next := upgradeTo(t, upgradeTo(t, server.Process.Pid))
	defer endProcess(t, next)
	got := exchangeLines(t, address, "GET key; SAVE; CONFIG GET appendfsync; CONFIG REWRITE; QUIT")
	if _, err := os.Stat(filepath.Join(second, "other.rdb")); err != nil || got != "$4 kept +OK *2 $11 appendfsync $2 no +OK +OK" {
		t.Errorf("%v: %s", err, got)
	}
	if code, printed := askUpgrade(t, "--pid", strconv.Itoa(next)); code == 0 || !strings.Contains(printed, "no longer names as the data folder") {
		t.Errorf("exit code %d: %s", code, printed)
	}
}

// exchangeLines sends commands, the last of which ends the connection, and returns the words of the replies.
func exchangeLines(t *testing.T, address, commands string) string {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(conn, strings.ReplaceAll(commands, "; ", "\r\n")+"\r\n")
	replies, _ := io.ReadAll(conn)
	return strings.Join(strings.Fields(string(replies)), " ")
}
