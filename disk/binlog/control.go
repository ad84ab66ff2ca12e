package binlog

import "github.com/pandabeardb/panda/disk"

// This file has the small events: those that structure a log, and those that carry the context of the next statement.

// fileNameMax is the longest name of a log file (FN_REFLEN).
const fileNameMax = 511

// AppendRotate appends an event which says that the log continues at an offset of another file.
func AppendRotate(dst []byte, h Header, file string, offset uint64) []byte {
	return endEvent(append(append64(appendHeader(dst, h, RotateEvent), offset), file...), len(dst))
}

// ParseRotate reads a RotateEvent.
func ParseRotate(event []byte) (file string, offset uint64, err error) {
	d := decodeBody(event)
	offset = d.uint(8)
	d.bad = d.bad || len(d.rest) > fileNameMax
	return string(d.rest), offset, d.err(RotateEvent)
}

// AppendStop appends the event that ends a file at shutdown.
func AppendStop(dst []byte, h Header) []byte {
	return endEvent(appendHeader(dst, h, StopEvent), len(dst))
}

// AppendHeartbeat appends the event that an idle master sends. `file` and h.End give the slave's position.
func AppendHeartbeat(dst []byte, h Header, file string) []byte {
	return endEvent(append(appendHeader(dst, h, HeartbeatEvent), file...), len(dst))
}

// AppendXID appends the event that commits a transaction.
func AppendXID(dst []byte, h Header, xid uint64) []byte {
	return endEvent(append64(appendHeader(dst, h, XIDEvent), xid), len(dst))
}

// ParseXID reads an XIDEvent.
func ParseXID(event []byte) (uint64, error) {
	d := decodeBody(event)
	xid := d.uint(8)
	return xid, d.err(XIDEvent)
}

const incidentLostEvents = 1

// AppendIncident appends an event which says that changes are missing from the log. Every slave stops at this event.
func AppendIncident(dst []byte, h Header, message string) []byte {
	return endEvent(appendShortString(append16(appendHeader(dst, h, IncidentEvent), incidentLostEvents), message), len(dst))
}

// ParseIncident reads an IncidentEvent.
func ParseIncident(event []byte) (message string, err error) {
	d := decodeBody(event)
	d.uint16()
	message = string(d.prefixed(1))
	return message, d.err(IncidentEvent)
}

// The kinds of an IntVarEvent.
const (
	LastInsertID = 1
	InsertID     = 2
)

// AppendIntVar appends LAST_INSERT_ID() or the first AUTO_INCREMENT value of the next statement.
func AppendIntVar(dst []byte, h Header, kind uint8, value uint64) []byte {
	return endEvent(append64(append(appendHeader(dst, h, IntVarEvent), kind), value), len(dst))
}

// ParseIntVar reads an IntVarEvent.
func ParseIntVar(event []byte) (kind uint8, value uint64, err error) {
	d := decodeBody(event)
	kind, value = d.uint8(), d.uint(8)
	d.bad = d.bad || kind != LastInsertID && kind != InsertID
	return kind, value, d.err(IntVarEvent)
}

// AppendRand appends the state of RAND() at the beginning of the next statement.
func AppendRand(dst []byte, h Header, seed1, seed2 uint64) []byte {
	return endEvent(append64(append64(appendHeader(dst, h, RandEvent), seed1), seed2), len(dst))
}

// ParseRand reads a RandEvent.
func ParseRand(event []byte) (seed1, seed2 uint64, err error) {
	d := decodeBody(event)
	seed1, seed2 = d.uint(8), d.uint(8)
	return seed1, seed2, d.err(RandEvent)
}

// Values of UserVar.Type (Item_result).
const (
	VarString  = 0
	VarReal    = 1
	VarInt     = 2
	VarDecimal = 4
)

// A UserVar is a user variable that the next statement reads.
type UserVar struct {
	Name      string
	Null      bool
	Type      uint8
	Collation uint32
	Value     []byte // a string; 8 bytes of a number; or a decimal's precision, scale and stored form
	Unsigned  bool
}

// AppendUserVar appends a user variable.
func AppendUserVar(dst []byte, h Header, v *UserVar) []byte {
	start := len(dst)
	dst = append(append32(appendHeader(dst, h, UserVarEvent), uint32(len(v.Name))), v.Name...)
	if v.Null {
		return endEvent(append(dst, 1), start)
	}
	dst = append(append32(append32(append(dst, 0, v.Type), v.Collation), uint32(len(v.Value))), v.Value...)
	flags := byte(0)
	if v.Unsigned {
		flags = 1
	}
	return endEvent(append(dst, flags), start)
}

// ParseUserVar reads a UserVarEvent.
func ParseUserVar(event []byte) (v UserVar, err error) {
	d := decodeBody(event)
	v.Name, v.Null = string(d.prefixed(4)), d.uint8() != 0
	if v.Null {
		return v, d.err(UserVarEvent)
	}
	v.Type, v.Collation, v.Value = d.uint8(), d.uint32(), d.prefixed(4)
	v.Unsigned = len(d.rest) > 0 && d.rest[0]&1 != 0
	switch v.Type {
	case VarString:
	case VarReal, VarInt:
		d.bad = d.bad || len(v.Value) != 8
	case VarDecimal:
		d.bad = d.bad || !disk.SizedDecimal(v.Value).Valid()
	default:
		d.bad = true
	}
	return v, d.err(UserVarEvent)
}

// AppendBeginLoad appends the first block of the file of a LOAD DATA statement.
func AppendBeginLoad(dst []byte, h Header, fileID uint32, data []byte) []byte {
	return endEvent(append(append32(appendHeader(dst, h, BeginLoadEvent), fileID), data...), len(dst))
}

// AppendBlock appends a further block of a LOAD DATA file.
func AppendBlock(dst []byte, h Header, fileID uint32, data []byte) []byte {
	return endEvent(append(append32(appendHeader(dst, h, AppendBlockEvent), fileID), data...), len(dst))
}

// AppendDeleteFile appends an event that discards a LOAD DATA file, because its statement failed.
func AppendDeleteFile(dst []byte, h Header, fileID uint32) []byte {
	return endEvent(append32(appendHeader(dst, h, DeleteFileEvent), fileID), len(dst))
}

// ParseBlock reads a BeginLoadEvent, an AppendBlockEvent or a DeleteFileEvent.
func ParseBlock(event []byte) (fileID uint32, data []byte, err error) {
	d := decodeBody(event)
	fileID = d.uint32()
	return fileID, d.rest, d.err(AppendBlockEvent)
}

// ParseMariaGTID reads a MariaGTIDEvent. The event implies BEGIN unless it precedes a single statement.
func ParseMariaGTID(event []byte) (begins bool, err error) {
	const standalone = 1
	d := decodeBody(event)
	d.bytes(8 + 4) // sequence number, domain
	begins = d.uint8()&standalone == 0
	return begins, d.err(MariaGTIDEvent)
}
