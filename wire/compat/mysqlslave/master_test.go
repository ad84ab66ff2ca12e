package mysqlslave

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A dump is a connection that reads a master's binary log.
type dump struct {
	*mysqld.Conn
	t *testing.T
}

// requestDump sends COM_BINLOG_DUMP after a statement, which may be empty. With server ID 0, the dump stops at the end
// of the log.
func (n *node) requestDump(user, setup string, serverID uint32, file string, offset uint32) *dump {
	n.t.Helper()
	c, err := n.As(user)
	if err == nil && setup != "" {
		err = c.Each(setup, nil)
	}
	if err == nil {
		c.Within(hangLimit)
		request := append(binary.LittleEndian.AppendUint32([]byte{0x12}, offset), 0, 0)
		err = c.Send(append(binary.LittleEndian.AppendUint32(request, serverID), file...))
	}
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { c.Close() })
	return &dump{c, n.t}
}

// next returns the next event, or nil at the end of the stream.
func (d *dump) next() ([]byte, error) {
	p, err := d.Receive()
	if err != nil || p[0] == 0xfe {
		return nil, err
	}
	return p[1:], nil
}

// outline reads the stream to its end, and describes each event and the error that ends the stream.
func (d *dump) outline() string {
	var b strings.Builder
	for {
		event, err := d.next()
		var refused *mysqld.Error
		switch {
		case errors.As(err, &refused):
			return fmt.Sprintf("%serror %d: %s", &b, refused.Code, refused.Text)
		case err != nil:
			return b.String() + "closed"
		case event == nil:
			return b.String() + "end"
		}
		h, _ := binlog.ParseHeader(event)
		if fmt.Fprintf(&b, "%s flags=%x placed=%t", h.Type, h.Flags, h.End != 0); h.Type == binlog.RotateEvent {
			b.WriteString(" " + binlog.Describe(event))
		}
		b.WriteString("\n")
	}
}

func (d *dump) await(kind binlog.EventType) []byte {
	d.t.Helper()
	for {
		event, err := d.next()
		if event == nil {
			d.t.Fatalf("the stream ends before an event of type %s: %v", kind, err)
		}
		if h, _ := binlog.ParseHeader(event); h.Type == kind {
			return event
		}
	}
}

