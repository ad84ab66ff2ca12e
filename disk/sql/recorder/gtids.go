package recorder

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/binlog/gtid"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// withStartTransaction marks a generated CREATE TABLE as a part of the transaction that has the table's rows. The mark
// is a table option, so it precedes the partitions.
func withStartTransaction(text []byte) []byte {
	end := bytes.Index(text, []byte("\n/*!50"))
	if end < 0 {
		end = len(text)
	}
	return slices.Insert(text, end, []byte(" START TRANSACTION")...)
}

// WriteEmpty logs a transaction without changes, which uses up the session's GTID.
func (r *Recorder) WriteEmpty() error {
	return r.write(&binlog.Group{Head: r.appendControl(r.appendControl(nil, beginText), commitText)})
}

// notePublished is called when one of the session's groups is in the log.
func (r *Recorder) notePublished(g *binlog.Group) {
	if r.written = g.End; g.Len() > 0 { // a group without events only carries a batch
		r.GTID = gtid.ID{}
	}
}

// violation applies enforce_gtid_consistency to a statement that cannot be logged as one atomic group.
func (r *Recorder) violation(code errno.Code) error {
	switch g := r.server.Variables; {
	case g.Number("enforce_gtid_consistency") == variables.EnforceGTIDs, !r.GTID.IsZero(), gtid.Mode(g.Number("gtid_mode")).AssignsIDs():
		return errno.New(code)
	case g.Number("enforce_gtid_consistency") == variables.WarnOfGTIDs:
		r.host.Warn("Warning", errno.New(code))
	}
	return nil
}

// checkEngines finds a statement that changes a non-transactional table together with, or after, a transactional one.
func (r *Recorder) checkEngines() error {
	f := &r.footprint
	if f.access&(writesNonTransactional|writesTemporaryNonTransactional) == 0 || f.access&writesTransactional == 0 && !r.pending.changedInnoDB {
		return nil
	}
	if slices.ContainsFunc(f.tables, func(t table) bool {
		return t.changes != 0 && !t.source.Table.Transactional() && (t.kind == Permanent || t.kind == Temporary && !r.unit.rows)
	}) {
		return r.violation(errno.GtidUnsafeNonTransactional)
	}
	return nil
}

// checkCreated checks the new table of CREATE TABLE … SELECT.
func (r *Recorder) checkCreated(source *planner.Source) error {
	if !source.Table.Transactional() {
		return r.violation(errno.GtidUnsafeCreateSelect)
	}
	if r.server.Log.IsNewer() && r.unit.rows && len(r.unit.create.Foreign) > 0 { // a MySQL slave would refuse the statement
		return errno.New(errno.ForeignKeyWithCreateSelect)
	}
	return nil
}

// CheckTemporaryDefinition is called before CREATE or DROP TEMPORARY TABLE.
func (r *Recorder) CheckTemporaryDefinition(nested bool) error {
	if r.Enabled() && r.variables.BinlogFormat == variables.FormatStatement && (nested || r.host.InMultiStatementTransaction()) {
		return r.violation(errno.GtidUnsafeTemporaryTable)
	}
	return nil
}
