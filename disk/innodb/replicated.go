package innodb

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// commitReplicated commits a batch through a disk.ReplicatedLog. The log's Append is the commit point, so the redo is not
// synced, and a failure afterwards cannot be reported as a rollback. logPipeline.appending is held.
//
// The files grow before Append, so a full disk normally fails the batch cleanly. But their free pages are not reserved. If
// other mini-transactions take them during Append and the disk is full, the result is disk.ErrCommitUnknown, and the replica
// halts, as a follower with a full disk does.
func (s *store) commitReplicated(batch []*commitRequest) error {
	log, err := s.replicatedLog, checkUnlogged(batch)
	if err == nil {
		err = s.draftBatch(batch)
	}
	if err != nil {
		return err
	}
	for _, c := range slices.Backward(batch) {
		if c.source != nil {
			log.NoteSource(*c.source)
			break
		}
	}
	end, err := s.logPipeline.append(log, batch)
	if err != nil {
		return err
	}
	if err = s.commitAppended(batch, end); err == errBatchTooLarge { // the drafts were dropped, and the pages have changed
		err = s.spillAndCommit(batch, end)
	}
	for _, c := range batch {
		c.bufferedTo = 0
	}
	if err == nil {
		err = s.checkLog(s.log.Flush())
		s.log.SyncSoon()
	}
	if err != nil {
		log.Abandon(err)
		return errors.Join(disk.ErrCommitUnknown, err)
	}
	log.Publish()
	return nil
}

// spillAndCommit commits an appended batch that does not fit in one mini-transaction.
func (s *store) spillAndCommit(batch []*commitRequest, end disk.LogPosition) error {
	for _, c := range batch {
		if c.t.load != nil {
			continue
		}
		if err := c.t.spill(); err != nil {
			return err
		}
		c.rows = nil
	}
	return s.commitAppended(batch, end)
}

// checkUnlogged refuses a commit that changes rows without a commit record, unless the rows belong to the copy that
// ALTER TABLE fills.
func checkUnlogged(batch []*commitRequest) error {
	for _, c := range batch {
		if c.record != nil {
			continue
		}
		tables := slices.Collect(maps.Values(c.t.spilledTo))
		for _, row := range c.rows {
			tables = append(tables, row.EngineTable().(*tableState))
		}
		for _, l := range tables {
			if !disk.IsAlterCopy(l.table.Name) {
				return fmt.Errorf("%s: %w", l.table, disk.ErrBypassesLog)
			}
		}
	}
	return nil
}

// StoredIndex implements disk.ReplicatedPipeline.
func (p pipeline) StoredIndex() (index uint64, ok bool, err error) {
	system, err := p.engine.system.Get(tablespace.TrxSystemPage)
	if err != nil {
		return 0, false, err
	}
	defer system.Release()
	index, ok = page.ReplicaIndex(system.Data)
	return index, ok, nil
}

// TableID returns a table's ID in the dictionary, or 0. The ID does not change when the table is renamed.
func (e *Engine) TableID(path string) uint64 {
	if entry := e.dictionaryEntry(path); entry != nil {
		return entry.id
	}
	return 0
}
