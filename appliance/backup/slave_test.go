package backup_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
)

// gateAt forwards one connection to a server, and holds its data back from the text `stop` on until `open` is called.
func gateAt(t *testing.T, server, stop string) (port int, open func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	opened := make(chan struct{})
	open = sync.OnceFunc(func() { close(opened) })
	t.Cleanup(func() { l.Close(); open() })
	go func() {
		client, err := l.Accept()
		if err != nil {
			return
		}
		defer client.Close()
		conn, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer conn.Close()
		go io.Copy(conn, client)
		var seen []byte
		for b := make([]byte, 1); !bytes.HasSuffix(seen, []byte(stop)); client.Write(b) {
			if _, err := io.ReadFull(conn, b); err != nil {
				return
			}
			seen = append(seen, b...)
		}
		<-opened
		io.Copy(client, conn)
	}()
	return l.Addr().(*net.TCPAddr).Port, open
}

// No position in the master's log describes a slave that has applied the MyISAM part of a group. The backup waits for
// the rest, but must also succeed if the master never sends it.
func TestBackupOfASlaveWithinAGroup(t *testing.T) {
	testenv.LongOnly(t)
	masterPort := ports.Free(t)
	master := startLogging(t, "--skip-networking=0", "--bind-address=127.0.0.1", "--port="+masterPort, "--binlog-format=STATEMENT")
	master.Must("CREATE DATABASE d; CREATE TABLE d.i (t TEXT) ENGINE InnoDB; CREATE TABLE d.m (n INT) ENGINE MyISAM")
	start := master.Query("SHOW MASTER STATUS")[0]
	master.Must("BEGIN; INSERT INTO d.i VALUES ('first'); INSERT INTO d.m VALUES (1); INSERT INTO d.i VALUES ('held back'); COMMIT")
	end := master.Query("SHOW MASTER STATUS")[0]

	slave := startLogging(t)
	port, open := gateAt(t, "127.0.0.1:"+masterPort, "held back")
	slave.Must("SET GLOBAL server_id = 2; CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %d, MASTER_USER = 'root'; START SLAVE", port)
	testenv.Await(t, "the MyISAM row", func() bool {
		rows, _ := slave.Rows("SELECT n FROM d.m")
		return len(rows) == 1
	})
	pid := strconv.Itoa(slave.Pid())
	awaitBackups(t, pid)
	dial := func() (net.Conn, error) { return net.Dial("unix", "@panda/backup/"+pid) }
	check := func(note func(string), position []any, isPartial bool) {
		t.Helper()
		m, err := backup.Take(t.Context(), dial, filepath.Join(t.TempDir(), "backup"), backup.Parts{Tables: true}, new(backup.Progress), note)
		must(t, err)
		if got, want := m.Tables.Master.String(), fmt.Sprintf("%s:%s", position[0], position[1]); got != want || m.Tables.PartlyApplied != isPartial {
			t.Errorf("got the position %s and PartlyApplied %v, want %s and %v", got, m.Tables.PartlyApplied, want, isPartial)
		}
	}
	check(func(string) {}, []any{start[0], start[1]}, true)
	check(func(string) { open() }, []any{end[0], end[1]}, false)
}
