package binlog

import "bytes"

// XA returns the verb and the transaction's name if the query is one of the XA statements that MySQL logs.
func (q *Query) XA() (verb, xid string) {
	rest, ok := bytes.CutPrefix(q.Text, []byte("XA "))
	if !ok {
		return "", ""
	}
	first, rest, _ := bytes.Cut(rest, []byte(" "))
	return string(first), string(rest)
}

// ParseXAPrepare reads an XAPrepareEvent, which ends the group that XA START began.
func ParseXAPrepare(event []byte) (onePhase bool, err error) {
	d := decodeBody(event)
	onePhase = d.uint8() != 0
	return onePhase, d.err(XAPrepareEvent)
}

// A Boundary finds the end of one group, without applying it.
type Boundary struct {
	query         Query
	inTransaction bool
}

// Reset prepares for the next group.
func (b *Boundary) Reset() { b.inTransaction = false }

// IsEnd takes the group's events in order, and reports whether an event is the last.
func (b *Boundary) IsEnd(event []byte) bool {
	switch TypeOfEvent(event) {
	case XIDEvent, XAPrepareEvent, PayloadEvent, IncidentEvent:
		return true
	case QueryEvent:
		q := &b.query
		if q.Parse(event) != nil {
			return false
		}
		verb, _ := q.XA()
		b.inTransaction = b.inTransaction || q.IsBegin() || verb == "START"
		return !b.inTransaction || q.IsCommit() || q.IsRollback()
	}
	return false
}
