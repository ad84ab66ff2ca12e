package image

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql" // a client

	"github.com/pandabeardb/panda/firmware/remote"
)

// TestBoots powers the machine on, and connects with clients of all protocols.
func TestBoots(t *testing.T) {
	t.Parallel()
	m := newMachine(t, 4<<30)
	m.put("machine.conf", "hostname = test\n")
	m.put("redis.conf", "protected-mode no\n")
	m.put("my.cnf", "[mysqld]\ninit_file = /boot/init.sql\n")
	m.put("init.sql", "CREATE DATABASE IF NOT EXISTS shop;\nGRANT ALL ON shop.* TO 'app'@'%' IDENTIFIED BY 'secret';\n")
	m.start()
	answered := m.await(memcachePort, "set key 0 0 5\r\nvalue\r\nget key\r\n", "STORED\r\nVALUE key 0 5\r\nvalue\r\nEND\r\n")
	used := m.processorTime() // independent of this host's load
	m.await(redisPort, "GET key\r\n", "$5\r\nvalue\r\n")
	db, err := sql.Open("mysql", fmt.Sprintf("app:secret@tcp(%s)/shop?timeout=20s", m.ports[mysqlPort]))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	m.until(func() (problem string) { // the other protocols do not wait for MySQL's new data directory
		if greeting := talk(m.ports[mysqlPort], "", 5); !strings.HasSuffix(greeting, "\x00\x00\x00\n") { // packet length, sequence number, protocol version
			return fmt.Sprintf("MySQL's greeting is %q", greeting)
		}
		return ""
	})
	got := ""
	for _, statement := range []string{"CREATE TABLE t (a TEXT) ENGINE=InnoDB", "INSERT INTO t VALUES ('row')"} {
		if _, err := db.Exec(statement); err != nil {
			t.Fatalf("%s: %v\n%s", statement, err, m.log())
		}
	}
	if err := db.QueryRow("SELECT a FROM t").Scan(&got); err != nil || got != "row" {
		t.Errorf("MySQL's client reads %q, %v", got, err)
	}
	t.Logf("answered %s after power-on, using %s of CPU time\n%s", answered.Round(100*time.Millisecond), used, m.log())
}

// Building an image does not overwrite one that has been used as a machine's disk.
func TestBuildSparesUsedImage(t *testing.T) {
	out := t.TempDir()
	disk := filepath.Join(out, "panda.img")
	if err := errors.Join(os.WriteFile(disk, []byte("data"), 0o600), os.Truncate(disk, 1<<30)); err != nil {
		t.Fatal(err)
	}
	said, err := exec.Command("sh", "image.sh", "no-panda", out).CombinedOutput()
	if err == nil || !strings.Contains(string(said), "used as a machine's disk") {
		t.Errorf("%v %s", err, said)
	}
}

// Acknowledged writes survive each of ten power failures under load. The data is on a separate disk, whose name changes
// whenever an empty disk precedes it in the device order.
func TestKilled(t *testing.T) {
	long(t)
	t.Parallel()
	m := newMachine(t, 4<<30)
	m.put("machine.conf", "disk = vdb\nset = persist.fsync=always\nset = mysql.datadir=\n")
	data, empty := m.disk("data"), m.disk("empty")
	const ends = 10
	last := 0 // the last acknowledged key
	for end := range ends + 1 {
		if end%2 == 0 {
			m.start(data...)
		} else {
			m.start(append(empty, data...)...)
		}
		m.await(memcachePort, "version\r\n", "VERSION ")
		for n := range last {
			if want := fmt.Sprintf("VALUE k%d 0 %d\r\n%d", n, len(fmt.Sprint(n)), n); !strings.HasPrefix(talk(m.ports[memcachePort], fmt.Sprintf("get k%d\r\n", n), len(want)), want) {
				t.Fatalf("after %d power failures, k%d of %d is missing\n%s", end, n, last, m.log())
			}
		}
		if end == ends {
			break
		}
		c, err := net.Dial("tcp", m.ports[memcachePort])
		if err != nil {
			t.Fatal(err)
		}
		reply := make([]byte, len("STORED\r\n"))
		killed := make(chan struct{})
		time.AfterFunc(time.Second, func() { // while a request is in flight
			m.kill()
			close(killed)
		})
		for ; ; last++ {
			if _, err := fmt.Fprintf(c, "set k%d 0 0 %d\r\n%d\r\n", last, len(fmt.Sprint(last)), last); err != nil {
				break
			}
			if _, err := c.Read(reply); err != nil {
				break
			}
		}
		c.Close()
		<-killed
	}
	t.Logf("%d items survived %d power failures", last, ends)
}

