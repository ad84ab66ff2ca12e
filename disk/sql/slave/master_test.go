package slave_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/sqltest"
)

const (
	logName   = "master.000001"
	hangLimit = 2 * time.Minute
)

var header = binlog.Header{ServerID: 1, Timestamp: 1300000000}

// A masterLog is the binary log of a simulated master.
type masterLog struct {
	events  [][]byte
	offsets []uint64 // where each event begins
	end     uint64
	counter map[uint64]int // the number of transactions before each group's end
	// A slave has a binary log if logSettings, pairs of a variable and its value, are set.
	logSettings []string
	personality personality.Personality
	poolBytes   int64
	hasAccounts bool
	checksums   bool
	damage      func(i int, event []byte) []byte
	adjust      func(*slave.Options) // may be nil
}

func (m *masterLog) add(event []byte) {
	if m.checksums {
		event, _ = binlog.AppendPlaced(nil, event, m.end, true)
	}
	m.events, m.offsets = append(m.events, event), append(m.offsets, m.end)
	m.end += uint64(len(event))
	binlog.SetEnd(event, uint32(m.end))
}

func (m *masterLog) query(format string, args ...any) {
	m.add(binlog.AppendQuery(nil, header, &binlog.Query{Schema: "d", Text: fmt.Appendf(nil, format, args...)}))
}

// newMasterLog returns a log in which transaction i adds 1 to the counter with a statement, and inserts i with a row event.
// Neither may be applied twice. An ALTER TABLE follows every alterEvery transactions.
func newMasterLog(transactions, alterEvery int) *masterLog {
	m := &masterLog{end: 4, counter: map[uint64]int{}}
	m.add(binlog.AppendFormat(nil, header, "5.5.9-log", 0))
	m.query("CREATE DATABASE d")
	m.query("CREATE TABLE counter (n INT) ENGINE=InnoDB")
	m.query("CREATE TABLE items (i INT) ENGINE=InnoDB")
	m.query("INSERT INTO counter VALUES (0)")
	items := &disk.Table{Schema: "d", Name: "items", Columns: []disk.Column{{Type: disk.TypeLong, Flags: disk.FlagSigned}}}
	for i := 1; i <= transactions; i++ {
		m.query("BEGIN")
		m.query("UPDATE counter SET n = n + 1")
		m.add(binlog.AppendTableMap(nil, header, 7, items))
		h := header
		h.Type = binlog.WriteRowsEvent
		rows := binlog.AppendRow(binlog.AppendRowsHeader(nil, h, 7, binlog.RowsStatementEnd, 1), items, disk.FormRow, [][]byte{binary.LittleEndian.AppendUint32(nil, uint32(i))})
		binlog.SetSize(rows)
		m.add(rows)
		m.add(binlog.AppendXID(nil, header, uint64(i)))
		m.counter[m.end] = i
		if i%alterEvery == 0 {
			m.query("ALTER TABLE items ADD c%d INT", i)
			m.counter[m.end] = i
		}
	}
	return m
}

// A masterConn serves a masterLog.
type masterConn struct {
	log     *masterLog
	ctx     context.Context
	packets [][]byte
}

func (c *masterConn) ServerVersion() string { return "5.5.9-log" }
func (c *masterConn) Buffered() bool        { return len(c.packets) > 0 && len(c.packets)%300 != 0 }
func (c *masterConn) Close() error          { return nil }

func (c *masterConn) Query(statement string) ([]string, error) {
	return []string{"1300000000", "1"}, nil
}

func (c *masterConn) Send(p []byte) error {
	const comBinlogDump = 0x12
	if p[0] != comBinlogDump {
		c.packets = [][]byte{{0}}
		return nil
	}
	offset := uint64(binary.LittleEndian.Uint32(p[1:]))
	c.packets = [][]byte{binlog.AppendRotate([]byte{0}, binlog.Header{ServerID: 1, Flags: binlog.FlagArtificial}, logName, offset)}
	for i, event := range c.log.events {
		if event = slices.Clone(event); c.log.damage != nil {
			event = c.log.damage(i, event)
		}
		if c.log.offsets[i] >= offset {
			c.packets = append(c.packets, append([]byte{0}, event...))
		}
	}
	return nil
}

func (c *masterConn) Receive() ([]byte, error) {
	if len(c.packets) == 0 {
		<-c.ctx.Done()
		return nil, c.ctx.Err()
	}
	p := c.packets[0]
	c.packets = c.packets[1:]
	return p, nil
}

