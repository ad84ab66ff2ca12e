package master

import (
	"errors"
	"io"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/logfiles"
)

// A Request is a COM_BINLOG_DUMP or COM_BINLOG_DUMP_GTID with the state of its session.
type Request struct {
	From      disk.LogPosition // an empty file name means the oldest
	ServerID  uint32           // the slave's server ID
	StopAtEnd bool             // BINLOG_DUMP_NON_BLOCK
	Heartbeat time.Duration    // 0: none
	SemiSync  bool             // the slave acknowledges events on request

	Executed *gtid.Set // the transactions that the slave has; if not nil, it replaces From
	Source   gtid.UUID // the master's server_uuid
	// KnowsChecksums says that the slave has set @source_binlog_checksum. Checksum says that the value is CRC32, so that
	// the slave expects a checksum even before the first format description.
	KnowsChecksums, Checksum bool

	Killed     <-chan struct{}
	Disconnect func()             // closes the connection; any goroutine may call it
	SetState   func(state string) // for SHOW PROCESSLIST
}

// A Stream is the connection of a dump.
type Stream interface {
	// Start is called once, before Send. If the callback `acknowledged` is not nil, events get the semi-synchronous
	// header, and the callback is called with the slave's acknowledgements, on any goroutine. The channel is closed when
	// the slave disconnects.
	Start(acknowledged func(disk.LogPosition)) (closed <-chan struct{})
	// Send may buffer the event.
	Send(event []byte, requestAck bool) error
	Flush() error
}

// A FatalError ends a dump with ER_MASTER_FATAL_ERROR_READING_BINLOG, after which a slave does not retry. Its values
// are MySQL's messages.
type FatalError string

func (e FatalError) Error() string { return string(e) }

const (
	ErrNoLog      FatalError = "Binary log is not open"
	ErrNoServerID FatalError = "Misconfigured master - server id was not set"

	errNotInIndex FatalError = "Could not find first log file name in binary log index file"
	errPosition   FatalError = "Client requested master to start replication from impossible position"
	errNoNextLog  FatalError = "could not find next log"
	errCannotOpen FatalError = "Could not open log file"
	errBadMagic   FatalError = "Binlog has bad magic number;  It's not a binary log file that can be used by this version of MySQL"
	errBogus      FatalError = "bogus data in log event"
	errTruncated  FatalError = "binlog truncated in the middle of event"
	errTooLarge   FatalError = "log event entry exceeded max_allowed_packet; Increase max_allowed_packet on master"
	errChecksums  FatalError = "Replica can not handle replication events with the checksum that source is configured to log"
	errRead       FatalError = "I/O error reading log event"
)

// fatalError translates an error of a reader.
func fatalError(err error, otherwise FatalError) error {
	for cause, fatal := range map[error]FatalError{
		logfiles.ErrNotInIndex: errNotInIndex, logfiles.ErrBadOffset: errPosition, logfiles.ErrReset: errNoNextLog, logfiles.ErrBadMagic: errBadMagic,
		logfiles.ErrBogus: errBogus, logfiles.ErrTruncated: errTruncated, logfiles.ErrTooLarge: errTooLarge, io.EOF: errTruncated,
	} {
		if errors.Is(err, cause) {
			return fatal
		}
	}
	return otherwise
}

// ErrInterrupted means that a dump was killed, or that its slave has disconnected.
var ErrInterrupted = errors.New("the binary log dump was interrupted")

const (
	stateSending = "Sending binlog event to slave"
	stateIdle    = "Master has sent all binlog to slave; waiting for binlog to be updated"

	// heartbeatMin is the shortest MASTER_HEARTBEAT_PERIOD.
	heartbeatMin = time.Millisecond
)

// A dump sends the log to one reader.
type dump struct {
	request  *Request
	log      *binlog.Log
	reader   *logfiles.Reader
	stream   Stream
	closed   <-chan struct{}
	semiSync *SemiSync        // nil: the slave is asynchronous
	ackAt    disk.LogPosition // the next event to be acknowledged ends here or later; zero: not chosen yet
	scratch  []byte
	format   binlog.Format // the last one sent
	autoPosition
}

// Dump sends events until the request is served, the dump is interrupted, or an error occurs.
func (m *Master) Dump(r *Request, stream Stream) error {
	if m.log == nil {
		return ErrNoLog
	}
	d := &dump{request: r, log: m.log, stream: stream, format: binlog.Format{Checksum: r.Checksum}}
	defer m.track(d)()
	var err error
	if r.Executed != nil {
		r.From.Offset = logfiles.FirstOffset
		if r.From.File, err = d.firstFile(); err != nil {
			return err
		}
	}
	if d.reader, err = m.log.Files().NewReader(r.From.File, logfiles.FirstOffset); err != nil {
		return fatalError(err, errCannotOpen)
	}
	defer d.reader.Close()
	if err = d.reader.MoveTo(r.From.Offset); err != nil {
		return fatalError(err, errRead)
	}
	var acknowledged func(disk.LogPosition)
	if r.SemiSync {
		d.semiSync = &m.SemiSync
		acknowledged = func(at disk.LogPosition) {
			if at.Compare(m.log.Files().End()) <= 0 { // the slave cannot have events beyond the end of the log
				m.SemiSync.acknowledge(at)
			}
		}
		defer m.SemiSync.addClient()()
		acknowledged(d.reader.Position())
	}
	d.closed = stream.Start(acknowledged)
	return d.run()
}

