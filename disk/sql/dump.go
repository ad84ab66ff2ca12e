package sql

import (
	"cmp"
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// dumpCommand is the Command of SHOW PROCESSLIST for a connection that reads the binary log.
const dumpCommand = "Binlog Dump"

// RegisterSlave answers COM_REGISTER_SLAVE.
func (s *Session) RegisterSlave(h master.Host) error {
	if r := s.securityContext(); r != nil && r.RequireGlobal(accounts.ReplicationSlave) != nil {
		return s.recordError(r.Denied())
	}
	h.Connection, h.MasterID = s.client.ID, cmp.Or(h.MasterID, s.variables.ServerID())
	id := s.masterCommands().slaveSetting("replica_uuid", "slave_uuid")
	if parsed, err := gtid.ParseUUID(string(id.Text(nil))); err == nil {
		h.UUID = parsed.String()
	}
	s.server.master.Register(h)
	s.registeredSlave = true
	return nil
}

// DumpBinaryLog answers COM_BINLOG_DUMP and COM_BINLOG_DUMP_GTID. It fills in the rest of the request from the session's
// settings. The connection must be closed afterwards.
func (s *Session) DumpBinaryLog(request *master.Request, stream master.Stream) error {
	return s.runAsStatement([]byte(dumpCommand), func() error {
		if r := s.securityContext(); r != nil {
			if err := firstError(s.accountChange().checkExpiry(nil), r.RequireGlobal(accounts.ReplicationSlave)); err != nil {
				return err
			}
		}
		s.masterCommands().setCommand(dumpCommand)
		setting := s.masterCommands().slaveSetting
		period, semiSync := setting("source_heartbeat_period", "master_heartbeat_period"), setting("rpl_semi_sync_replica", "rpl_semi_sync_slave")
		checksum := setting("source_binlog_checksum", "master_binlog_checksum")
		request.KnowsChecksums, request.Source = !checksum.IsNull(), s.server.binaryLogSettings().Source
		request.Checksum = sameName(string(checksum.Text(nil)), "CRC32") && s.server.Personality().WritesNewerLog()
		request.Heartbeat = time.Duration(period.Int())
		request.SemiSync = semiSync.Int() != 0 && s.server.variables.IsActive(variables.SemiSyncMasterPlugin)
		request.Killed, request.Disconnect, request.SetState = s.evalSession.Killed, s.disconnect, s.setWaitState
		var err error = master.ErrNoServerID
		if mode := s.server.gtidMode(); request.Executed != nil && mode != gtid.On {
			err = master.FatalError("The replication sender thread cannot start in AUTO_POSITION mode: this server has GTID_MODE = " + mode.String() + " instead of ON.")
		} else if !s.server.master.lacksServerID || s.server.serverIDChanged.Load() {
			err = s.server.master.Dump(request, stream)
		}
		if fatal := master.FatalError(""); errors.As(err, &fatal) {
			return &errno.Error{Code: errno.MasterFatalErrorReadingBinlog, State: errno.State(errno.MasterFatalErrorReadingBinlog), Text: fatal.Error()}
		}
		if err != nil {
			return errno.New(errno.QueryInterrupted)
		}
		return nil
	})
}

// slaveSetting returns a user variable that a slave sets under either of two names.
func (s masterCommands) slaveSetting(name, olderName string) values.Value {
	if v, ok := s.session.evalSession.Variables[name]; ok {
		return v
	}
	return s.session.evalSession.Variables[olderName]
}

func (s masterCommands) setCommand(command string) {
	s.session.processInfo.Lock()
	defer s.session.processInfo.Unlock()
	s.session.command = command
}

// InterruptDumps ends the connections that read the binary log, because they never become idle. Slaves reconnect.
func (s *Server) InterruptDumps() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range s.sessions {
		if session.processListEntry().Command == dumpCommand {
			session.Interrupt()
		}
	}
}