// A node is a server on a simulated disk.
type node struct {
	t       *testing.T
	log     *masterLog
	dir     *datadir.Dir
	server  *sql.Server
	slave   *slave.Slave
	session *sql.Session
}

func openNode(t *testing.T, files *diotest.FS, log *masterLog) (*node, error) {
	n := &node{t: t, log: log}
	var err error
	if n.dir, err = datadir.OpenFolder(files, datadir.Options{Write: true, PoolBytes: max(log.poolBytes, 4<<20), LogFiles: 2, LogFileBytes: max(log.poolBytes/4, 1<<20), Personality: log.personality}); err != nil {
		return nil, err
	}
	if log.personality == personality.MySQL84 {
		n.dir.AccountsCreated() // fails unless the directory is new
	}
	if n.server, err = sql.Open(n.dir); err != nil {
		return nil, err
	}
	for name, value := range map[string]string{"server_id": "2", "max_relay_log_size": "40960"} {
		if err := n.server.Variables().Configure(name, value); err != nil {
			return nil, err
		}
	}
	for pair := range slices.Chunk(log.logSettings, 2) {
		if err := n.server.Variables().Configure(pair[0], pair[1]); err != nil {
			return nil, err
		}
	}
	if log.hasAccounts {
		isNew, err := n.dir.NeedsAccounts()
		if err = errors.Join(err, n.server.OpenAccounts(isNew)); err == nil && isNew {
			err = n.dir.AccountsCreated()
		}
		if err != nil {
			return nil, err
		}
	}
	folder := func(string) (dio.FS, error) { return files, nil }
	if log.logSettings != nil {
		o := sql.BinaryLogOptions{Files: logfiles.Options{Base: "./master", Index: "./master.index", Folder: folder}, RowEventBytes: 1024, Warn: func(string) {}}
		if err := n.server.OpenBinaryLog(o); err != nil {
			return nil, err
		}
	}
	options := slave.Options{
		Folder: folder, MasterInfo: "master.info", RelayInfo: "relay-log.info", DefaultRelayLog: "relay",
		Dial: func(ctx context.Context, _ slave.Master) (slave.Conn, error) {
			return &masterConn{log: log, ctx: ctx}, nil
		},
		Log: slog.New(slog.DiscardHandler),
	}
	if log.adjust != nil {
		log.adjust(&options)
	}
	n.slave = n.server.OpenSlave(options)
	n.session, err = n.server.Connect(&sql.Client{ID: n.server.NextID(), AllPrivileges: true, MultiStatements: true}, nil)
	return n, err
}

func newNode(t *testing.T, files *diotest.FS, log *masterLog) *node {
	n, err := openNode(t, files, log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.close)
	return n
}

func (n *node) close() {
	n.session.Close()
	n.slave.Close()
	n.server.Close()
	n.dir.Close()
}

// run returns the last line of a result.
func (n *node) run(format string, args ...any) string {
	lines := strings.Split(strings.TrimSpace(sqltest.Run(n.session, fmt.Sprintf(format, args...))), "\n")
	return lines[len(lines)-1]
}

func (n *node) status(column string) any {
	fields, _ := n.slave.Status()
	return fields[slices.IndexFunc(fields, func(f slave.Field) bool { return f.Name == column })].Value
}

func (n *node) start() { n.run("CHANGE MASTER TO MASTER_HOST='master'; START SLAVE") }

func (n *node) catchUp() error {
	if moves, ok := n.slave.WaitFor(disk.LogPosition{File: logName, Offset: n.log.end}, hangLimit, nil); !ok || moves < 0 {
		return fmt.Errorf("the slave did not catch up: %v%v", n.status("Last_IO_Error"), n.status("Last_SQL_Error"))
	}
	return n.checkTables()
}

// checkTables checks that the tables hold exactly the transactions before the slave's position.
func (n *node) checkTables() error {
	offset := n.status("Exec_Master_Log_Pos").(uint64)
	count, atBoundary := n.log.counter[offset]
	if offset <= n.log.offsets[5] { // before the first transaction
		if got := n.run("SELECT COUNT(*) FROM d.items"); got != "0" && !strings.HasPrefix(got, "ERROR") {
			return fmt.Errorf("at %d there are %s items", offset, got)
		}
		return nil
	}
	want := fmt.Sprint(count, " ", count, " ", count*(count+1)/2)
	if got := n.run("SELECT CONCAT_WS(' ', (SELECT SUM(n) FROM d.counter), COUNT(*), SUM(i)) FROM d.items"); got != want || !atBoundary {
		return fmt.Errorf("at %d the tables have %q, want %q", offset, got, want)
	}
	return nil
}
