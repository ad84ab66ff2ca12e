package sql

import (
	"errors"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// createWithRows executes CREATE TABLE … START TRANSACTION, as which MySQL 8 logs CREATE TABLE … SELECT. An applier passes
// the row events with the statement. A client sends them afterwards, in the transaction that the statement begins.
func (s schemaChange) createWithRows(d *ddl.Builder) error {
	source, err := s.createFromDefinition(d, false)
	if err != nil {
		return err
	}
	if err = s.beforeReplicatedWrite(source); err == nil && s.binlog != nil {
		err = s.binlog.Opened(source, false)
	}
	if err == nil {
		s.txn.Begin(false) // Begin can fail only if it takes a snapshot
		err = s.inTransaction(func() error { return s.insertLoggedRows(source) })
	}
	if err == nil {
		err = s.txn.Commit()
	}
	if err != nil {
		s.txn.Abort()
		return errors.Join(err, s.dropUnfinishedTable(source, false))
	}
	if s.client.replicator == nil {
		s.txn.Begin(false)
	}
	return s.server.syncCommits() // the table is durable already
}

func (s schemaChange) insertLoggedRows(source *planner.Source) error {
	r := s.client.replicator
	if r == nil || r.loadFile == nil {
		return nil
	}
	if r.running.End != nil {
		s.txn.CarrySource(*r.running.End, false)
	}
	rows := applier.NewRowApplier(newTableHost{r.rowHost, source}, applier.RowOptions{Variables: s.server.variables})
	err := binlog.ReadEvents(r.loadFile, func(event []byte) error {
		_, err := rows.Add(event)
		return err
	})
	if err != nil {
		return err
	}
	return rows.Flush()
}

// A newTableHost applies row events within the statement that creates their table.
type newTableHost struct {
	rowHost
	table *planner.Source
}

func (h newTableHost) RunRows(_ binlog.Header, _ uint16, do func() error) error { return do() }
func (h newTableHost) OpenForRows(_, _ string) (*planner.Source, error)         { return h.table, nil }
func (h newTableHost) BeforeRows(*planner.Source) error                         { return nil }
