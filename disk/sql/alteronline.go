package sql

import (
	"errors"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// An onlineCopy is a copyAlter during which the table can change: by other sessions' writes, or only by cascades if the
// statement's lock keeps writers out. It copies a snapshot, and then copies each row again that the table's ChangeLog
// names. Only the last round runs under the exclusive lock.
type onlineCopy struct{ *copyAlter }

const (
	// The rounds end when one has had few rows, or when it is clear that the writers are faster.
	lastRoundRows   = 256
	onlineRoundsMax = 32
	rowsPerCommit   = 200 // in a round
)

func (c *onlineCopy) build() (err error) {
	s := c.session
	c.definition.Details.Lags = true
	c.log, err = datadir.BeginChangeLog(c.source.Rows, disk.TransactionOptions{LockWait: s.variables.RowLockWait, Connection: s.client.ID,
		Killed: func() <-chan struct{} { return s.evalSession.Killed }})
	if err == nil {
		err = s.waitForWriters(c.source)
	}
	if err == nil {
		err = c.createAndFill()
	}
	if err == nil {
		err = s.waitForHolders(c.source, mdl.Exclusive) // see buildIndexes
	}
	for round, rows := 0, lastRoundRows; err == nil && round < onlineRoundsMax && rows >= lastRoundRows; round++ {
		rows, err = c.catchUp(false)
	}
	return err
}

func (c *onlineCopy) swap() error {
	err := c.session.acquireMDL(c.source.Schema, c.source.Name, c.source.Name, mdl.Exclusive)
	if err == nil {
		err = c.log.Freeze()
	}
	if err == nil {
		_, err = c.catchUp(false)
	}
	if err == nil {
		_, err = c.catchUp(true)
	}
	if err = firstError(err, c.rereadCounter()); err != nil {
		return err
	}
	if counter, ok := c.made.Rows.(disk.AutoIncrementer); ok && c.definition.Details.AutoIncrement > 1 {
		counter.AdvancePast(c.definition.Details.AutoIncrement - 1)
	}
	if c.isSummed() {
		c.noted.step.Sum = c.noted.sum.String()
	}
	return c.copyAlter.swap()
}

func (c *onlineCopy) discard() error {
	if c.log != nil {
		c.log.Close()
	}
	return c.copyAlter.discard()
}

func (c *onlineCopy) isSummed() bool { return c.noted != nil && c.noted.summed }

// catchUp runs one round. A row may have the same unique key as an outdated row of the copy. It is then left to the next
// round, unless `current` says that no outdated row remains.
func (c *onlineCopy) catchUp(current bool) (rows int, err error) {
	s := c.session
	defer func(mode eval.Mode) { s.evalSession.Mode = mode }(s.evalSession.Mode)
	s.evalSession.Mode = c.mode
	w, err := s.openWriter(s.newEvalContext(s.newPlanner(nil), nil), c.made, c.made.Name, mdl.SharedWrite, false)
	if err != nil {
		return 0, err
	}
	done := 0
	rows, err = c.log.Drain(func(key [][]byte, row *disk.Row) error {
		err := c.replaceRow(w, key, row)
		if refused, ok := errors.AsType[*errno.Error](err); ok && refused.Code == errno.DupEntry && !current {
			c.log.Add(key)
			err = nil
		}
		if done++; err == nil && done%rowsPerCommit == 0 {
			err = s.txn.Commit()
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return rows, s.txn.Commit()
}

// replaceRow gives the copy the current version of a row, which is nil if the row has been deleted.
func (c *onlineCopy) replaceRow(w *dml.Writer, key [][]byte, row *disk.Row) error {
	old, err := c.session.lockCopiedRow(c.made, key)
	if old != nil {
		if err = c.session.txn.Delete(c.made.Rows, old); c.isSummed() {
			c.noted.sum.remove(c.made, old)
		}
	}
	if err != nil || row == nil {
		return err
	}
	if err = w.CopyRow(c.source, row, c.definition.Origin); err != nil || !c.isSummed() {
		return err
	}
	if row, err = c.session.lockCopiedRow(c.made, key); row == nil {
		return firstError(err, errCannotFollow)
	}
	c.noted.sum.add(c.made, row)
	return nil
}

// lockCopiedRow returns the row of a copy that has a primary key, or nil.
func (s schemaChange) lockCopiedRow(made *planner.Source, key [][]byte) (*disk.Row, error) {
	rows, err := s.txn.Scan(made.Rows, &disk.Scan{Index: 0, Low: key, High: key}, disk.LockExclusive)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	row, err := rows.Next()
	if row == nil {
		return nil, err
	}
	return row.Clone(nil), nil
}
