package undo

import (
	"slices"

	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// Logs are the undo logs of one transaction.
type Logs struct {
	TrxID                  uint64
	Insert, Update         Log
	Prepared, HasSavedRows bool // see Writer.Prepare
	XID                    XID  // set by Recover
}

// Found lists the undo logs of this package that Recover finds in a system tablespace.
type Found struct {
	Rollback uint32 // the rollback segment's page
	Active   []Logs // of transactions that have not ended
	History  []Log  // to be purged, oldest first
}

// IsOurs reports whether a segment has a single log that this package wrote. p is the segment's first page.
func IsOurs(p []byte) bool {
	return page.TypeOf(p) == page.TypeUndo && get16(p, segmentLastLog) == logHeader && get16(p, logNext) == 0 && get64(p, logMark) == get64(p, logTrxID)^mark
}

// Recover finds the undo logs in a system tablespace.
func Recover(system *tablespace.Space) (found Found, err error) {
	p, err := system.Get(tablespace.TrxSystemPage)
	if err != nil {
		return found, err
	}
	segments := page.RollbackSegments(p.Data)
	p.Release()
	if len(segments) == 0 {
		return found, ErrCorrupt
	}
	found.Rollback = segments[0]
	if p, err = system.Get(found.Rollback); err != nil {
		return found, err
	}
	defer p.Release()
	for slot := range rollbackSlotCount {
		if no := page.Uint32(p.Data[rollbackSlots+4*slot:]); no != page.None && no != 0 {
			if err = found.addActive(system, no, slot); err != nil {
				return found, err
			}
		}
	}
	if err = found.addHistory(system, p.Data[rollbackHistory:]); err == nil && found.hasCycle() {
		err = ErrCorrupt
	}
	return found, err
}

// hasCycle reports whether the history list has a cycle, which would make the purge free a log twice.
func (f *Found) hasCycle() bool {
	firsts := map[uint32]bool{}
	for _, l := range f.History {
		firsts[l.first] = true
	}
	return len(firsts) < len(f.History)
}

func parseLog(p []byte, slot int) Log {
	return Log{first: page.Number(p), last: page.LastNode(p[segmentPages:]).Page, slot: slot, insert: get16(p, pageKind) == kindInsert,
		Pages: int(page.Uint32(p[segmentPages:])), NeedsPurge: get16(p, logNeedsPurge) != 0}
}

func (f *Found) addActive(system *tablespace.Space, no uint32, slot int) error {
	p, err := system.Get(no)
	if err != nil {
		return err
	}
	defer p.Release()
	state := page.UndoState(p.Data)
	if !IsOurs(p.Data) || state != page.UndoActive && state != page.UndoPrepared {
		return nil
	}
	id := get64(p.Data, logTrxID)
	at := slices.IndexFunc(f.Active, func(l Logs) bool { return l.TrxID == id })
	if at < 0 {
		at, f.Active = len(f.Active), append(f.Active, Logs{TrxID: id})
	}
	f.Active[at].parsePrepared(p.Data)
	l := parseLog(p.Data, slot)
	if l.insert {
		f.Active[at].Insert = l
	} else {
		f.Active[at].Update = l
	}
	return l.checkPages(system)
}

// checkPages verifies that the way back from a log's last page leads to its first. Otherwise a rollback would undo the
// changes of another transaction.
func (l *Log) checkPages(system *tablespace.Space) error {
	for no, left := l.last, system.Pages(); no != l.first; left-- {
		if no == page.None || left == 0 {
			return ErrCorrupt
		}
		p, err := system.Get(no)
		if err != nil {
			return err
		}
		no = page.Uint32(p.Data[pageNode:])
		p.Release()
	}
	return nil
}

// addHistory collects the newest logs of the history list, stopping at the first log that MySQL wrote.
func (f *Found) addHistory(system *tablespace.Space, list []byte) error {
	node := page.FirstNode(list)
	for left := min(page.Uint32(list), system.Pages()); left > 0 && node.Page != page.None && node.Offset == logHistoryNode; left-- {
		p, err := system.Get(node.Page)
		if err != nil {
			return err
		}
		if node.Page = page.None; IsOurs(p.Data) && page.UndoState(p.Data) == stateToPurge {
			f.History = append(f.History, parseLog(p.Data, -1))
			node = page.NextNode(p.Data[logHistoryNode:])
		}
		p.Release()
	}
	slices.Reverse(f.History)
	return nil
}
