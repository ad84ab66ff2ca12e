package undo

import "github.com/pandabeardb/panda/disk/innodb/page"

// Offsets of the XID in a log's first page (TRX_UNDO_XID_EXISTS, TRX_UNDO_XA_…).
const (
	logHasXID      = logHeader + 20
	logXIDFormat   = logHeader + 46
	logGTRIDLength = logXIDFormat + 4
	logBQualLength = logGTRIDLength + 4
	logXID         = logBQualLength + 4
)

// hasSavedRows is the value at logHasXID of a log with saved rows. That log stays active, so MySQL discards it.
const hasSavedRows = 2

// An XID identifies a prepared transaction to MySQL.
type XID struct {
	Format       uint32
	GTRID, BQual string
}

// Prepare marks a transaction's logs, so that recovery does not roll them back.
func (w *Writer) Prepare(l *Logs, id XID, withSavedRows bool) error {
	l.Prepared, l.HasSavedRows = true, withSavedRows
	return w.modifyHeaders(l, func(p []byte) {
		if p[logHasXID] = hasSavedRows; !withSavedRows {
			p[logHasXID] = 1
			put16(p, segmentState, page.UndoPrepared)
		}
		page.PutUint32(p[logXIDFormat:], id.Format)
		page.PutUint32(p[logGTRIDLength:], uint32(len(id.GTRID)))
		page.PutUint32(p[logBQualLength:], uint32(len(id.BQual)))
		copy(p[logXID:logRecords], id.GTRID+id.BQual)
	})
}

// Unprepare undoes Prepare. It must precede the first Pop, or recovery could keep a part of the transaction.
func (w *Writer) Unprepare(l *Logs) error {
	l.Prepared, l.HasSavedRows = false, false
	return w.modifyHeaders(l, func(p []byte) {
		p[logHasXID] = 0
		put16(p, segmentState, page.UndoActive)
	})
}

// parsePrepared reads what Prepare has written to a log's first page.
func (l *Logs) parsePrepared(p []byte) {
	l.HasSavedRows = p[logHasXID] == hasSavedRows
	l.Prepared = l.HasSavedRows || page.UndoState(p) == page.UndoPrepared
	const partMax = 64
	gtrid, bqual := min(page.Uint32(p[logGTRIDLength:]), partMax), min(page.Uint32(p[logBQualLength:]), partMax)
	l.XID = XID{page.Uint32(p[logXIDFormat:]), string(p[logXID:][:gtrid]), string(p[logXID+gtrid:][:bqual])}
}

func (w *Writer) modifyHeaders(l *Logs, modify func(first []byte)) error {
	for _, log := range [...]*Log{&l.Insert, &l.Update} {
		if !log.Exists() {
			continue
		}
		d, err := w.Pages.Modify(w.System, log.first)
		if err != nil {
			return err
		}
		modify(d.Data)
	}
	return nil
}
