package binlog

import (
	"fmt"

	"github.com/pandabeardb/panda/disk/binlog/gtid"
)

const (
	gtidMayHaveStatements = 1 // FLAG_MAY_HAVE_SBR
	gtidLogicalClock      = 2 // LOGICAL_TIMESTAMP_TYPECODE
	gtidTimeSize          = 7
	gtidEventSizeMax      = HeaderSize + 1 + 16 + 8 + 1 + 8 + 8 + gtidTimeSize + 9 + 4
)

// A GTID is the event that precedes each group in the logs of MySQL 5.7 and later.
type GTID struct {
	ID gtid.ID // zero in an AnonymousGTIDEvent
	// Sequence numbers the groups of a file from 1. A slave may begin the group once it has committed the group whose
	// number is LastCommitted.
	LastCommitted, Sequence uint64
	RowsOnly                bool // a slave may apply the group under READ COMMITTED

	// ParseGTID does not read these fields.
	CommittedMicros int64
	OtherBytes      int64 // the group's size in the file, without this event's header and body
	ServerVersion   uint32
}

// AppendGTID appends a GTIDEvent or an AnonymousGTIDEvent.
func AppendGTID(dst []byte, h Header, g *GTID) []byte {
	start, kind, flags := len(dst), GTIDEvent, byte(gtidMayHaveStatements)
	if g.ID.IsZero() {
		kind = AnonymousGTIDEvent
	}
	if g.RowsOnly {
		flags = 0
	}
	dst = append64(append(append(appendHeader(dst, h, kind), flags), g.ID.Source[:]...), uint64(g.ID.Number))
	dst = append64(append64(append(dst, gtidLogicalClock), g.LastCommitted), g.Sequence)
	dst = appendUint(dst, uint64(g.CommittedMicros), gtidTimeSize)
	for at, size := len(dst), 0; size != len(dst)-start; { // the group's size includes the field that holds it
		size = len(dst) - start
		dst = append32(appendPacked(dst[:at], int(g.OtherBytes)+size), g.ServerVersion)
	}
	return endEvent(dst, start)
}

// ParseGTID reads a GTIDEvent or an AnonymousGTIDEvent.
func ParseGTID(event []byte) (g GTID, err error) {
	d := decodeBody(event)
	g.RowsOnly = d.uint8()&gtidMayHaveStatements == 0
	source, number := d.bytes(len(g.ID.Source)), d.uint(8)
	if !d.bad && TypeOfEvent(event) == GTIDEvent {
		g.ID, d.bad = gtid.ID{Source: gtid.UUID(source), Number: int64(number)}, number < 1 || number > gtid.NumberMax
	}
	if len(d.rest) > 16 && d.uint8() == gtidLogicalClock {
		g.LastCommitted, g.Sequence = d.uint(8), d.uint(8)
	}
	return g, d.err(GTIDEvent)
}

// AppendPreviousGTIDs appends the second event of a file, which lists the transactions of all earlier files.
func AppendPreviousGTIDs(dst []byte, h Header, s gtid.Set) []byte {
	h.Flags = FlagIgnorable
	return endEvent(append(appendHeader(dst, h, PreviousGTIDsEvent), s.Encode()...), len(dst))
}

// ParsePreviousGTIDs reads a PreviousGTIDsEvent.
func ParsePreviousGTIDs(event []byte) (gtid.Set, error) {
	s, err := gtid.Decode(decodeBody(event).rest)
	if err != nil {
		err = fmt.Errorf("%w of type %s: %w", ErrCorrupt, PreviousGTIDsEvent, err)
	}
	return s, err
}

// IsGTID reports whether ParseGTID reads events of the type.
func (t EventType) IsGTID() bool { return t == GTIDEvent || t == AnonymousGTIDEvent }
