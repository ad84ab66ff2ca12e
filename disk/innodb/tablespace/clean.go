package tablespace

import (
	"errors"
	"fmt"
	"io/fs"
	"math"

	"github.com/pandabeardb/panda/disk/buffer"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb/page"
)

// CheckClean returns nil after a clean shutdown, and otherwise the reason why the tables may not be in their last
// committed state. The callback canRollBack, if not nil, gets the first page of each unfinished transaction's undo log,
// and reports whether that transaction is acceptable.
func (s *Space) CheckClean(folder dio.FS, canRollBack func(first []byte) bool) error {
	flushed, err := s.FlushLSN()
	if err != nil {
		return err
	}
	checkpoint, err := readCheckpoint(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return s.checkTransactions(flushed, canRollBack) // deleting the log files requires a clean shutdown
	}
	switch {
	case err != nil:
		return err
	case checkpoint.LSN != flushed:
		return fmt.Errorf("%w: %s was last closed at LSN %d, but the log's checkpoint is at LSN %d", ErrUnclean, s.Name(), flushed, checkpoint.LSN)
	}
	more, err := hasRedoAfter(folder, checkpoint)
	if err != nil {
		return err
	}
	if more {
		return fmt.Errorf("%w: the log has changes after its last checkpoint, %d", ErrUnclean, checkpoint.LSN)
	}
	return s.checkTransactions(math.MaxUint64, canRollBack)
}

// FlushLSN returns the LSN at which the system tablespace was last shut down cleanly.
func (s *Space) FlushLSN() (uint64, error) {
	first, err := s.Get(0)
	if err != nil {
		return 0, err
	}
	defer first.Release()
	return page.FlushLSN(first.Data), nil
}

const firstLog = "ib_logfile0"

func readCheckpoint(folder dio.FS) (newest page.Checkpoint, err error) {
	f, err := folder.Open(firstLog, dio.ReadOnly)
	if err != nil {
		return newest, err
	}
	defer f.Close()
	head := make([]byte, page.LogHead)
	if _, err = f.ReadAt(head, 0); err != nil {
		return newest, err
	}
	found := false
	for _, at := range page.CheckpointOffsets {
		if c, ok := page.ParseCheckpoint(head[at : at+page.LogBlock]); ok && (!found || c.Number > newest.Number) {
			newest, found = c, true
		}
	}
	if !found {
		return newest, fmt.Errorf("%w: %s has no checkpoint", ErrUnclean, firstLog)
	}
	return newest, nil
}

// hasRedoAfter reports whether redo records follow a checkpoint.
func hasRedoAfter(folder dio.FS, c page.Checkpoint) (bool, error) {
	offset, block := c.Offset/page.LogBlock*page.LogBlock, make([]byte, page.LogBlock)
	for i, hasRead := 0, false; ; i++ {
		f, err := folder.Open(fmt.Sprintf("ib_logfile%d", i), dio.ReadOnly)
		if hasRead && errors.Is(err, fs.ErrNotExist) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		size, err := f.Size()
		for ; err == nil && offset < size; offset, hasRead = offset+page.CheckpointWrap, true {
			_, err = f.ReadAt(block, offset)
			if head, ok := page.ParseLogBlock(block); err == nil && ok && head.Number == page.LogNumber(c.LSN) {
				f.Close()
				return head.Length > int(c.LSN%page.LogBlock), nil
			}
		}
		if f.Close(); err != nil {
			return false, err
		}
		offset -= size
	}
}

// checkTransactions looks for transactions that are neither committed nor rolled back. Prepared XA transactions can
// survive a clean shutdown. The check also fails if a page that it reads has an LSN above `newest`.
func (s *Space) checkTransactions(newest uint64, canRollBack func([]byte) bool) error {
	get := func(no uint32) (*buffer.Page, error) {
		p, err := s.Get(no)
		if err == nil && page.LSN(p.Data) > newest {
			p.Release()
			err = fmt.Errorf("%w: page %d of %s was written after the last clean shutdown, and the redo log %s is missing", ErrUnclean, no, s.Name(), firstLog)
		}
		return p, err
	}
	p, err := get(TrxSystemPage)
	if err != nil {
		return err
	}
	segments := page.RollbackSegments(p.Data)
	p.Release()
	for _, no := range segments {
		if p, err = get(no); err != nil {
			return err
		}
		logs := page.UndoLogs(p.Data)
		p.Release()
		for _, no := range logs {
			if p, err = get(no); err != nil {
				return err
			}
			state, accepted := page.UndoState(p.Data), canRollBack != nil && canRollBack(p.Data)
			p.Release()
			switch {
			case state == page.UndoActive && !accepted:
				return fmt.Errorf("%w: a transaction was not finished", ErrUnclean)
			case state == page.UndoPrepared && !accepted:
				return ErrPrepared
			}
		}
	}
	return nil
}
