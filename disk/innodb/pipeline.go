package innodb

import (
	"cmp"
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/page"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A pipeline exposes a store's group commit to the binary log and to a slave's applier.
type pipeline struct{ *store }

// Commits returns the stage through which all commits pass, or nil if the engine is read-only.
func (e *Engine) Commits() disk.CommitPipeline {
	if e.store == nil {
		return nil
	}
	return pipeline{e.store}
}

func (p pipeline) SetLog(log disk.CommitLog) {
	p.logPipeline.appending.Lock()
	defer p.logPipeline.appending.Unlock()
	p.writing.Lock()
	defer p.writing.Unlock()
	p.logPipeline.log = nil
	if p.replicatedLog, _ = log.(disk.ReplicatedLog); p.replicatedLog == nil {
		p.logPipeline.log = log.(disk.LocalLog)
	}
}

func (p pipeline) StoredPositions() (log disk.LogPosition, source disk.SourcePosition, err error) {
	system, err := p.engine.system.Get(tablespace.TrxSystemPage)
	if err != nil {
		return log, source, err
	}
	defer system.Release()
	log.File, log.Offset = page.Position(system.Data, page.BinlogPosition)
	source.File, source.Offset = page.Position(system.Data, page.MasterPosition)
	source.Mark = page.ApplierMark(system.Data)
	return log, source, nil
}

func (p pipeline) Commit(o disk.CommitOptions) error {
	t, err := p.engine.Begin(disk.TransactionOptions{})
	if err != nil {
		return err
	}
	return t.CommitWith(o)
}

func (p pipeline) Sync() error { return p.log.Sync() }

func (p pipeline) Pause(do func(store func(disk.LogPosition) error) error) error {
	p.defining.Lock()
	defer p.defining.Unlock()
	p.logPipeline.appending.Lock()
	defer p.logPipeline.appending.Unlock()
	p.logPipeline.completing.Lock()
	defer p.logPipeline.completing.Unlock()
	p.writing.Lock()
	defer p.writing.Unlock()
	if err := cmp.Or(p.fatalError(), p.logPipeline.doubt, p.log.Sync()); err != nil {
		return err
	}
	return do(func(end disk.LogPosition) error {
		m, err := p.startMtr(nil)
		if err != nil {
			return err
		}
		defer m.Drop()
		if err = m.storePosition(page.BinlogPosition, end, 0); err != nil {
			return err
		}
		m.durability = redoSynced
		return m.commit(nil)
	})
}

var errLogNameTooLong = errors.New("the name of the binary log file is too long")

// storePosition writes a position into the transaction system page. `mark` is stored only with page.MasterPosition.
func (m *mtr) storePosition(field page.PositionField, at disk.LogPosition, mark uint64) error {
	if len(at.File) > page.PositionNameMax {
		return errLogNameTooLong
	}
	d, err := m.Patch(m.store.engine.system, tablespace.TrxSystemPage)
	if err != nil {
		return err
	}
	d.LoadPositions()
	page.SetPosition(d.Data, field, at.File, at.Offset)
	if field == page.MasterPosition {
		page.SetApplierMark(d.Data, mark)
	} else if log := m.store.replicatedLog; log != nil {
		page.SetReplicaIndex(d.Data, log.Index())
	}
	return nil
}

// CommitWith is Commit with a record for the commit log, or with a slave's position.
func (t *Transaction) CommitWith(o disk.CommitOptions) error {
	switch {
	case o.Record == nil && o.Source == nil:
		t.Options.DelayedSync = t.Options.DelayedSync || o.DelayedSync
		return t.Commit()
	case t.Ended != nil:
		return errors.Join(t.Ended, t.Rollback())
	case t.store == nil:
		return disk.ErrReadOnly
	}
	t.Options.DelayedSync = t.Options.DelayedSync || o.DelayedSync
	return t.commit(o.Record, o.Source)
}
