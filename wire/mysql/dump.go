package mysql

import (
	"encoding/binary"
	"errors"
	"path"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/binlog/master"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A MasterSession is a Session that serves slaves.
type MasterSession interface {
	RegisterSlave(h master.Host) error
	DumpBinaryLog(request *master.Request, stream master.Stream) error
}

// The maximum lengths of the strings in COM_REGISTER_SLAVE.
const (
	reportHostMax     = 60
	reportUserMax     = 48
	reportPasswordMax = 32
)

// registerSlave handles COM_REGISTER_SLAVE: server ID, host, user, password, port, a rank that nothing uses, and the
// master's ID.
func (c *conn) registerSlave(p []byte) error {
	s, ok := c.session.(MasterSession)
	if !ok {
		return c.unknown(p)
	}
	var h master.Host
	id, p := number(p, 4)
	for _, field := range []struct {
		to   *string
		name string
		max  int
	}{{&h.Name, "host", reportHostMax}, {&h.User, "user", reportUserMax}, {&h.Password, "password", reportPasswordMax}} {
		if len(p) == 0 || int(p[0]) >= len(p) || int(p[0]) > field.max {
			return unknownError("Failed to register slave: too long 'report-" + field.name + "'")
		}
		*field.to, p = string(p[1:1+p[0]]), p[1+p[0]:]
	}
	if len(p) < 2+4+4 {
		return unknownError("Wrong parameters to function register_slave")
	}
	h.ServerID, h.Port, h.MasterID = uint32(id), binary.LittleEndian.Uint16(p), binary.LittleEndian.Uint32(p[2+4:])
	if err := s.RegisterSlave(h); err != nil {
		return err
	}
	return c.done()
}

func unknownError(text string) *errno.Error {
	return &errno.Error{Code: errno.UnknownError, State: errno.State(errno.UnknownError), Text: text}
}

const dumpNonBlock = 1 // BINLOG_DUMP_NON_BLOCK

// binlogDump handles COM_BINLOG_DUMP: position, flags, the slave's server ID, and a file name. The connection closes
// when the dump ends.
func (c *conn) binlogDump(p []byte) error {
	s, ok := c.session.(MasterSession)
	if !ok || len(p) < 4+2+4 {
		return c.unknown(p)
	}
	r := &master.Request{ServerID: binary.LittleEndian.Uint32(p[6:])}
	r.From.Offset, r.StopAtEnd = uint64(binary.LittleEndian.Uint32(p)), p[4]&dumpNonBlock != 0 || r.ServerID == 0 // mysqlbinlog requests a non-blocking dump by sending server ID 0
	r.From.File, _, _ = terminated(p[10:])
	return c.dump(s, r)
}

// binlogDumpGTID handles COM_BINLOG_DUMP_GTID: flags, the slave's server ID, a file name and a position that nothing
// uses, and the slave's GTIDs.
func (c *conn) binlogDumpGTID(p []byte) error {
	s, ok := c.session.(MasterSession)
	if !ok || len(p) < 2+4+4 {
		return c.unknown(p)
	}
	start := 2 + 4 + 4 + int64(binary.LittleEndian.Uint32(p[6:])) + 8 + 4
	executed, err := gtid.Decode(p[min(start, int64(len(p))):])
	if err != nil {
		const code = errno.MasterFatalErrorReadingBinlog
		return &errno.Error{Code: code, State: errno.State(code), Text: "The replica's GTID set cannot be read: " + err.Error()}
	}
	r := &master.Request{ServerID: binary.LittleEndian.Uint32(p[2:]), Executed: &executed}
	r.StopAtEnd = p[0]&dumpNonBlock != 0 || r.ServerID == 0
	return c.dump(s, r)
}

func (c *conn) dump(s MasterSession, r *master.Request) error {
	d := &dumpStream{conn: c}
	err := s.DumpBinaryLog(r, d)
	var refused *errno.Error
	switch {
	case err == nil:
		c.eof(c.settings.Status, 0)
	case errors.As(err, &refused) && refused.Code != errno.QueryInterrupted:
		c.fail(refused)
	}
	c.quits = true
	c.flush()
	c.stream.Close()
	d.reading.Wait()
	return errClosed
}

// A dumpStream sends events as packets, and reads the slave's packets on a goroutine of its own.
type dumpStream struct {
	*conn
	semiSync bool
	reading  sync.WaitGroup
}

const (
	semiSyncMagic = 0xef
	// ackBytesMax is the size of an acknowledgement with the longest file name.
	ackBytesMax = 1 + 8 + 512
)

func (d *dumpStream) Start(acknowledged func(disk.LogPosition)) <-chan struct{} {
	d.semiSync = acknowledged != nil
	d.in.release()
	d.stream.Duplex()
	d.stream.ReadTimeout(0)
	closed := make(chan struct{})
	in := input{stream: d.stream, compressed: d.compressed}
	d.reading.Go(func() {
		defer close(closed)
		for {
			in.frame = 0 // each acknowledgement starts a new exchange
			head, err := in.next(headSize)
			if err != nil {
				return
			}
			n := int(head[0]) | int(head[1])<<8 | int(head[2])<<16
			if n > ackBytesMax || n < 1+8 || acknowledged == nil { // COM_QUIT, or an unexpected packet
				return
			}
			p, err := in.next(n)
			if err != nil || p[0] != semiSyncMagic {
				return
			}
			name, _, _ := terminated(p[1+8:])
			acknowledged(disk.LogPosition{File: path.Base(name), Offset: binary.LittleEndian.Uint64(p[1:])})
			in.release()
		}
	})
	return closed
}

func (d *dumpStream) Send(event []byte, requestAck bool) error {
	start := d.begin()
	if d.out = append(d.out, 0); d.semiSync {
		if d.out = append(d.out, semiSyncMagic, 0); requestAck {
			d.out[len(d.out)-1] = 1
		}
	}
	d.out = append(d.out, event...)
	if err := d.end(start); err != nil || !requestAck {
		return err
	}
	err := d.flush()
	d.sequence, d.in.frame = 1, 1 // the acknowledgement has sequence number 0
	return err
}

func (d *dumpStream) Flush() error { return d.finish() }
