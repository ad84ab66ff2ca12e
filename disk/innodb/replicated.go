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

// commitReplicated is commitBatch for a disk.ReplicatedLog. The log's Append is the commit point, so the redo is not
// synced, and a failure afterwards cannot be reported as a rollback.
func (s *store) commitReplicated(batch []*commitRequest) error {
	log, records := s.replicatedLog, s.records[:0]
	defer func() {
		clear(records)
		s.records = records
	}()
	var source *disk.SourcePosition
	for _, c := range batch {
		if c.record != nil {
			records = append(records, c.record)
		} else if err := c.checkUnlogged(); err != nil {
			return err
		}
		if c.source != nil {
			source = c.source
		}
	}
	m, err := s.startMtr()
	if err != nil {
		return err
	}
	defer m.Drop()
	m.durability = redoSyncedSoon
	if err = m.applyBatch(batch); err != nil {
		return err
	}
	if source != nil {
		log.NoteSource(*source)
	} else if len(records) == 0 {
		return m.commitBatch(batch, disk.LogPosition{})
	}
	end, err := log.Append(records)
	if err != nil {
		return err
	}
	if err = m.commitBatch(batch, end); err != nil {
		log.Abandon(err)
		return errors.Join(disk.ErrCommitUnknown, err)
	}
	log.Publish()
	return nil
}

// checkUnlogged refuses a commit that changes rows without a commit record, unless the rows belong to the copy that
// ALTER TABLE fills.
func (c *commitRequest) checkUnlogged() error {
	tables := slices.Collect(maps.Values(c.t.spilledTo))
	for _, row := range c.rows {
		tables = append(tables, row.EngineTable().(*tableState))
	}
	for _, l := range tables {
		if !disk.IsAlterCopy(l.table.Name) {
			return fmt.Errorf("%s: %w", l.table, disk.ErrBypassesLog)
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
