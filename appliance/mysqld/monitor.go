package mysqld

import (
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/appliance/fingerprint"
	"github.com/pandabeardb/panda/appliance/querylog"
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Field is a row of SHOW STATUS or SHOW VARIABLES, or a column of SHOW SLAVE STATUS. NULL is "".
type Field struct{ Name, Value string }

// Fields are in the order in which the server shows them.
type Fields []Field

// Text returns a field's value, or "".
func (f Fields) Text(name string) string {
	for i := range f {
		if f[i].Name == name {
			return f[i].Value
		}
	}
	return ""
}

// Number returns a field's value, or 0.
func (f Fields) Number(name string) uint64 {
	n, _ := strconv.ParseUint(f.Text(name), 10, 64)
	return n
}

// State holds the figures that a monitoring client could read, and some that only the server knows.
type State struct {
	Status     Fields   // SHOW GLOBAL STATUS
	Slave      Fields   // SHOW SLAVE STATUS; nil: the server has no master
	Master     Fields   // SHOW MASTER STATUS; nil: the binary log is off
	BinaryLogs []Fields // SHOW BINARY LOGS

	MaxConnections  uint64
	Transactions    int // open ones
	Engine          disk.EngineStats
	Statements      fingerprint.Totals
	LongestLockWait time.Duration // of the current waits for row, table and metadata locks
	DamageFoundMS   int64         // when a statement last found a damaged table, in Unix time; 0: never

	DiskFree, DiskTotal int64 // in bytes, for the disk of the data directory or of the binary log, whichever has less space; 0 if unknown
}

// diskFullBytes is smaller than the increment by which InnoDB's files grow.
const diskFullBytes = 8 << 20

// DiskFull reports whether writes that need more space fail.
func (s *State) DiskFull() bool { return s.DiskTotal > 0 && s.DiskFree < diskFullBytes }

// DiskLow reports whether less than a twentieth of the disk is free, and less than 10 GB.
func (s *State) DiskLow() bool { return s.DiskFull() || s.DiskFree < min(s.DiskTotal/20, 10<<30) }

// monitor is the server's own monitoring client.
type monitor struct {
	mu      sync.Mutex
	session *sql.Monitor
}

// openMonitor connects InnoDB's counters to SHOW STATUS, and prepares State.
func (m *Server) openMonitor(c *Config) (err error) {
	const pageBytes = 16 << 10
	lockMS := func(d time.Duration) uint64 { return uint64(d.Milliseconds()) }
	for counter, number := range map[variables.Counter]func(s disk.EngineStats) uint64{
		variables.InnodbBufferPoolPagesTotal:   func(s disk.EngineStats) uint64 { return uint64(s.PoolPages) },
		variables.InnodbBufferPoolPagesData:    func(s disk.EngineStats) uint64 { return uint64(s.DataPages) },
		variables.InnodbBufferPoolPagesDirty:   func(s disk.EngineStats) uint64 { return uint64(s.DirtyPages) },
		variables.InnodbBufferPoolPagesFree:    func(s disk.EngineStats) uint64 { return uint64(max(0, s.PoolPages-s.DataPages)) },
		variables.InnodbBufferPoolReads:        func(s disk.EngineStats) uint64 { return s.PoolMisses },
		variables.InnodbBufferPoolReadRequests: func(s disk.EngineStats) uint64 { return s.PoolRequests },
		variables.InnodbDataWrites:             func(s disk.EngineStats) uint64 { return s.PagesWritten + s.PageBatches + s.LogWrites },
		variables.InnodbDataReads:              func(s disk.EngineStats) uint64 { return s.PoolMisses },
		variables.InnodbPagesRead:              func(s disk.EngineStats) uint64 { return s.PagesRead },
		variables.InnodbDataRead:               func(s disk.EngineStats) uint64 { return s.PagesRead * pageBytes },
		variables.InnodbDataWritten:            func(s disk.EngineStats) uint64 { return 2*s.PagesWritten*pageBytes + s.LogBytes },
		variables.InnodbPagesWritten:           func(s disk.EngineStats) uint64 { return s.PagesWritten },
		variables.InnodbBufferPoolPagesFlushed: func(s disk.EngineStats) uint64 { return s.PagesWritten },
		variables.InnodbDblwrPagesWritten:      func(s disk.EngineStats) uint64 { return s.PagesWritten },
		variables.InnodbDblwrWrites:            func(s disk.EngineStats) uint64 { return s.PageBatches },
		variables.InnodbLogWrites:              func(s disk.EngineStats) uint64 { return s.LogWrites },
		variables.InnodbOsLogWritten:           func(s disk.EngineStats) uint64 { return s.LogBytes },
		variables.InnodbOsLogFsyncs:            func(s disk.EngineStats) uint64 { return s.LogSyncs },
		variables.InnodbRowLockCurrentWaits:    func(s disk.EngineStats) uint64 { return uint64(s.Locks.Waiting) },
		variables.InnodbRowLockWaits:           func(s disk.EngineStats) uint64 { return s.Locks.Waits },
		variables.InnodbRowLockTime:            func(s disk.EngineStats) uint64 { return lockMS(s.Locks.Waited) },
		variables.InnodbRowLockTimeMax:         func(s disk.EngineStats) uint64 { return lockMS(s.Locks.Longest) },
		variables.InnodbRowLockTimeAvg:         func(s disk.EngineStats) uint64 { return lockMS(s.Locks.Waited) / max(1, s.Locks.Waits) },
	} {
		m.engine.Status().SetFunc(counter, func() uint64 { return number(m.dir.EngineStats()) })
	}
	m.engine.Status().SetFunc(variables.Queries, func() uint64 { return m.engine.Status().Count(variables.Questions) })
	if c.Monitored {
		m.monitor.session, err = m.engine.NewMonitor()
	}
	return err
}

// space returns State.DiskFree and State.DiskTotal.
func (m *Server) space() (free, total int64) {
	var data, log State
	data.DiskFree, data.DiskTotal, _ = m.dir.Space()
	if m.engine.BinaryLog() != nil {
		log.DiskFree, log.DiskTotal, _ = dio.Space(m.binlogDir())
	}
	if log.DiskLow() && (!data.DiskLow() || log.DiskFree < data.DiskFree) {
		return log.DiskFree, log.DiskTotal
	}
	return data.DiskFree, data.DiskTotal
}

// State reads the server's state. Config.Monitored must be set.
func (m *Server) State() *State { return m.state(true) }

func (m *Server) state(withReplication bool) *State {
	s := &State{
		Status: make(Fields, 0, 384), MaxConnections: m.engine.Variables().Number("max_connections"),
		Transactions: m.engine.OpenTransactions(), Engine: m.dir.EngineStats(), Statements: m.engine.statements.Totals(),
	}
	s.DiskFree, s.DiskTotal = m.space()
	s.LongestLockWait, s.DamageFoundMS = max(m.dir.LongestLockWait(), m.engine.LongestMetadataLockWait()), m.damageFoundMS.Load()
	m.monitor.mu.Lock()
	defer m.monitor.mu.Unlock()
	m.monitor.session.EachStatus(func(name, value string) { s.Status = append(s.Status, Field{name, value}) })
	if !withReplication {
		return s
	}
	if rows := m.monitor.show("SHOW SLAVE STATUS"); len(rows) > 0 {
		s.Slave = rows[0]
	}
	if rows := m.monitor.show("SHOW MASTER STATUS"); len(rows) > 0 {
		s.Master, s.BinaryLogs = rows[0], m.monitor.show("SHOW BINARY LOGS")
	}
	return s
}

// GlobalVariables returns the rows of SHOW GLOBAL VARIABLES.
func (m *Server) GlobalVariables() (all Fields) {
	m.engine.EachVariable(func(name, value string) { all = append(all, Field{name, value}) })
	return all
}

// Statements returns the statistics by fingerprint. Config.Monitored must be set.
func (m *Server) Statements() *fingerprint.Table { return m.engine.statements }

// LockWaits returns the wait-for graph of the connections, for both row and table locks.
func (m *Server) LockWaits() (rows, tables []disk.LockWait) {
	return m.dir.LockWaits(), m.engine.MetadataLockWaits()
}

// Deadlocks returns InnoDB's latest deadlocks.
func (m *Server) Deadlocks() []*disk.Deadlock { return m.dir.Deadlocks() }

// Addrs returns the addresses of the listeners.
func (m *Server) Addrs() []net.Addr { return m.addrs }

// show returns the rows of a statement. It returns no rows if the statement fails, for example because the binary log
// was just closed.
func (m *monitor) show(statement string) []Fields {
	var out fieldRows
	if m.session.Show(statement, &out) != nil {
		return nil
	}
	return out.rows
}

// fieldRows is an Output that keeps rows as text.
type fieldRows struct {
	nowhere
	names []string
	rows  []Fields
}

func (o *fieldRows) Columns(columns []results.Column) error {
	for i := range columns {
		o.names = append(o.names, columns[i].Name)
	}
	return nil
}

func (o *fieldRows) Row(row []values.Value) error {
	fields := make(Fields, len(row))
	for i := range row {
		if fields[i].Name = o.names[i]; !row[i].IsNull() {
			fields[i].Value = string(row[i].Text(nil))
		}
	}
	o.rows = append(o.rows, fields)
	return nil
}

// clockBase lets time.Since read only the monotonic clock, which costs half as much as time.Now.
var clockBase = time.Now()

// exclusions are the connections that will be excluded from the statistics at their next statement.
type exclusions struct {
	count atomic.Int32 // lets other statements skip the lookup
	ids   sync.Map
}

// Exclude marks a connection as the console's. The mark takes effect if the connection runs a text statement before
// `done` is called. The connection's statements are omitted from the statistics, and its EXPLAIN runs no stored
// function.
func (m *Server) Exclude(connection uint64) (done func()) { return m.engine.exclusions.add(connection) }

// Exclude is Server.Exclude, for a proxy.
func (e *Engine) Exclude(connection uint64) (done func()) { return e.exclusions.add(connection) }

func (x *exclusions) add(connection uint64) (done func()) {
	x.ids.Store(connection, true)
	x.count.Add(1)
	return func() {
		x.ids.Delete(connection)
		x.count.Add(-1)
	}
}

func (s *session) isCounted() bool {
	if x := &s.engine.exclusions; x.count.Load() > 0 && !s.excluded {
		_, s.excluded = x.ids.Load(s.client.ID)
		s.client.GuardsExplain = s.excluded
	}
	return s.engine.statements != nil && !s.excluded
}

// statement returns a statement's text together with the session state that is needed to interpret it.
func (s *session) statement(text []byte) fingerprint.Statement {
	return fingerprint.Statement{Schema: s.Schema(), Text: text, PlainBackslash: s.Flags()&results.StatusNoBackslashEscapes != 0}
}

// execution describes the statement that has just ended, and counts it if it was slow. `began` is the statement's start
// time, relative to clockBase.
func (s *session) execution(began time.Duration, err error) fingerprint.Execution {
	_, examined := s.LastStatement()
	took := time.Since(clockBase) - began
	if took >= s.Variables().LongQueryTime && !s.engine.logs.Slow() { // the slow log counts the statements that it logs
		s.engine.Status().Add(variables.SlowQueries, 1)
	}
	return fingerprint.Execution{Took: took, RowsRead: uint64(examined), Failed: err != nil}
}

func (s *session) Run(text []byte, out results.Output) error {
	if !s.isCounted() {
		return s.runLogged(text, out)
	}
	statement, began := s.statement(text), time.Since(clockBase)
	err := s.runLogged(text, out)
	if e, ok := errors.AsType[*errno.Error](err); ok && e.Code == errno.ParseError {
		s.engine.statements.Record(fingerprint.Unparseable, fingerprint.Execution{Took: time.Since(clockBase) - began, Failed: true}, nil)
	} else {
		s.engine.statements.RecordText(statement, s.execution(began, err))
	}
	return err
}

func (p *prepared) Execute(parameters []values.Value, out results.Output) error {
	s := p.session
	if s.engine.statements == nil {
		return p.executeLogged(parameters, out)
	}
	began := time.Since(clockBase)
	err := p.executeLogged(parameters, out)
	s.engine.statements.Record(p.id, s.execution(began, err), func() fingerprint.Statement {
		return fingerprint.Statement{Schema: p.schema, Text: []byte(querylog.Filled(p.text, parameters))}
	})
	return err
}
