package slave

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A Conn is a client connection to the master. It returns the server's errors as *errno.Error.
type Conn interface {
	ServerVersion() string
	// Query returns the first row of a statement's result, or nil.
	Query(statement string) ([]string, error)
	// Send sends a packet that begins an exchange.
	Send(packet []byte) error
	// Receive returns the next packet, which is not empty and is valid until the next call.
	Receive() ([]byte, error)
	// Buffered reports whether Receive would return without waiting.
	Buffered() bool
	Close() error
}

const (
	comBinlogDump    = 0x12
	comRegisterSlave = 0x15

	errorCannotConnect  = 2003 // CR_CONN_HOST_ERROR
	errorConnectionLost = 2013 // CR_SERVER_LOST

	// reconnectPause prevents a tight reconnect loop if the master drops every connection.
	reconnectPause = 100 * time.Millisecond

	stateConnecting   = "Connecting to master"
	stateReconnecting = "Reconnecting after a failed master event read"
	stateReceiving    = "Waiting for master to send event"
	stateNoSpace      = "Waiting for the slave SQL thread to free enough relay log space"
)

// A fatalError ends the receiver, because it would recur after reconnecting.
type fatalError struct{ cause *errno.Error }

func (e fatalError) Error() string { return e.cause.Text }

func fatalf(code errno.Code, format string, args ...any) error {
	return fatalError{&errno.Error{Code: code, Text: fmt.Sprintf(format, args...)}}
}

// receive is the I/O thread. It copies the master's log into the relay log, and reconnects until it is stopped.
func (s *Slave) receive(ctx context.Context, _ Session) *errno.Error {
	m := s.master.Master // the settings change only while no thread runs
	verb := "connecting"
	for failures := uint64(0); ; {
		streamed, err := s.connectAndReceive(ctx, m)
		var fatal fatalError
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.As(err, &fatal):
			return fatal.cause
		case streamed:
			s.options.Log.Warn("[mysql] Slave I/O: the connection to the master was lost; reconnecting", "error", err)
			s.update(func() { s.io.state = stateReconnecting })
			failures, verb = 0, "reconnecting"
			sleep(ctx, reconnectPause)
			continue
		}
		e := &errno.Error{Code: errorCannotConnect}
		if errors.As(err, &e); e.Code != errno.SlaveMasterComFailure {
			e = &errno.Error{Code: e.Code, Text: fmt.Sprintf("error %s to master '%s@%s:%d' - retry-time: %d  retries: %d  message: %v",
				verb, m.User, m.Host, m.Port, m.ConnectRetry, s.retryCount(&m), err)}
		}
		if failures++; failures == s.retryCount(&m) {
			return e
		}
		s.report(&s.io, e)
		sleep(ctx, max(time.Duration(m.ConnectRetry)*time.Second, reconnectPause))
	}
}

// connectAndReceive serves one connection until it fails. The result `streamed` reports whether the master sent any
// event.
func (s *Slave) connectAndReceive(ctx context.Context, m Master) (streamed bool, err error) {
	c, err := s.options.Dial(ctx, m)
	if err != nil {
		return false, err
	}
	defer c.Close()
	d := &dump{Slave: s, conn: c, ignoredIDs: m.IgnoreServerIDs, position: s.master.received, autoPosition: m.AutoPosition}
	if err := d.request(m); err != nil {
		return false, err
	}
	if err := d.pinMaster(ctx); err != nil {
		return false, err
	}
	s.options.Log.Info("[mysql] Slave I/O: connected to the master", "host", m.Host, "port", m.Port, "file", d.position.File, "position", d.position.Offset)
	s.update(func() { s.connected, s.semiSync, s.io.state, s.io.err = true, d.acknowledges, stateReceiving, nil })
	defer s.update(func() { s.connected, s.semiSync = false, false })
	err = d.copyEvents(ctx)
	var e *errno.Error
	switch {
	case errors.As(err, &e) && e.Code == errno.MasterFatalErrorReadingBinlog:
		err = fatalf(e.Code, "Got fatal error %d from master when reading data from binary log: '%s'", e.Code, e.Text)
	case e != nil && e.Code == errno.NetPacketTooLarge:
		err = fatalError{e}
	case errors.Is(err, io.EOF):
		err = &errno.Error{Code: errorConnectionLost, Text: "Lost connection to MySQL server during query"}
	}
	return d.streamed, err
}

