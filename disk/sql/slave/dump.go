package slave

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	packetEOF     = 0xfe
	semiSyncMagic = 0xef
	// batchBytesMax limits the bytes collected for one write to the relay log. A single large event may exceed it.
	batchBytesMax = 256 << 10
)

// A dump is the stream of events on one connection to the master.
type dump struct {
	*Slave
	conn         Conn
	ignoredIDs   []uint32
	newer        bool // the master is newer than 5.5, and may leave events out of the stream
	acknowledges bool // replication is semi-synchronous
	autoPosition bool
	streamed     bool
	format       binlog.Format

	position disk.LogPosition // after the last event
	batch    []byte           // events that are not in the relay log yet
	xidEnd   int              // end of the last XID event in the batch
	complete []gtid.ID        // of the groups that end in the batch
	ignored  bool             // the last event is not in the batch, so the SQL thread would not learn the position
	ack      []byte           // to be sent once the batch is written
}

// copyEvents writes the master's events to the relay log until the connection fails.
func (d *dump) copyEvents(ctx context.Context) error {
	for {
		packet, err := d.conn.Receive()
		if err == nil {
			err = d.queuePacket(packet)
		}
		if err == nil && d.conn.Buffered() && len(d.batch) < min(batchBytesMax, d.relay.room()) {
			continue
		}
		if failed := d.flush(); failed != nil {
			return failed
		}
		if err == nil {
			err = d.makeRoom(ctx)
		}
		if err != nil {
			return err
		}
	}
}

func writeFailure(cause any) error {
	return fatalError{errno.New(errno.SlaveRelayLogWriteFailure, fmt.Sprint("could not queue event from master: ", cause))}
}

func (d *dump) queuePacket(packet []byte) error {
	if packet[0] == packetEOF && len(packet) < 8 { // the master is shutting down
		return io.EOF
	}
	d.streamed = true
	event, wantsAck := packet[1:], false
	if d.acknowledges {
		if len(event) < 2 || event[0] != semiSyncMagic {
			return writeFailure("an event lacks its semi-synchronous header")
		}
		event, wantsAck = event[2:], event[1]&1 != 0
	}
	if err := d.queue(event); err != nil || !wantsAck {
		return err
	}
	d.ack = append(binary.LittleEndian.AppendUint64(append(d.ack[:0], semiSyncMagic), d.position.Offset), d.position.File...)
	return nil
}

// queue checks an event, adds it to the batch and advances the position.
func (d *dump) queue(event []byte) error {
	h, err := binlog.ParseHeader(event)
	if err == nil && int(h.Size) != len(event) {
		err = fmt.Errorf("%w: it has %d bytes instead of %d", binlog.ErrCorrupt, len(event), h.Size)
	}
	if err == nil && h.Type == binlog.FormatEvent {
		d.format, err = binlog.ParseFormat(event)
	}
	if err == nil {
		event, err = d.format.StripChecksum(event)
	}
	if err != nil {
		return writeFailure(err)
	}
	switch h.Type {
	case binlog.HeartbeatEvent:
		return d.checkHeartbeat(h, string(event[binlog.HeaderSize:]))
	case binlog.RotateEvent:
		return d.queueRotate(event)
	}
	if err := d.advance(h); err != nil {
		return err
	}
	own := h.ServerID == uint32(d.options.Variables.Number("server_id")) && !d.options.SameServerID
	if d.ignored = own || h.Type != binlog.FormatEvent && slices.Contains(d.ignoredIDs, h.ServerID); d.ignored {
		return nil
	}
	d.trackGTID(h, event)
	if h.Type == binlog.ExecuteLoadEvent && d.format.IsFromRC1() { // true for any cluster too, but a cluster logs only rows
		binlog.SetFlags(event, h.Flags|binlog.FlagLoadedByRC1)
	}
	if d.batch = append(d.batch, event...); h.Type == binlog.XIDEvent || h.Type == binlog.PayloadEvent {
		d.xidEnd = len(d.batch)
	}
	return nil
}

