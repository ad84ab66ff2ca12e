package sql

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/slave"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// OpenSlave enables the server to act as a slave, and reads the slave's state from the data directory. It must be
// called before the first client connects. The caller starts the Slave, and closes it before the server.
func (s *Server) OpenSlave(o slave.Options) *slave.Slave {
	if o.Commits = s.tables.Dir.Commits(); o.Commits == nil {
		return nil
	}
	if dir, ok := s.tables.Dir.(*datadir.Dir); ok {
		o.Replicated = dir.IsReplica()
	}
	connections := &replicatedConnections{}
	o.Variables, o.FoldNames, o.DropTemporaryTables = s.variables, s.options.FoldNames, connections.clear
	o.GTIDMode, o.ExecutedGTIDs = s.gtidMode, s.ExecutedGTIDs
	o.Spreads = func() bool { return s.cluster != nil && s.placement().HasPatterns() }
	o.Connect = func(kill func(), state func() string) (slave.Session, error) {
		return s.newReplicator(connections, kill, state)
	}
	s.slave = slave.Open(o)
	onOff := map[bool]string{true: "ON", false: "OFF"}
	s.status.SetFunc(variables.SlaveOpenTempTables, func() uint64 { return uint64(connections.count.Load()) })
	s.status.SetFunc(variables.SlaveReceivedHeartbeats, func() uint64 { return s.slave.Counters().Heartbeats })
	s.status.SetFunc(variables.SlaveRetriedTransactions, func() uint64 { return s.slave.Counters().Retries })
	s.status.SetTextFunc(variables.SlaveRunning, func() string { return onOff[s.slave.Counters().Running] })
	s.status.SetTextFunc(variables.SlaveHeartbeatPeriod, func() string { return fmt.Sprintf("%.3f", s.slave.Counters().Heartbeat.Seconds()) })
	return s.slave
}

// execReplication executes CHANGE MASTER, START SLAVE and STOP SLAVE.
func (s slaveCommands) execReplication(q *ast.Replication) error {
	if s.session.server.slave == nil || s.session.client.replicator != nil { // a slave thread would wait for itself
		return errno.New(errno.BadSlave)
	}
	settings, err := slave.EvalSettings(q, func(e ast.Expr) (values.Value, error) {
		if text, ok := e.(*ast.Literal); ok && text.Kind == ast.LiteralString { // a password is kept as raw bytes
			return values.OfString(text.Text), nil
		}
		v, _, err := s.session.evalExpr(e, nil)
		return v, err
	})
	if err != nil {
		return err
	}
	threads := slave.Threads{IO: len(q.Threads) == 0 || slices.Contains(q.Threads, "io"), SQL: len(q.Threads) == 0 || slices.Contains(q.Threads, "sql")}
	var notes []*errno.Error
	level := "Note"
	switch {
	case q.Action == ast.ChangeMaster:
		level = "Warning"
		if err = s.session.server.syncTables(); err == nil {
			notes, err = s.session.server.slave.ChangeMaster(settings)
		}
	case q.Action == ast.StartSlave:
		notes, err = s.session.server.slave.Start(threads, slave.UntilOf(settings))
	case s.session.locks.lockedTables != nil || s.session.txn.Active() || s.session.locks.holdsGlobalReadLock(): // the SQL thread may be waiting for this session's locks
		err = errno.New(errno.LockOrActiveTransaction)
	default:
		notes, err = s.session.server.slave.Stop(threads)
	}
	for _, note := range notes {
		s.session.warn(level, note)
	}
	return err
}

// syncTables makes the rows of InnoDB and MyISAM durable. It precedes a statement that declares how much of a master's log
// the tables contain. A cluster's replica relies on its log instead.
func (s *Server) syncTables() error {
	if d, ok := s.tables.Dir.(*datadir.Dir); ok && !d.IsReplica() {
		return cmp.Or(s.syncCommits(), d.SyncMyISAM())
	}
	return nil
}

// resetSlave executes the parts of RESET that concern the slave.
func (s slaveCommands) resetSlave(q *ast.Reset) error {
	all := slices.Contains(q.What, ast.ResetSlaveAll)
	if s.session.server.slave == nil || !all && !slices.Contains(q.What, ast.ResetSlave) {
		return nil
	}
	if s.session.client.replicator != nil {
		return errno.New(errno.SlaveMustStop)
	}
	return s.session.server.slave.Reset(all)
}