// request checks the master, registers with it and asks for its log.
func (d *dump) request(m Master) error {
	if err := d.checkMaster(); err != nil {
		return err
	}
	var setup []string
	if m.Heartbeat > 0 {
		setup = append(setup, fmt.Sprintf("SET @master_heartbeat_period= %d", m.Heartbeat.Nanoseconds()))
	}
	if d.newer { // the format description says whether events have checksums
		setup = append(setup, "SET @master_binlog_checksum= 'NONE', @source_binlog_checksum= 'NONE', @mariadb_slave_capability= 4")
	}
	v := d.options.Variables
	if d.masterUUID != "" && v.Text("server_uuid") != "" {
		setup = append(setup, fmt.Sprintf("SET @slave_uuid= '%s', @replica_uuid= '%[1]s'", v.Text("server_uuid")))
	}
	if v.Number("rpl_semi_sync_slave_enabled") != 0 {
		row, err := d.conn.Query("SHOW VARIABLES LIKE 'rpl_semi_sync_master_enabled'")
		if row == nil && err == nil && d.newer {
			row, err = d.conn.Query("SHOW VARIABLES LIKE 'rpl_semi_sync_source_enabled'")
		}
		if err != nil {
			return err
		}
		if d.acknowledges = row != nil; d.acknowledges {
			setup = append(setup, "SET @rpl_semi_sync_slave= 1")
		} else {
			d.options.Log.Warn("[mysql] Slave I/O: the master does not support semi-synchronous replication")
		}
	}
	for _, statement := range setup {
		if _, err := d.conn.Query(statement); err != nil {
			return err
		}
	}
	if err := d.register(); err != nil {
		return err
	}
	if d.autoPosition {
		return d.requestByGTIDs()
	}
	if d.position.Offset >= 1<<32 {
		return fatalError{errno.New(errno.SlaveFatalError, fmt.Sprintf("the master cannot be asked for %s:%d, which is beyond 4 GiB; "+
			"use CHANGE MASTER to continue at the first group that has not been applied", d.position.File, d.position.Offset))}
	}
	p := binary.LittleEndian.AppendUint32([]byte{comBinlogDump}, uint32(d.position.Offset))
	p = binary.LittleEndian.AppendUint32(append(p, 0, 0), uint32(v.Number("server_id")))
	return d.conn.Send(append(p, d.position.File...))
}

// checkMaster queries the master's version, clock and server ID.
func (d *dump) checkMaster() error {
	version := d.conn.ServerVersion()
	var major, minor int
	if fmt.Sscanf(version, "%d.%d", &major, &minor); major < 5 {
		return fatalError{errno.New(errno.SlaveFatalError, "Master reported unrecognized MySQL version")}
	}
	d.newer = major > 5 || minor > 5 || strings.Contains(version, "MariaDB")
	clock, err := d.conn.Query("SELECT UNIX_TIMESTAMP()")
	if err != nil {
		return err
	}
	row, err := d.conn.Query("SHOW VARIABLES LIKE 'SERVER_ID'")
	if err != nil {
		return err
	}
	if len(clock) < 1 || len(row) < 2 {
		return fatalError{errno.New(errno.SlaveFatalError, "the master does not report its time and its server id")}
	}
	now, _ := strconv.ParseInt(clock[0], 10, 64)
	id, _ := strconv.ParseUint(row[1], 10, 32)
	d.update(func() { d.masterID, d.clockSkew = uint32(id), time.Now().Unix()-now })
	if id == d.options.Variables.Number("server_id") && !d.options.SameServerID {
		return fatalf(errno.SlaveFatalError, "Fatal error: The slave I/O thread stops because master and slave have equal MySQL server ids; "+
			"these ids must be different for replication to work (or the --replicate-same-server-id option must be used on slave but this "+
			"does not always make sense; please check the manual before using it).")
	}
	return d.checkLaterMaster(major, minor)
}

// adviceFor8 is for a slave with the personality 5.5.
const adviceFor8 = "the master is MySQL 8, but this data directory behaves like MySQL 5.5, which has other collations, constraints and accounts. " +
	"Use a new directory with --panda-mysql-version=8.4, or convert this one with panda convert"

// checkLaterMaster queries the master's UUID. The personality 5.5 follows MySQL 8.0 with a warning, and no later version.
func (d *dump) checkLaterMaster(major, minor int) (err error) {
	var uuid, of8 string
	if d.newer {
		uuid, err = d.variable("server_uuid")
	}
	if major >= 8 && err == nil && !d.options.Variables.Personality().FollowsMySQL8() {
		of8, err = d.variable("default_collation_for_utf8mb4") // MariaDB and panda_reported_version have such version numbers too
	}
	d.update(func() { d.masterUUID = uuid })
	switch {
	case of8 != "" && (major > 8 || minor >= 4):
		return fatalError{errno.New(errno.SlaveFatalError, adviceFor8)}
	case of8 != "":
		d.options.Log.Warn("[mysql] Slave I/O: " + adviceFor8)
	case uuid != "" && uuid == d.options.Variables.Text("server_uuid") && d.options.GTIDMode() != gtid.Off:
		return fatalError{errno.New(errno.SlaveFatalError, "source and replica have the same server_uuid, so their GTIDs would collide")}
	}
	return err
}

// variable returns the value of one of the master's variables, or "" if it has no such variable.
func (d *dump) variable(name string) (string, error) {
	row, err := d.conn.Query("SHOW GLOBAL VARIABLES LIKE '" + name + "'")
	if len(row) < 2 {
		return "", err
	}
	return row[1], err
}

// register sends the master this slave's details for SHOW SLAVE HOSTS.
func (d *dump) register() error {
	v := d.options.Variables
	p := binary.LittleEndian.AppendUint32([]byte{comRegisterSlave}, uint32(v.Number("server_id")))
	for _, name := range []string{"report_host", "report_user", "report_password"} {
		text := v.Text(name)
		text = text[:min(len(text), 250)]
		p = append(append(p, byte(len(text))), text...)
	}
	p = binary.LittleEndian.AppendUint16(p, uint16(v.Number("report_port")))
	err := d.conn.Send(append(p, make([]byte, 4+4)...)) // recovery rank, master's ID
	if err == nil {
		_, err = d.conn.Receive()
	}
	if e := (*errno.Error)(nil); errors.As(err, &e) {
		return errno.New(errno.SlaveMasterComFailure, "COM_REGISTER_SLAVE", fmt.Sprintf("%s (Errno: %d)", e.Text, e.Code))
	}
	return err
}