// advance moves the position past an event. If the event's recorded end position is wrong, the stream is not at an
// event boundary or the master's file is damaged.
func (d *dump) advance(h binlog.Header) error {
	if h.End == 0 && (h.Type == binlog.FormatEvent || h.Flags&binlog.FlagArtificial != 0) {
		return nil
	}
	end := d.position.Offset + uint64(h.Size)
	gap := h.End - uint32(end) // positions wrap at 4 GiB
	switch {
	case h.End == 0:
	case d.newer && gap < 1<<31:
		end += uint64(gap)
	case gap != 0:
		return writeFailure(fmt.Sprintf("the event at %s:%d has %d bytes, but claims to end at %d", d.position.File, d.position.Offset, h.Size, h.End))
	}
	d.position.Offset = end
	return nil
}

// queueRotate starts a relay log file with the event that names the master's file, as MySQL does.
func (d *dump) queueRotate(event []byte) error {
	file, offset, err := binlog.ParseRotate(event)
	if err != nil {
		return writeFailure(err)
	}
	if err := d.flush(); err != nil {
		return err
	}
	if err := d.relay.rotate(); err != nil {
		return writeFailure(err)
	}
	if offset == firstOffset {
		d.arriving = arrivingGroup{}
	}
	d.batch, d.position = append(d.batch, event...), disk.LogPosition{File: file, Offset: offset}
	return nil
}

func (d *dump) checkHeartbeat(h binlog.Header, file string) error {
	d.update(func() { d.heartbeats++ })
	if d.autoPosition && file == d.position.File && uint64(h.End) > d.position.Offset { // the master has skipped transactions that we have
		d.position.Offset, d.ignored = uint64(h.End), true
	}
	if d.newer || file == d.position.File && h.End <= uint32(d.position.Offset) {
		return nil
	}
	return fatalError{errno.New(errno.SlaveHeartbeatFailure,
		fmt.Sprintf("heartbeat is not compatible with local info;the event's data: log_file_name %s log_pos %d", file, h.End))}
}

// flush writes the batch to the relay log, and then acknowledges it.
func (d *dump) flush() error {
	if d.ignored {
		d.batch, d.ignored = binlog.AppendRotate(d.batch, binlog.Header{}, d.position.File, d.position.Offset), false
	}
	if len(d.batch) > 0 {
		// Advance the received position first, so that the applied position never appears to be ahead of it.
		before := d.master.received
		d.update(func() { d.master.received, d.starved = d.position, false })
		err := d.relay.append(d.batch, d.xidEnd)
		if d.batch, d.xidEnd = d.batch[:0], 0; cap(d.batch) > 2*batchBytesMax {
			d.batch = nil
		}
		if err != nil {
			d.update(func() { d.master.received = before })
			d.ack, d.arriving = nil, arrivingGroup{}
			return writeFailure(err)
		}
		d.mu.Lock()
		for _, id := range d.complete {
			d.retrieved.Add(id)
		}
		d.mu.Unlock()
		d.complete = d.complete[:0]
	}
	if len(d.ack) == 0 {
		return nil
	}
	ack := d.ack
	d.ack = d.ack[:0]
	return d.conn.Send(ack)
}

// makeRoom rotates a full relay log file, and waits while relay_log_space_limit is exceeded. The limit is ignored when
// the SQL thread has nothing left to apply.
func (d *dump) makeRoom(ctx context.Context) error {
	rotates := d.relay.room() <= 0
	limit := d.options.Variables.Number("relay_log_space_limit")
	for limit > 0 && uint64(d.relay.space.Load()) > limit {
		d.mu.Lock()
		starved, inGroup, changed := d.starved, d.inGroup, d.nextChange()
		if d.io.state = stateNoSpace; starved || uint64(d.relay.space.Load()) <= limit {
			d.io.state = stateReceiving
			d.mu.Unlock()
			rotates = rotates || starved && !inGroup // only then can the file be purged
			break
		}
		d.mu.Unlock()
		select {
		case <-changed:
			d.mu.Lock()
			d.io.state = stateReceiving
			d.mu.Unlock()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if !rotates {
		return nil
	}
	if err := d.relay.rotate(); err != nil {
		return writeFailure(err)
	}
	return nil
}