// flushRelayLog executes the parts of FLUSH that concern the slave.
func (s slaveCommands) flushRelayLog(q *ast.Flush) error {
	if s.session.server.slave == nil || !slices.Contains(q.What, ast.FlushLogs) && !slices.Contains(q.What, ast.FlushRelayLogs) {
		return nil
	}
	return s.session.server.slave.RotateRelayLog()
}

// showSlaveStatus executes SHOW SLAVE STATUS.
func (s slaveCommands) showSlaveStatus(out Output, laterColumns bool) error {
	columns, row, configured := s.slaveStatus(cmp.Or(s.session.server.slave, &slave.Slave{}), laterColumns)
	if !configured {
		return s.session.sendRows(out, columns)
	}
	return s.session.sendRows(out, columns, row)
}

// slaveStatusColumns returns the columns that SHOW SLAVE STATUS announces when it is prepared.
func (s slaveCommands) slaveStatusColumns(laterColumns bool) []Column {
	columns, _, _ := s.slaveStatus(&slave.Slave{}, laterColumns)
	return columns
}

func (s slaveCommands) slaveStatus(state *slave.Slave, laterColumns bool) (columns []Column, row []values.Value, configured bool) {
	fields, configured := state.Status()
	if laterColumns {
		fields = append(fields, state.LaterStatus(s.session.server.ExecutedGTIDs())...)
	}
	for _, f := range fields {
		c, v := results.IntegerColumn(f.Name, 10), values.Value{}
		switch value := f.Value.(type) {
		case string:
			c, v = results.StringColumn(f.Name, max(len(value), 64)), stringValue(value)
		case uint64:
			v = values.OfUint(value)
		}
		if f.Name == "Seconds_Behind_Master" || f.Name == "SQL_Remaining_Delay" {
			c.Flags &^= results.ColumnNotNull
		}
		columns, row = append(columns, c), append(row, v)
	}
	return columns, row, configured
}

// showRelayLogEvents executes SHOW RELAYLOG EVENTS.
func (s slaveCommands) showRelayLogEvents(q *ast.Show, parameters []values.Value, out Output) error {
	if s.session.server.slave == nil || s.session.server.slave.RelayFiles() == nil {
		return s.session.sendRows(out, logEventColumns())
	}
	return s.session.masterCommands().showLogEvents(s.session.server.slave.RelayFiles(), q, parameters, out)
}

// waitForMaster implements MASTER_POS_WAIT.
func (s slaveCommands) waitForMaster(file string, position, seconds int64) (events int64, ok bool) {
	if s.session.server.slave == nil || s.session.client.replicator != nil {
		return 0, false
	}
	s.session.setWaitState("Waiting for the slave SQL thread to advance position")
	defer s.session.setWaitState("")
	timeout := time.Duration(min(seconds, 1<<32)) * time.Second
	return s.session.server.slave.WaitFor(disk.LogPosition{File: file, Offset: uint64(max(position, 0))}, timeout, s.session.evalSession.Killed)
}

// checkSlaveVariable refuses to set the skip counter while the SQL thread is running.
func (s slaveCommands) checkSlaveVariable(name string, scope ast.Scope) error {
	if s.session.server.slave != nil && scope == ast.ScopeGlobal && sameName(name, "sql_slave_skip_counter") && s.session.server.slave.Running().SQL {
		return errno.New(errno.SlaveMustStop)
	}
	return nil
}

// applySlaveVariable passes the new value of a global variable to the slave.
func (s slaveCommands) applySlaveVariable(name string, scope ast.Scope) {
	switch global := s.session.server.variables; {
	case s.session.server.slave == nil || scope != ast.ScopeGlobal:
	case sameName(name, "sql_slave_skip_counter"):
		s.session.server.slave.SetSkipCounter(global.Number("sql_slave_skip_counter"))
	case sameName(name, "slave_net_timeout") && s.session.server.slave.Counters().Heartbeat.Seconds() > float64(global.Number("slave_net_timeout")):
		s.session.warn("Warning", errno.New(errno.SlaveHeartbeatValueOutOfRangeMax))
	}
}

// describeSlaveThread turns a session's row of SHOW PROCESSLIST into that of a slave thread.
func (r *replicator) describeSlaveThread(p *infoschema.Process) {
	if p.Command = "Connect"; p.Info == "" {
		p.Schema = ""
		if r.state != nil {
			p.State = r.state()
		}
	}
}
