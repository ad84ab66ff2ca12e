package page

// Offsets of the fields that are read from the transaction system page and the rollback segment pages.
const (
	trxSegments      = DataOffset + 18
	trxSegmentsMax   = 128
	rollbackSlots    = DataOffset + 34
	rollbackSlotsMax = 1024
	undoState        = DataOffset + 18
)

// States of an undo log (TRX_UNDO_…).
const (
	UndoActive   = 1
	UndoPrepared = 5
)

// unreadableSegment is a page number beyond the end of any system tablespace.
const unreadableSegment = None - 1

// FenceOlderReleases makes the last slot for a rollback segment point to no page. Releases of panda that do not check
// the file format tag then fail to open the tablespace. Panda itself uses only the first rollback segment.
func FenceOlderReleases(p []byte) {
	slot := p[trxSegments+8*(trxSegmentsMax-1):]
	PutUint32(slot, 0)
	PutUint32(slot[4:], unreadableSegment)
}

// RollbackSegments returns the header pages of the rollback segments.
func RollbackSegments(p []byte) (pages []uint32) {
	for i := range trxSegmentsMax {
		at := trxSegments + 8*i
		if space, no := u32(p, at), u32(p, at+4); space == 0 && no != None && no != 0 && no != unreadableSegment {
			pages = append(pages, no)
		}
	}
	return pages
}

// UndoLogs returns the first pages of a rollback segment's undo logs.
func UndoLogs(p []byte) (pages []uint32) {
	for i := range rollbackSlotsMax {
		if no := u32(p, rollbackSlots+4*i); no != None && no != 0 {
			pages = append(pages, no)
		}
	}
	return pages
}

// UndoState returns the state of the undo log whose first page is p.
func UndoState(p []byte) int { return u16(p, undoState) }

const (
	doublewriteAt    = Size - 200 + 10
	doublewriteMagic = 536853855
	doublewritePages = 64 // size of each of the doublewrite buffer's two blocks
)

// InDoublewrite reports whether a page of the system tablespace belongs to the doublewrite buffer. p is the
// transaction system page.
func InDoublewrite(p []byte, no uint32) bool {
	first, second := u32(p, doublewriteAt+4), u32(p, doublewriteAt+8)
	return u32(p, doublewriteAt) == doublewriteMagic && (no-first < doublewritePages || no-second < doublewritePages)
}
