package binlog

import (
	"encoding/binary"
	"errors"
	"fmt"
)

const (
	// Magic is the beginning of every log file.
	Magic = "\xfebin"
	// HeaderSize is the size of the header that all events share.
	HeaderSize = 19
	// EventSizeMax is the largest max_allowed_packet, plus room for the context of a statement of that size.
	EventSizeMax = 1<<30 + 64<<10

	// FlagsOffset is the position of Header.Flags in an event.
	FlagsOffset    = 17
	typeOffset     = 4
	serverIDOffset = 5
	sizeOffset     = 9
	endOffset      = 13
)

// ErrCorrupt means that an event is truncated or that its fields contradict each other.
var ErrCorrupt = errors.New("corrupt event")

// An EventType identifies the layout of an event (Log_event_type).
type EventType uint8

const (
	QueryEvent       EventType = 2
	StopEvent        EventType = 3
	RotateEvent      EventType = 4
	IntVarEvent      EventType = 5
	AppendBlockEvent EventType = 9
	DeleteFileEvent  EventType = 11
	RandEvent        EventType = 13
	UserVarEvent     EventType = 14
	FormatEvent      EventType = 15
	XIDEvent         EventType = 16
	BeginLoadEvent   EventType = 17
	ExecuteLoadEvent EventType = 18
	TableMapEvent    EventType = 19
	WriteRowsEvent   EventType = 23
	UpdateRowsEvent  EventType = 24
	DeleteRowsEvent  EventType = 25
	IncidentEvent    EventType = 26
	HeartbeatEvent   EventType = 27

	// Events of MySQL 5.6 and later.
	IgnorableEvent     EventType = 28
	RowsQueryEvent     EventType = 29
	WriteRowsV2Event   EventType = 30
	UpdateRowsV2Event  EventType = 31
	DeleteRowsV2Event  EventType = 32
	GTIDEvent          EventType = 33
	AnonymousGTIDEvent EventType = 34
	PreviousGTIDsEvent EventType = 35

	// Events of MySQL 5.7 and 8.
	TransactionContextEvent EventType = 36 // of Group Replication, like the next one
	ViewChangeEvent         EventType = 37
	XAPrepareEvent          EventType = 38
	PartialUpdateRowsEvent  EventType = 39
	PayloadEvent            EventType = 40
	TaggedGTIDEvent         EventType = 42

	// Events of MariaDB.
	AnnotateRowsEvent EventType = 160
	CheckpointEvent   EventType = 161
	MariaGTIDEvent    EventType = 162
	GTIDListEvent     EventType = 163
)

var eventTypeNames = map[EventType]string{
	1: "Start_v3", QueryEvent: "Query", StopEvent: "Stop", RotateEvent: "Rotate", IntVarEvent: "Intvar", 6: "Load", 7: "Slave",
	8: "Create_file", AppendBlockEvent: "Append_block", 10: "Exec_load", DeleteFileEvent: "Delete_file", 12: "New_load",
	RandEvent: "RAND", UserVarEvent: "User var", FormatEvent: "Format_desc", XIDEvent: "Xid", BeginLoadEvent: "Begin_load_query",
	ExecuteLoadEvent: "Execute_load_query", TableMapEvent: "Table_map", 20: "Write_rows_event_old", 21: "Update_rows_event_old",
	22: "Delete_rows_event_old", WriteRowsEvent: "Write_rows", UpdateRowsEvent: "Update_rows", DeleteRowsEvent: "Delete_rows",
	IncidentEvent: "Incident", HeartbeatEvent: "Heartbeat", IgnorableEvent: "Ignorable", RowsQueryEvent: "Rows_query",
	WriteRowsV2Event: "Write_rows", UpdateRowsV2Event: "Update_rows", DeleteRowsV2Event: "Delete_rows", GTIDEvent: "Gtid",
	AnonymousGTIDEvent: "Anonymous_Gtid", PreviousGTIDsEvent: "Previous_gtids", XAPrepareEvent: "XA_prepare", PartialUpdateRowsEvent: "Update_rows_partial",
	PayloadEvent: "Transaction_payload", TransactionContextEvent: "Transaction_context", ViewChangeEvent: "View_change", TaggedGTIDEvent: "Gtid_tagged",
	AnnotateRowsEvent: "Annotate_rows", CheckpointEvent: "Binlog_checkpoint", MariaGTIDEvent: "Gtid",
	GTIDListEvent: "Gtid_list", 164: "Start_encryption", 165: "Query_compressed", 166: "Write_rows_compressed_v1",
	167: "Update_rows_compressed_v1", 168: "Delete_rows_compressed_v1",
}

