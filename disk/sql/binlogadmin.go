package sql

import (
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// affectsBinaryLog reports whether an option of FLUSH rotates or resets the binary log.
func affectsBinaryLog(what ast.FlushOption) bool {
	return what == ast.FlushLogs || what == ast.FlushBinaryLogs || what == ast.FlushMaster
}

// execFlushLogs executes a FLUSH that affects the binary log. FLUSH MASTER is an old spelling of RESET MASTER.
func (s masterCommands) execFlushLogs(q *ast.Flush, out Output) error {
	rest := *q
	rest.What = slices.DeleteFunc(slices.Clone(q.What), func(what ast.FlushOption) bool { return what == ast.FlushMaster })
	var err error
	if len(rest.What) < len(q.What) {
		err = s.session.server.resetMaster()
	} else {
		err = s.session.server.master.shared.Log.Rotate()
	}
	if errors.Is(err, logfiles.ErrNoMoreNames) {
		return errno.New(errno.NoUniqueLogfile, strings.TrimRight(s.session.server.master.shared.Log.Files().End().File, ".0123456789"))
	}
	if err != nil {
		return err
	}
	return s.session.schemaChange().execDDL(&rest, nil, out)
}

// execReset executes RESET on a server that has a binary log or GTIDs.
func (s masterCommands) execReset(q *ast.Reset, out Output) error {
	rest := &ast.Reset{What: slices.DeleteFunc(slices.Clone(q.What), func(what ast.ResetOption) bool { return what == ast.ResetMaster })}
	if len(rest.What) < len(q.What) {
		if err := s.session.server.resetMaster(); err != nil {
			return err
		}
	}
	return s.session.schemaChange().execDDL(rest, nil, out)
}

func (s *Server) resetMaster() error {
	if s.master.shared == nil {
		return s.master.history.Reset()
	}
	defer s.master.SemiSync.ForgetPositions()
	return s.master.shared.Log.Reset()
}

// execPurge executes PURGE BINARY LOGS. It keeps the files that a slave is reading.
func (s masterCommands) execPurge(q *ast.Purge, parameters []values.Value) error {
	log := s.session.server.master.shared.Log
	var purged []logfiles.FileInfo
	var err error
	if q.Before == nil {
		purged, err = log.PurgeTo(q.To)
	} else {
		v, _, failed := s.session.evalExpr(q.Before, parameters)
		if failed != nil {
			return failed
		}
		m, kind, _ := v.ToDateTime(0)
		if v.IsNull() || kind == values.Null {
			return errno.New(errno.WrongArguments, "PURGE LOGS BEFORE")
		}
		seconds, _ := m.Unix(s.session.evalSession.Zone)
		purged, err = log.PurgeBefore(time.Unix(seconds, 0))
	}
	for _, f := range purged {
		if f.Missing {
			s.session.warn("Warning", errno.New(errno.LogPurgeNoFile, f.Path))
		}
	}
	switch {
	case errors.Is(err, logfiles.ErrNotInIndex):
		return errno.New(errno.UnknownTargetBinlog)
	case err != nil:
		s.session.warn("Warning", &errno.Error{Code: errno.BinlogPurgeFatalErr, State: errno.State(errno.BinlogPurgeFatalErr), Text: err.Error()})
		return errno.New(errno.BinlogPurgeFatalErr)
	}
	return nil
}

// showMaster executes the SHOW statements of a master. The result `handled` is false for other statements. It is also
// false for the statements that are answered elsewhere when there is no binary log.
func (s masterCommands) showMaster(q *ast.Show, parameters []values.Value, out Output) (handled bool, err error) {
	shared := s.session.server.master.shared
	switch {
	case q.What == ast.ShowSlaveHosts:
		return true, s.showSlaveHosts(out)
	case shared == nil:
		return false, nil
	case q.What == ast.ShowMasterStatus:
		return true, s.showMasterStatus(out)
	case q.What == ast.ShowMasterLogs:
		files, err := shared.Log.Files().List()
		if err != nil {
			return true, err
		}
		var rows [][]values.Value
		for _, f := range files {
			rows = append(rows, []values.Value{stringValue(f.Name), values.OfUint(uint64(f.Size))})
		}
		return true, s.session.sendRows(out, []Column{results.StringColumn("Log_name", 255), unsignedColumn("File_size", 20)}, rows...)
	case q.What == ast.ShowBinlogEvents:
		return true, s.showLogEvents(shared.Log.Files(), q, parameters, out)
	}
	return false, nil
}

func (s masterCommands) showMasterStatus(out Output) error {
	shared := s.session.server.master.shared
	end, executed := shared.Log.End()
	if s.session.onlyReads() && s.session.locks.lockedTables != nil {
		end, executed = s.session.replica.pinnedAt, s.session.replica.pinnedGTIDs
	}
	columns := []Column{results.StringColumn("File", 512), unsignedColumn("Position", 20), results.StringColumn("Binlog_Do_DB", 255), results.StringColumn("Binlog_Ignore_DB", 255)}
	row := []values.Value{stringValue(end.File), values.OfUint(end.Offset), stringValue(strings.Join(shared.Filter.Do, ",")), stringValue(strings.Join(shared.Filter.Ignore, ","))}
	if added, ok := out.(replicationOutput); ok {
		text := executed.String()
		out, columns, row = added.Output, append(columns, results.StringColumn("Executed_Gtid_Set", len(text))), append(row, stringValue(text))
	}
	return s.session.sendRows(out, columns, row)
}

// unsignedColumn returns an INT UNSIGNED column, or a BIGINT UNSIGNED column if the width exceeds ten digits.
func unsignedColumn(name string, digits int) Column {
	c := results.IntegerColumn(name, digits)
	if c.Type.Unsigned, c.Flags = true, c.Flags|results.ColumnUnsigned; digits <= 10 {
		c.Type.Column = disk.TypeLong
	}
	return c
}

func (s masterCommands) showSlaveHosts(out Output) error {
	columns := []Column{unsignedColumn("Server_id", 10), results.StringColumn("Host", 20), unsignedColumn("Port", 7), unsignedColumn("Master_id", 10)}
	secrets := s.session.server.master.showPasswords
	if secrets {
		columns = slices.Insert(columns, 2, results.StringColumn("User", 20), results.StringColumn("Password", 20))
	}
	added, withUUID := out.(replicationOutput)
	if withUUID {
		out, columns = added.Output, withAddedColumns(added.show, columns)
	}
	var rows [][]values.Value
	for _, h := range s.session.server.master.Hosts() {
		row := []values.Value{values.OfUint(uint64(h.ServerID)), stringValue(h.Name), values.OfUint(uint64(h.Port)), values.OfUint(uint64(h.MasterID))}
		if secrets {
			row = slices.Insert(row, 2, stringValue(h.User), stringValue(h.Password))
		}
		if withUUID {
			row = append(row, stringValue(h.UUID))
		}
		rows = append(rows, row)
	}
	return s.session.sendRows(out, columns, rows...)
}

func logEventColumns() []Column {
	return []Column{results.StringColumn("Log_name", 20), unsignedColumn("Pos", 11), results.StringColumn("Event_type", 20),
		unsignedColumn("Server_id", 10), unsignedColumn("End_log_pos", 11), results.StringColumn("Info", 20)}
}

// showLogEvents executes SHOW BINLOG EVENTS or SHOW RELAYLOG EVENTS.
func (s masterCommands) showLogEvents(files *logfiles.Set, q *ast.Show, parameters []values.Value, out Output) error {
	fail := func(why string) error { return errno.New(errno.ErrorWhenExecutingCommand, "SHOW BINLOG EVENTS", why) }
	skip, count, err := s.evalLimit(q.Limit, parameters)
	if err != nil {
		return err
	}
	r, err := binlog.NewReader(files, q.File)
	switch {
	case errors.Is(err, logfiles.ErrNotInIndex):
		return fail("Could not find target log")
	case err != nil:
		return fail("Could not open log file")
	}
	defer r.Close()
	if r.MoveTo(max(q.Position, logfiles.FirstOffset)) != nil { // past the end
		count = 0
	}
	err = out.Columns(logEventColumns())
	for err == nil && count > 0 {
		select {
		case <-s.session.evalSession.Killed:
			return disk.ErrKilled
		default:
		}
		at := r.Position()
		event, failed := r.Next()
		if errors.Is(failed, io.EOF) || errors.Is(failed, logfiles.ErrCaughtUp) {
			break
		}
		h, corrupt := binlog.ParseHeader(event)
		switch {
		case failed != nil || corrupt != nil || h.Type.String() == "Unknown":
			return fail("Wrong offset or I/O error")
		case skip > 0:
			skip--
			continue
		}
		count--
		err = out.Row([]values.Value{stringValue(at.File), values.OfUint(at.Offset), stringValue(h.Type.String()), values.OfUint(uint64(h.ServerID)),
			values.OfUint(uint64(h.End)), stringValue(binlog.Describe(event))})
	}
	if err != nil {
		return err
	}
	s.session.evalSession.RowCount = -1
	st := s.session.okStatus()
	st.EndsResultSet = true
	return out.End(st)
}

// evalLimit evaluates a LIMIT clause, which may be nil.
func (s masterCommands) evalLimit(limit *ast.Limit, parameters []values.Value) (offset, count uint64, err error) {
	if limit == nil {
		return 0, math.MaxUint64, nil
	}
	var v values.Value
	if limit.Offset != nil {
		if v, _, err = s.session.evalExpr(limit.Offset, parameters); err != nil {
			return 0, 0, err
		}
		offset = v.Uint()
	}
	v, _, err = s.session.evalExpr(limit.Count, parameters)
	return offset, v.Uint(), err
}