// TestDumpMatchesMySQL compares the streams and the errors of both masters.
func TestDumpMatchesMySQL(t *testing.T) {
	outlines := map[string][]string{}
	for name, p := range programs {
		n := start(t, p, 1, "--log-bin=log", "--skip-grant-tables=0")
		n.Must(`CREATE USER plain@localhost; CREATE TABLE test.t (a INT) ENGINE=InnoDB;
			FLUSH LOGS; INSERT INTO test.t VALUES (1); FLUSH LOGS; INSERT INTO test.t VALUES (2); FLUSH LOGS; INSERT INTO test.t VALUES (3); FLUSH LOGS;
			INSERT INTO test.t VALUES (4); PURGE BINARY LOGS TO 'log.000002'`)
		add := func(what, user, file string, offset uint32) {
			outlines[name] = append(outlines[name], what+":\n"+n.requestDump(user, "", 0, file, offset).outline())
		}
		add("from the oldest file", "root", "", 4)
		add("from within a file", "root", "log.000004", 107)
		add("a purged file", "root", "log.000001", 4)
		add("past the end", "root", "log.000005", 1<<20)
		add("before the start", "root", "log.000005", 2)
		add("without the privilege", "plain", "", 4)
		for _, text := range []string{"SET SQL_LOG_BIN = 0", "SET @@Binlog_Format = ROW", "SHOW MASTER STATUS", "SHOW BINARY LOGS", "SHOW BINLOG EVENTS", "SHOW SLAVE HOSTS",
			"RESET MASTER", "FLUSH LOGS", "PURGE BINARY LOGS TO 'log.000003'", "CREATE TRIGGER test.g BEFORE INSERT ON test.t FOR EACH ROW DO 1"} {
			c, err := n.As("plain")
			if err != nil {
				t.Fatal(err)
			}
			outlines[name] = append(outlines[name], fmt.Sprint(text, ": ", c.Each(text, nil)))
			c.Close()
		}
		damage := func(file string, change func(content []byte) []byte) {
			content, err := os.ReadFile(filepath.Join(n.Dir, file))
			if err == nil {
				err = os.WriteFile(filepath.Join(n.Dir, file), change(content), 0o640)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		const firstEvent, sizeAt = 107, 9
		damage("log.000002", func(content []byte) []byte { return content[:firstEvent+30] })
		add("a truncated event", "root", "log.000002", 4)
		damage("log.000003", func(content []byte) []byte { content[firstEvent+sizeAt] = 3; return content })
		add("an impossible length", "root", "log.000003", 4)
		damage("log.000004", func(content []byte) []byte { content[0] = 0; return content })
		add("a wrong magic number", "root", "log.000004", 4)
		n.Kill()
		n.options = append(n.options, "--server-id=0")
		n.resume()
		if name == "panda" { // 5.5.9 treats an explicit 0 as a real server ID
			if have := n.requestDump("root", "", 0, "", 4).outline(); have != "error 1236: Misconfigured master - server id was not set" {
				t.Error(have)
			}
		}
	}
	for i, want := range outlines["mysql"] {
		if have := outlines["panda"][i]; have != want {
			t.Errorf("MySQL, %s\npanda, %s", want, have)
		}
	}
}

func TestDumpThreads(t *testing.T) {
	n := start(t, mysqld.StartPanda, 1, "--log-bin=log")
	n.Must("CREATE TABLE test.t (a LONGBLOB) ENGINE=InnoDB; SET binlog_format = ROW")
	file, offset := n.end()
	first := n.requestDump("root", "SET @master_heartbeat_period = 1000000", 7, "", 4)
	beat := first.await(binlog.HeartbeatEvent)
	if h, _ := binlog.ParseHeader(beat); string(beat[binlog.HeaderSize:]) != file || fmt.Sprint(h.End) != offset {
		t.Errorf("the heartbeat is at %s, %d, and the log at %s, %s", beat[binlog.HeaderSize:], h.End, file, offset)
	}
	second := n.requestDump("root", "", 7, "", 4)
	second.await(binlog.QueryEvent)
	if rest := first.outline(); !strings.HasSuffix(rest, "closed") {
		t.Errorf("the older dump of the same slave ends with %q", rest)
	}

	// The second slave stops reading. It delays no commit, but prevents the log file that it is reading from being purged.
	n.Must("INSERT INTO test.t VALUES (REPEAT('x', 17000000)); FLUSH LOGS; INSERT INTO test.t VALUES ('y'); PURGE BINARY LOGS TO 'log.000002'")
	if logs := n.Query("SHOW BINARY LOGS"); len(logs) != 2 {
		t.Errorf("%d files are left", len(logs))
	}
	if event := second.await(binlog.WriteRowsEvent); len(event) < 17000000 {
		t.Errorf("the event has %d bytes", len(event))
	}
	second.await(binlog.WriteRowsEvent)
	n.Must("RESET MASTER")
	if rest := second.outline(); !strings.HasSuffix(rest, "error 1236: could not find next log") {
		t.Error(rest)
	}
	n.await("the end of the dumps", func() bool { return !strings.Contains(n.text("SHOW PROCESSLIST"), "Binlog Dump") })
}

// keepWriting runs statements on several connections until the returned function is called.
func (n *node) keepWriting(statements ...string) (stop func()) {
	var stopped atomic.Bool
	var group sync.WaitGroup
	for _, text := range statements {
		c, err := n.As("root")
		if err != nil {
			n.t.Fatal(err)
		}
		group.Go(func() {
			defer c.Close()
			for !stopped.Load() {
				if err := c.Each(text, nil); err != nil {
					n.t.Errorf("%s: %v", text, err)
					return
				}
			}
		})
	}
	stop = func() {
		stopped.Store(true)
		group.Wait()
	}
	n.t.Cleanup(stop)
	return stop
}

// Under FLUSH TABLES WITH READ LOCK, a snapshot has exactly the rows that were logged up to the position in SHOW MASTER
// STATUS.
func TestPositionUnderReadLock(t *testing.T) {
	n := start(t, mysqld.StartPanda, 1, "--log-bin=log")
	n.Must("CREATE TABLE test.i (a INT) ENGINE=InnoDB; CREATE TABLE test.m (a INT) ENGINE=MyISAM")
	stop := n.keepWriting("INSERT INTO test.i VALUES (1)", "BEGIN; INSERT INTO test.i VALUES (2); INSERT INTO test.i VALUES (3); COMMIT", "INSERT INTO test.m VALUES (4)")
	rowsAt := map[string]int{}
	for len(rowsAt) < testenv.Scale(20, 300) {
		n.Must("FLUSH TABLES WITH READ LOCK; START TRANSACTION WITH CONSISTENT SNAPSHOT")
		_, offset := n.end()
		plain, _ := strconv.Atoi(n.text("SELECT COUNT(*) FROM test.m"))
		n.Must("UNLOCK TABLES")
		snapshot, _ := strconv.Atoi(n.text("SELECT COUNT(*) FROM test.i"))
		n.Must("COMMIT")
		rowsAt[offset] = plain + snapshot
	}
	stop()
	inserts := 0
	for _, event := range n.Query("SHOW BINLOG EVENTS") {
		if strings.Contains(string(event[5]), "INSERT") {
			inserts++
		}
		if rows, ok := rowsAt[string(event[4])]; ok && rows != inserts {
			t.Errorf("at %s the tables had %d rows, and the log has %d", event[4], rows, inserts)
		}
		delete(rowsAt, string(event[4]))
	}
	if len(rowsAt) > 0 {
		t.Errorf("no event ends at %v", rowsAt)
	}
}

func (n *node) statusVariable(name string) string {
	n.t.Helper()
	return strings.TrimPrefix(n.text("SHOW GLOBAL STATUS LIKE '"+name+"'"), name+" ")
}

// checkSemiSync checks that commits wait for the slave, stop waiting while the slave is disconnected, and wait again
// afterwards.
func checkSemiSync(t *testing.T, slave *node) {
	master := start(t, mysqld.StartPanda, 1, "--log-bin=log", "--max-binlog-size=4096")
	master.Must(`CREATE DATABASE w; CREATE TABLE w.t (a INT) ENGINE=InnoDB; INSTALL PLUGIN rpl_semi_sync_master SONAME 'semisync_master.so';
		SET GLOBAL rpl_semi_sync_master_enabled = 1, GLOBAL rpl_semi_sync_master_timeout = %d`, hangLimit.Milliseconds())
	slave.Must("SET GLOBAL rpl_semi_sync_slave_enabled = 1")
	slave.follow(master, "")
	const commits = 50
	for range commits {
		master.Must("INSERT INTO w.t VALUES (1)")
	}
	expect := func(name, want string) {
		t.Helper()
		if have := master.statusVariable("Rpl_semi_sync_master_" + name); have != want {
			t.Fatalf("%s is %s, not %s\n%s", name, have, want, master.Log())
		}
	}
	expect("yes_tx", fmt.Sprint(commits))
	expect("clients", "1")
	stop := master.keepWriting("INSERT INTO w.t VALUES (2)", "INSERT INTO w.t VALUES (3)", "INSERT INTO w.t VALUES (4)")
	master.await("concurrent commits", func() bool { return len(master.statusVariable("Rpl_semi_sync_master_yes_tx")) > 2 })
	stop()
	expect("no_tx", "0")

	slave.Must("STOP SLAVE IO_THREAD")
	master.Must("SET GLOBAL rpl_semi_sync_master_timeout = 1; INSERT INTO w.t VALUES (5); INSERT INTO w.t VALUES (6); SET GLOBAL rpl_semi_sync_master_timeout = %d", hangLimit.Milliseconds())
	expect("status", "OFF")
	expect("no_tx", "2")
	slave.Must("START SLAVE IO_THREAD")
	master.await("the slave's return", func() bool { return master.statusVariable("Rpl_semi_sync_master_status") == "ON" })
	master.Must("INSERT INTO w.t VALUES (7)")
	expect("no_tx", "2")
	slave.catchUp(master)
	slave.compare(master, "w")
}

func TestSemiSyncMaster(t *testing.T) {
	t.Run("panda", func(t *testing.T) { checkSemiSync(t, start(t, mysqld.StartPanda, 2)) })
	for _, compressed := range []string{"0", "1"} {
		t.Run("mariadb-compressed="+compressed, func(t *testing.T) {
			testenv.LongOnly(t)
			checkSemiSync(t, startMariaDBSlave(t, "--slave-compressed-protocol="+compressed))
		})
	}
}

// A dump that directly follows other requests must survive a full socket buffer.
func TestDumpToSlowReader(t *testing.T) {
	testenv.LongOnly(t)
	n := start(t, mysqld.StartPanda, 1, "--log-bin=log", "--binlog-format=ROW")
	n.Must("CREATE TABLE test.t SELECT REPEAT('x', 900000) AS a")
	for range 20 {
		d := n.requestDump("root", "DO 1", 0, "", 4)
		n.Must("DO SLEEP(0.03)")
		if outline := d.outline(); !strings.HasSuffix(outline, "end") {
			t.Fatal(outline)
		}
	}
}
