package undo

import (
	"encoding/binary"
	"errors"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// Offsets in every page of a log (TRX_UNDO_PAGE_…), in its first page (TRX_UNDO_…), and in the rollback segment's page
// (TRX_RSEG_…).
const (
	pageKind    = page.DataOffset
	pageStart   = pageKind + 2
	pageFree    = pageStart + 2
	pageNode    = pageFree + 2
	pageRecords = pageNode + 12
	recordsEnd  = page.Size - page.TrailerSize - 10

	segmentState   = pageRecords
	segmentLastLog = segmentState + 2
	segmentHeader  = segmentLastLog + 2
	segmentPages   = segmentHeader + 10

	logHeader      = segmentPages + 16
	logTrxID       = logHeader
	logCommitNo    = logHeader + 8
	logNeedsPurge  = logHeader + 16
	logStart       = logHeader + 18
	logMark        = logHeader + 22 // TRX_UNDO_TABLE_ID, which MySQL reads only for DDL
	logNext        = logHeader + 30
	logHistoryNode = logHeader + 34
	logRecords     = logHeader + 46 + 140 // after the room for an XID

	rollbackHistorySize = page.DataOffset + 4
	rollbackHistory     = page.DataOffset + 8
	rollbackSlots       = page.DataOffset + 34
	rollbackSlotCount   = 1024

	kindInsert, kindUpdate = 1, 2
	stateToPurge           = 4

	// mark is combined with the transaction ID, so that the stored mark becomes invalid when MySQL reuses the header.
	mark = 0x70616e6461756e64
)

var (
	// ErrRecordTooLong means that the old values of a row do not fit in a page.
	ErrRecordTooLong = errors.New("the undo record of the row is too long")
	// ErrNoSlot means that all slots of the rollback segment are in use.
	ErrNoSlot = errors.New("too many large transactions are active")
)

func get16(p []byte, at int) int    { return int(binary.BigEndian.Uint16(p[at:])) }
func put16(p []byte, at, n int)     { binary.BigEndian.PutUint16(p[at:], uint16(n)) }
func get64(p []byte, at int) uint64 { return binary.BigEndian.Uint64(p[at:]) }

// A Log describes an undo log. The zero value means no log. A mini-transaction works on a copy, which takes effect only
// if the mini-transaction commits.
type Log struct {
	first, last uint32
	slot        int // in the rollback segment; -1: the log is on the history list
	insert      bool

	Pages      int
	NeedsPurge bool // one of its records needs purge
}

// Exists reports whether the log has been created.
func (l *Log) Exists() bool { return l.first != 0 }

// A Writer changes undo logs in a mini-transaction.
type Writer struct {
	Pages    *tablespace.Writer
	System   *tablespace.Space
	Rollback uint32 // the rollback segment's page

	encoded []byte
}

func (w *Writer) allocator() *tablespace.Allocator {
	return &tablespace.Allocator{W: w.Pages, Space: w.System}
}

// Create creates the insert or update log of an active transaction.
func (w *Writer) Create(trxID uint64, insert bool) (Log, error) {
	a := w.allocator()
	slots := a.At(page.Address{Page: w.Rollback, Offset: rollbackSlots})
	for slot := 0; slot < rollbackSlotCount && a.Err() == nil; slot++ {
		if page.Uint32(slots[4*slot:]) == page.None {
			l, err := w.create(trxID, insert)
			l.slot = slot
			page.PutUint32(slots[4*slot:], l.first)
			return l, err
		}
	}
	if a.Err() != nil {
		return Log{}, a.Err()
	}
	return Log{}, ErrNoSlot
}

// CreateShared creates a log on the history list, for changes that commit in the mini-transaction that makes them.
func (w *Writer) CreateShared(trxID uint64) (Log, error) {
	l, err := w.create(trxID, false)
	if err == nil {
		err = w.Commit(&l, trxID)
	}
	return l, err
}

func (w *Writer) create(trxID uint64, insert bool) (Log, error) {
	a := w.allocator()
	segment := a.CreateSegment()
	if a.Err() != nil {
		return Log{}, a.Err()
	}
	l := Log{slot: -1, insert: insert}
	p, err := w.addPage(a, &l, segment)
	if err != nil {
		return Log{}, err
	}
	put16(p, segmentState, page.UndoActive)
	put16(p, segmentLastLog, logHeader)
	segment.Put(p[segmentHeader:])
	binary.BigEndian.PutUint64(p[logTrxID:], trxID)
	binary.BigEndian.PutUint64(p[logMark:], trxID^mark)
	put16(p, logStart, logRecords)
	return l, nil
}

// addPage appends an empty page to a log.
func (w *Writer) addPage(a *tablespace.Allocator, l *Log, segment page.Segment) ([]byte, error) {
	no, err := a.AllocPage(segment)
	if err != nil {
		return nil, err
	}
	p, start, kind := w.Pages.InitPage(w.System, no, page.TypeUndo).Data, pageRecords, kindUpdate
	if !l.Exists() {
		l.first, start = no, logRecords
		page.NewList(p[segmentPages:])
	} else if l.slot < 0 {
		w.addToHistorySize(a, 1)
	}
	if l.insert {
		kind = kindInsert
	}
	put16(p, pageKind, kind)
	put16(p, pageStart, start)
	put16(p, pageFree, start)
	page.Link(a.At(page.Address{Page: l.first, Offset: segmentPages}), page.Address{Page: no, Offset: pageNode}, a.At)
	l.last, l.Pages = no, l.Pages+1
	return p, a.Err()
}

func (w *Writer) addToHistorySize(a *tablespace.Allocator, pages int) {
	size := a.At(page.Address{Page: w.Rollback, Offset: rollbackHistorySize})
	page.PutUint32(size, page.Uint32(size)+uint32(pages))
}

func segmentOf(a *tablespace.Allocator, l *Log) page.Segment {
	return page.ParseSegment(a.At(page.Address{Page: l.first, Offset: segmentHeader}))
}

// Append adds a record to a log.
func (w *Writer) Append(l *Log, r *Record) (Pointer, error) {
	w.encoded = r.encode(w.encoded[:0])
	size := 2 + len(w.encoded) + 2
	if pageRecords+size > recordsEnd {
		return 0, ErrRecordTooLong
	}
	d, err := w.Pages.Modify(w.System, l.last)
	if err != nil {
		return 0, err
	}
	p := d.Data
	if get16(p, pageFree)+size > recordsEnd {
		a := w.allocator()
		if p, err = w.addPage(a, l, segmentOf(a, l)); err != nil {
			return 0, err
		}
	}
	start := get16(p, pageFree)
	put16(p, start, start+size)
	copy(p[start+2:], w.encoded)
	put16(p, start+size-2, start)
	put16(p, pageFree, start+size)
	if r.NeedsPurge() && !l.NeedsPurge {
		if d, err = w.Pages.Modify(w.System, l.first); err != nil {
			return 0, err
		}
		put16(d.Data, logNeedsPurge, 1)
		l.NeedsPurge = true
	}
	return newPointer(l.insert, l.last, start), nil
}

// Top returns a log's last record and its page. p is nil if the log is empty.
func (w *Writer) Top(l *Log) (p []byte, at Pointer, err error) {
	if !l.Exists() {
		return nil, 0, nil
	}
	d, err := w.Pages.Modify(w.System, l.last)
	if err != nil {
		return nil, 0, err
	}
	free := get16(d.Data, pageFree)
	switch {
	case free < pageRecords || free > recordsEnd:
		return nil, 0, ErrCorrupt
	case free == get16(d.Data, pageStart) && l.last == l.first:
		return nil, 0, nil
	}
	start := get16(d.Data, free-2)
	if start < get16(d.Data, pageStart) || start >= free || get16(d.Data, start) != free {
		return nil, 0, ErrCorrupt
	}
	return d.Data, newPointer(l.insert, l.last, start), nil
}

// Pop removes the record that Top has returned.
func (w *Writer) Pop(l *Log, p []byte, at Pointer) error {
	put16(p, pageFree, at.offset())
	if l.last == l.first || at.offset() > pageRecords {
		return nil
	}
	a := w.allocator()
	previous := a.At(page.Address{Page: page.Uint32(p[pageNode:]), Offset: pageNode})
	if a.Err() == nil && page.NextNode(previous).Page != l.last { // the rollback would continue in another log
		return ErrCorrupt
	}
	pages := a.At(page.Address{Page: l.first, Offset: segmentPages})
	page.Unlink(pages, page.Address{Page: l.last, Offset: pageNode}, a.At)
	a.FreePage(segmentOf(a, l), l.last)
	l.last, l.Pages = page.LastNode(pages).Page, l.Pages-1
	return a.Err()
}

// Commit moves an update log from its slot to the history list. `number` must exceed the numbers of earlier commits.
func (w *Writer) Commit(l *Log, number uint64) error {
	d, err := w.Pages.Modify(w.System, l.first)
	if err != nil {
		return err
	}
	put16(d.Data, segmentState, stateToPurge)
	binary.BigEndian.PutUint64(d.Data[logCommitNo:], number)
	a := w.allocator()
	w.clearSlot(a, l)
	page.LinkFirst(a.At(page.Address{Page: w.Rollback, Offset: rollbackHistory}), page.Address{Page: l.first, Offset: logHistoryNode}, a.At)
	w.addToHistorySize(a, l.Pages)
	return a.Err()
}

func (w *Writer) clearSlot(a *tablespace.Allocator, l *Log) {
	if l.slot >= 0 {
		page.PutUint32(a.At(page.Address{Page: w.Rollback, Offset: rollbackSlots + 4*l.slot}), page.None)
		l.slot = -1
	}
}

// Free removes a log, if it exists, and frees its pages.
func (w *Writer) Free(l Log) error {
	if !l.Exists() {
		return nil
	}
	a := w.allocator()
	if l.slot < 0 {
		page.Unlink(a.At(page.Address{Page: w.Rollback, Offset: rollbackHistory}), page.Address{Page: l.first, Offset: logHistoryNode}, a.At)
		w.addToHistorySize(a, -l.Pages)
	}
	w.clearSlot(a, &l)
	if segment := segmentOf(a, &l); a.Err() == nil {
		a.DropSegment(segment)
	}
	return a.Err()
}

// A Position is a place in a walk through a log, from its first record to its last.
type Position struct {
	Pointer
	previous uint32 // the page that the walk has come from; a page has one predecessor, so no page is entered twice
}

// IsZero reports whether p is the zero value, which Seek returns at the end of a log.
func (p Position) IsZero() bool { return p == Position{} }

// Start returns the position before a log's first record, for Seek.
func (l *Log) Start() Position { return Position{newPointer(false, l.first, 0), page.None} }

// Seek returns the position of the first record at or after the position `from`. p is the page that contains `from`. If
// that page has no further record, Seek returns a position in the next page to seek from, and `found` is false.
func Seek(p []byte, from Position) (at Position, found bool, err error) {
	if page.TypeOf(p) != page.TypeUndo || page.Uint32(p[pageNode:]) != from.previous {
		return at, false, ErrCorrupt
	}
	offset := from.offset()
	if offset == 0 {
		offset = get16(p, logStart)
	}
	if offset < get16(p, pageFree) {
		return Position{newPointer(false, from.Page(), offset), from.previous}, true, nil
	}
	if next := page.NextNode(p[pageNode:]).Page; next != page.None {
		at = Position{newPointer(false, next, pageRecords), from.Page()}
	}
	return at, false, nil
}

// After returns the position after a record that has been parsed from the page p.
func After(p []byte, at Position) Position {
	return Position{newPointer(false, at.Page(), get16(p, at.offset())), at.previous}
}