// String returns the name that SHOW BINLOG EVENTS uses.
func (t EventType) String() string {
	if name, ok := eventTypeNames[t]; ok {
		return name
	}
	return "Unknown"
}

// IsRows reports whether events of the type contain row images.
func (t EventType) IsRows() bool {
	return t >= WriteRowsEvent && t <= DeleteRowsEvent || t >= WriteRowsV2Event && t <= DeleteRowsV2Event || t == PartialUpdateRowsEvent
}

// Flags of a Header.
const (
	FlagInUse          = 0x01 // format description: the file was not closed
	FlagThreadSpecific = 0x04 // the statement uses a temporary table or CONNECTION_ID()
	FlagSuppressUse    = 0x08 // the statement needs no default database
	FlagArtificial     = 0x20 // the master generated the event for one slave; it is not in any file
	FlagRelayLog       = 0x40 // the slave wrote the event into its relay log
	FlagIgnorable      = 0x80 // a slave that does not know the type may skip the event

	// FlagNewRules is panda's own. In a cluster's log, it marks a CREATE or ALTER TABLE that did not follow the rules of
	// release 1.0.0-rc1. A cluster follows those rules until all its nodes are upgraded.
	FlagNewRules = 0x4000
	// FlagLoadedByRC1 is panda's own. In a relay log, it marks a LOAD DATA whose master ran release 1.0.0-rc1. The master's
	// format description says so too, but a SQL thread that resumes within the relay log does not read that event.
	FlagLoadedByRC1 = 0x2000
)

// A Header is the beginning of every event.
type Header struct {
	Timestamp uint32
	Type      EventType
	ServerID  uint32 // ID of the server on which the change was first made
	Size      uint32 // size of the whole event
	End       uint32 // the position after the event in the master's file; 0 if the event has no position
	Flags     uint16
}

// ParseHeader reads the header at the beginning of b. b need not hold the whole event.
func ParseHeader(b []byte) (Header, error) {
	if len(b) < HeaderSize {
		return Header{}, fmt.Errorf("%w: the header is truncated", ErrCorrupt)
	}
	h := Header{
		Timestamp: binary.LittleEndian.Uint32(b), Type: EventType(b[typeOffset]), ServerID: binary.LittleEndian.Uint32(b[serverIDOffset:]),
		Size: binary.LittleEndian.Uint32(b[sizeOffset:]), End: binary.LittleEndian.Uint32(b[endOffset:]), Flags: binary.LittleEndian.Uint16(b[FlagsOffset:]),
	}
	if h.Size < HeaderSize || h.Size > EventSizeMax {
		return h, fmt.Errorf("%w: its size is %d", ErrCorrupt, h.Size)
	}
	return h, nil
}

// EndAfter returns h.End as an offset in the file, given the end of an earlier event. The two differ once a large
// transaction has taken the file past 4 GiB.
func (h Header) EndAfter(previous uint64) uint64 {
	wrapsHere := previous >= 1<<31 && h.End < h.Size+checksumSize
	if h.Type != FormatEvent && (wrapsHere || previous >= 1<<32) {
		return previous + uint64(h.End-uint32(previous))
	}
	return uint64(h.End)
}