func (d *dump) run() error {
	d.request.SetState(stateSending)
	if err := d.startFile(); err != nil {
		return err
	}
	for {
		select {
		case <-d.request.Killed:
			return ErrInterrupted
		default:
		}
		event, err := d.reader.Next()
		switch {
		case err == nil:
			err = d.send(event)
		case errors.Is(err, logfiles.ErrCaughtUp) && d.request.StopAtEnd:
			return nil
		case errors.Is(err, logfiles.ErrCaughtUp):
			err = d.waitForEvents()
		case errors.Is(err, io.EOF):
			err = d.nextFile()
		default:
			return fatalError(err, errRead)
		}
		if err != nil {
			return err
		}
	}
}

func (d *dump) nextFile() error {
	if err := d.reportSkipped(d.reader.Position()); err != nil {
		return err
	}
	if err := d.reader.NextFile(); errors.Is(err, logfiles.ErrNotInIndex) {
		return errNoNextLog
	} else if err != nil {
		return fatalError(err, errCannotOpen)
	}
	return d.startFile()
}

// startFile tells the slave where the following events come from, and how they are laid out.
func (d *dump) startFile() error {
	at := d.reader.Position()
	d.scratch = binlog.AppendRotate(d.scratch[:0], binlog.Header{ServerID: d.log.Header().ServerID, Flags: binlog.FlagArtificial}, at.File, at.Offset)
	if err := d.sendScratch(); err != nil || at.Offset == logfiles.FirstOffset {
		return err
	}
	var format []byte
	err := d.reader.MoveTo(logfiles.FirstOffset)
	if err == nil {
		format, err = d.reader.Next()
	}
	if err != nil {
		return fatalError(err, errRead)
	}
	if h, _ := binlog.ParseHeader(format); h.Type == binlog.FormatEvent {
		binlog.SetEnd(format, 0) // so that the slave does not advance its position
		if err = d.sendFormat(format, true); err != nil {
			return err
		}
	}
	if err = d.reader.MoveTo(at.Offset); err != nil {
		return fatalError(err, errRead)
	}
	return nil
}

func (d *dump) send(event []byte) error {
	end := d.reader.Position()
	h, err := binlog.ParseHeader(event)
	if err != nil || h.End != uint32(end.Offset) { // the dump did not start at an event, or the file is damaged
		return errBogus
	}
	if has := d.request.Executed; has != nil {
		if skip, err := d.skips(&h, event, has); err != nil || skip {
			d.unreported = true
			return err
		}
		if err := d.reportSkipped(disk.LogPosition{File: end.File, Offset: end.Offset - uint64(h.Size)}); err != nil {
			return err
		}
	}
	if h.Type == binlog.FormatEvent {
		return d.sendFormat(event, d.resumed)
	}
	return d.stream.Send(event, d.wantsAck(h.Type, end))
}

// sendFormat sends a format description. A slave that has `resumed` in this file must keep its temporary tables.
func (d *dump) sendFormat(event []byte, resumed bool) (err error) {
	event[binlog.FlagsOffset] &^= binlog.FlagInUse
	if d.format, err = binlog.ParseFormat(event); err != nil {
		return errBogus
	}
	if d.format.Checksum && !d.request.KnowsChecksums {
		return errChecksums
	}
	if d.resumed = false; resumed {
		if binlog.ClearCreated(event); d.format.Checksum {
			binlog.UpdateChecksum(event)
		}
	}
	return d.stream.Send(event, false)
}

// sendScratch sends an event that is in no file.
func (d *dump) sendScratch() error {
	if d.format.Checksum {
		d.scratch = binlog.AddChecksum(d.scratch)
	}
	return d.stream.Send(d.scratch, false)
}

func (d *dump) sendHeartbeat(at disk.LogPosition) error {
	d.scratch = binlog.AppendHeartbeat(d.scratch[:0], binlog.Header{ServerID: d.log.Header().ServerID, End: uint32(at.Offset)}, at.File)
	return d.sendScratch()
}

// wantsAck reports whether the slave should acknowledge an event. In the active file, it should acknowledge the event
// that was the newest when the dump last checked the log's end. In older files it should acknowledge every statement
// and commit, since a session may be waiting for any of them.
func (d *dump) wantsAck(t binlog.EventType, end disk.LogPosition) bool {
	if d.semiSync == nil || t != binlog.XIDEvent && t != binlog.QueryEvent || !d.semiSync.Enabled() {
		return false
	}
	if d.ackAt.File != end.File || d.ackAt.Offset == 0 {
		d.ackAt = d.log.Files().End()
	}
	if d.ackAt.File != end.File {
		return true
	}
	if end.Offset < d.ackAt.Offset {
		return false
	}
	d.ackAt.Offset = 0
	return true
}

// waitForEvents returns when the log has grown, and sends heartbeats until then.
func (d *dump) waitForEvents() error {
	if err := errors.Join(d.reportSkipped(d.reader.Position()), d.stream.Flush()); err != nil {
		return err
	}
	d.request.SetState(stateIdle)
	defer d.request.SetState(stateSending)
	var beat <-chan time.Time
	if period := d.request.Heartbeat; period > 0 {
		ticker := time.NewTicker(max(period, heartbeatMin))
		defer ticker.Stop()
		beat = ticker.C
	}
	for changed := d.reader.Changed(); ; {
		select {
		case <-changed:
			return nil
		case <-d.closed:
			return ErrInterrupted
		case <-d.request.Killed:
			return ErrInterrupted
		case <-beat:
		}
		if err := errors.Join(d.sendHeartbeat(d.reader.Position()), d.stream.Flush()); err != nil {
			return err
		}
	}
}