// An update is kept if it starts serving, and is rolled back automatically if it does not. An update that was signed
// with an unknown key is refused.
func TestUpdates(t *testing.T) {
	long(t)
	t.Parallel()
	m := newMachine(t, 4<<30)
	manage := m.managed()
	m.start()
	m.await(memcachePort, "set key 0 0 5\r\nvalue\r\n", "STORED\r\n")
	first := manage("status", "")
	if strings.Count(first, "version ") != 1 {
		t.Fatalf("status says\n%s", first)
	}
	file := func(name string) string {
		b, err := os.ReadFile(filepath.Join(filepath.Dir(os.Getenv("PANDA_IMAGE")), name, "panda.update"))
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	good := file("good")
	if got := manage("update", strings.Replace(good, "signature ", "signature AAAA", 1)); !strings.Contains(got, "signature does not match") {
		t.Errorf("an update with an invalid signature: %s", got)
	}
	// serves waits until the machine has started the given number of times, and returns the running version.
	serves := func(starts int) string {
		t.Helper()
		for began := time.Now(); strings.Count(m.log(), " serves, ") < starts; {
			if time.Since(began) > bootTime {
				t.Fatalf("the machine does not serve\n%s", m.log())
			}
			<-time.After(200 * time.Millisecond) // there is no notification when the machine is up
		}
		m.await(memcachePort, "get key\r\n", "VALUE key 0 5\r\nvalue\r\nEND\r\n")
		status := manage("status", "")
		for line := range strings.Lines(status) {
			if f := strings.Fields(line); len(f) == 3 && f[0] == "version" && f[2] == "runs" {
				return f[1]
			}
		}
		t.Fatalf("status says\n%s", status)
		return ""
	}
	before := serves(1)
	if got := manage("update", good); !strings.Contains(got, "is installed") {
		t.Fatal(got)
	}
	after := serves(2)
	if after == before {
		t.Fatalf("%s runs after the update\n%s", after, m.log())
	}
	if got := manage("update", file("bad")); !strings.Contains(got, "is installed") {
		t.Fatal(got)
	}
	if now := serves(3); now != after || !strings.Contains(manage("status", ""), "failed to start") {
		t.Errorf("%s is running, want the fallback %s\n%s", now, after, m.log())
	}
	t.Log(manage("status", ""))
}

// On a full disk, writes wait and everything else continues. The machine takes its settings from a NoCloud disk.
func TestFullDisk(t *testing.T) {
	long(t)
	t.Parallel()
	m := newMachine(t, 1<<30)
	cloud := m.cloud("#cloud-config\npanda: [set = memory.limit=600MB, set = memory.evictions=false, set = mysql.datadir=]\n")
	m.start("-m", "1536", "-drive", "if=none,id=c0,format=raw,file="+cloud, "-device", "ide-hd,drive=c0")
	m.await(memcachePort, "set key 0 0 5\r\nvalue\r\n", "STORED\r\n")
	c, err := net.Dial("tcp", m.ports[memcachePort])
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	value := strings.Repeat("x", 1<<19)
	stored := 0
	for reply := make([]byte, len("STORED\r\n")); ; stored++ {
		if err := c.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
			t.Fatal(err)
		}
		// Overwrite the same keys, so that only the log grows.
		if _, err := fmt.Fprintf(c, "set big%d 0 0 %d\r\n%s\r\n", stored%1000, len(value), value); err != nil {
			break
		}
		if _, err := io.ReadFull(c, reply); err != nil || string(reply) != "STORED\r\n" {
			break
		}
		if stored > 4000 {
			t.Fatalf("stored 2 GB on a disk of 1 GB, and the disk is not full\n%s", m.log())
		}
	}
	m.await(memcachePort, "get key\r\n", "VALUE key 0 5\r\nvalue\r\nEND\r\n")
	if !strings.Contains(m.log(), "disk") {
		t.Errorf("the log does not mention the disk\n%s", m.log())
	}
	t.Logf("after %d MB the disk is full", stored/2)
}

// managed authorizes this test's key, and returns a function that sends commands to the machine.
func (m *machine) managed() func(word, in string) string {
	m.t.Helper()
	key, err := remote.NewHostKey()
	if err != nil {
		m.t.Fatal(err)
	}
	file := filepath.Join(m.folder, "key")
	if err := os.WriteFile(file, key, 0o600); err != nil {
		m.t.Fatal(err)
	}
	line, err := remote.PublicLine(key)
	if err != nil {
		m.t.Fatal(err)
	}
	m.put("machine.conf", "key = "+line+"\nset = mysql.datadir=\n")
	c := &remote.Client{Address: m.ports[managePort], Key: file, Known: filepath.Join(m.folder, "known"), Tell: func(string) {}}
	return func(word, in string) string {
		var out bytes.Buffer
		if err := c.Call(word, strings.NewReader(in), &out); err != nil {
			return out.String() + err.Error()
		}
		return out.String()
	}
}