// SetEnd sets an event's end position.
func SetEnd(event []byte, end uint32) { binary.LittleEndian.PutUint32(event[endOffset:], end) }

// SetFlags sets an event's flags.
func SetFlags(event []byte, flags uint16) { binary.LittleEndian.PutUint16(event[FlagsOffset:], flags) }

// SetSize sets an event's size to the length of the slice.
func SetSize(event []byte) { binary.LittleEndian.PutUint32(event[sizeOffset:], uint32(len(event))) }

// appendHeader begins an event, which endEvent completes.
func appendHeader(dst []byte, h Header, t EventType) []byte {
	dst = append(append32(dst, h.Timestamp), byte(t))
	return append16(append32(append32(append32(dst, h.ServerID), 0), h.End), h.Flags)
}

func endEvent(dst []byte, start int) []byte {
	SetSize(dst[start:])
	return dst
}

func append16(dst []byte, n uint16) []byte { return binary.LittleEndian.AppendUint16(dst, n) }
func append32(dst []byte, n uint32) []byte { return binary.LittleEndian.AppendUint32(dst, n) }
func append64(dst []byte, n uint64) []byte { return binary.LittleEndian.AppendUint64(dst, n) }

// appendUint appends the lowest `width` bytes of n.
func appendUint(dst []byte, n uint64, width int) []byte {
	for i := range width {
		dst = append(dst, byte(n>>(8*i)))
	}
	return dst
}

// appendShortString appends a length-prefixed string of at most 255 bytes.
func appendShortString(dst []byte, s string) []byte {
	s = s[:min(len(s), 255)]
	return append(append(dst, byte(len(s))), s...)
}

// appendPacked appends a length-encoded integer.
func appendPacked(dst []byte, n int) []byte {
	switch {
	case n < 251:
		return append(dst, byte(n))
	case n < 1<<16:
		return append16(append(dst, 252), uint16(n))
	case n < 1<<24:
		return appendUint(append(dst, 253), uint64(n), 3)
	}
	return append64(append(dst, 254), uint64(n))
}

// A decoder reads the fields of an event. After the first read past the end, all reads return zeros.
type decoder struct {
	rest []byte
	bad  bool
}

// decodeBody returns a decoder for what follows an event's header.
func decodeBody(event []byte) decoder {
	d := decoder{rest: event}
	d.bytes(HeaderSize)
	return d
}

func (d *decoder) bytes(n int) []byte {
	if n < 0 || n > len(d.rest) {
		d.rest, d.bad = nil, true
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) uint(width int) (n uint64) {
	for i, b := range d.bytes(width) {
		n |= uint64(b) << (8 * i)
	}
	return n
}

func (d *decoder) uint8() uint8   { return uint8(d.uint(1)) }
func (d *decoder) uint16() uint16 { return uint16(d.uint(2)) }
func (d *decoder) uint32() uint32 { return uint32(d.uint(4)) }

// prefixed reads a string whose length prefix takes `width` bytes.
func (d *decoder) prefixed(width int) []byte { return d.bytes(int(d.uint(width))) }

// packed reads a length-encoded integer of up to EventSizeMax.
func (d *decoder) packed() int {
	switch first := d.uint8(); {
	case first < 251:
		return int(first)
	case first == 252:
		return int(d.uint(2))
	case first == 253:
		return int(d.uint(3))
	case first == 254:
		if n := d.uint(8); n <= EventSizeMax {
			return int(n)
		}
	}
	d.bytes(-1)
	return 0
}

// err returns an error if a field of an event of type t was missing or invalid.
func (d *decoder) err(t EventType) error {
	if d.bad {
		return fmt.Errorf("%w of type %s", ErrCorrupt, t)
	}
	return nil
}

// setString assigns b to *s, without allocating if they are already equal.
func setString(s *string, b []byte) {
	if *s != string(b) {
		*s = string(b)
	}
}
