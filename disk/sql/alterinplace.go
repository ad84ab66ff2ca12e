package sql

import (
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An inPlaceAlterer is a Directory that changes a table's definition and indexes without copying its rows.
type inPlaceAlterer interface {
	CanAlterInPlace(r disk.OpenTable, now *disk.Table) bool
	BeginIndexBuild(r disk.OpenTable, now *disk.Table, o disk.TransactionOptions) datadir.IndexBuild
	AlterInPlace(old, now *disk.Table, build datadir.IndexBuild) error
}

// renameInPlaceBytes is the size that a table must reach for its columns to be renamed in place. A smaller table is
// copied, so that the client gets the same row count as from MySQL.
const renameInPlaceBytes = 1 << 20

// inPlaceAlterer returns the Directory that can alter a permanent table in place, or nil if the table must be copied.
func (p *alterPlan) inPlaceAlterer() inPlaceAlterer {
	source, d, changes, q := p.source, p.definition, p.changes, p.statement
	dir, ok := p.session.server.tables.Dir.(inPlaceAlterer)
	if !ok || !isInnoDB(source.Table) || q.Ignore || !d.KeepsColumnOrder() || d.Recomputes(source.Table) {
		return nil
	}
	old := *source.Table
	if source.Rows.Bytes() >= renameInPlaceBytes || p.session.evalSession.Personality.AltersOnline() {
		old.Columns = slices.Clone(old.Columns)
		changes = ddl.WithoutRenames(changes, &old, &d.Table)
	}
	if !ddl.IsInPlaceAlter(ddl.EffectiveChanges(changes, &old, &d.Table), &q.Options, true) || !dir.CanAlterInPlace(source.Rows, &d.Table) {
		return nil
	}
	return dir
}

// An inPlaceAlter is the alterMethod that builds new indexes while other sessions use the table.
type inPlaceAlter struct {
	plan    *alterPlan // nil on a follower
	session schemaChange
	dir     inPlaceAlterer
	source  *planner.Source
	now     *disk.Table
	indexes datadir.IndexBuild // nil if the new definition adds no index
	step    *definitionStep    // nil unless the session is a leader
}

func (m *inPlaceAlter) build() (err error) {
	s := m.session
	if s.notedSteps() != nil {
		m.step = new(definitionStep)
		if *m.step, err = definitionOf(stepRedefine, m.now, nil); err != nil {
			return err
		}
	}
	m.indexes = s.beginIndexBuild(m.dir, m.source, m.now, func() <-chan struct{} { return s.evalSession.Killed })
	if m.indexes == nil {
		return nil
	}
	return m.describeDuplicate(s.buildIndexes(m.source, m.indexes, m.step))
}

func (m *inPlaceAlter) swap() error {
	if m.plan != nil {
		if err := m.plan.lockForSwap(); err != nil {
			return err
		}
	}
	return m.describeDuplicate(m.session.finishInPlace(m.dir, m.source, m.now, m.indexes, m.step))
}

func (m *inPlaceAlter) discard() error {
	if m.indexes != nil {
		m.indexes.Close() // if Close cannot free the pages, they are freed at the next start
	}
	return nil
}

// describeDuplicate turns the engine's report of a duplicate in a new index into MySQL's error.
func (m *inPlaceAlter) describeDuplicate(err error) error {
	duplicate, ok := errors.AsType[*datadir.DuplicateRowError](err)
	if !ok {
		return err
	}
	x := &m.now.Indexes[duplicate.Index]
	name := m.session.evalSession.Personality.ShownKey(m.source.Name, x.Name)
	return errno.New(errno.DupEntry, values.AppendKey(nil, m.now, x, disk.FormIndex, duplicate.Values, m.session.evalSession.Zone), name)
}

// beginIndexBuild starts building the new indexes. It returns nil if the new definition, `now`, adds no index.
func (s schemaChange) beginIndexBuild(dir inPlaceAlterer, source *planner.Source, now *disk.Table, killed func() <-chan struct{}) datadir.IndexBuild {
	now.Path = source.Table.Path
	wait, _ := s.locks.owner.WaitLimit()
	return dir.BeginIndexBuild(source.Rows, now, disk.TransactionOptions{LockWait: wait, Connection: s.client.ID, Killed: killed})
}

// buildIndexes runs a build until only a little work remains; that work is done under the exclusive lock. It waits
// for other transactions without blocking any session, so that the request for the exclusive lock does not queue behind
// a dump or another long transaction.
func (s schemaChange) buildIndexes(source *planner.Source, build datadir.IndexBuild, step *definitionStep) error {
	awaitFollowers := func() error { return nil }
	if s.sendsSteps() {
		awaitFollowers = s.shareWork(source, nil, step)
	}
	err := s.runIndexBuild(source, build)
	if err == nil {
		err = s.waitForHolders(source, mdl.Exclusive)
	}
	if err == nil {
		err = awaitFollowers()
	}
	if err == nil {
		err = build.CatchUp()
	}
	return err
}

func (s schemaChange) runIndexBuild(source *planner.Source, build datadir.IndexBuild) error {
	err := s.waitForWriters(source)
	if err == nil {
		err = build.Run()
		s.reportAltered()
	}
	return err
}

// waitForWriters waits for the open transactions that have changed a table, since a new log lacks those changes.
func (s schemaChange) waitForWriters(source *planner.Source) error {
	if err := s.waitForHolders(source, mdl.SharedNoWrite); err != nil {
		return err
	}
	return s.withoutCascades(func() error { return nil }, source)
}

func (s schemaChange) waitForHolders(source *planner.Source, mode mdl.Mode) error {
	return s.locks.manager.WaitForHolders(&s.locks.owner, s.locks.keyOf(source.Schema, source.Name), mode)
}

// finishInPlace replaces a table's definition, and records the step. The parameters `build` and `step` may be nil.
func (s schemaChange) finishInPlace(dir inPlaceAlterer, source *planner.Source, now *disk.Table, build datadir.IndexBuild, step *definitionStep) error {
	if err := s.acquireMDL(source.Schema, source.Name, source.Name, mdl.Exclusive); err != nil {
		return err
	}
	return s.withoutCascades(func() error {
		err := s.holdCascades(source.Table)
		if err == nil {
			err = s.server.tables.Redefine(source, func() error { return dir.AlterInPlace(source.Table, now, build) })
		}
		if step == nil {
			return err
		}
		return s.noteStep(*step, err)
	}, source)
}
