package sql

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/sql/applier"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An entry with results contains the leader's before image of each changed row. If a follower's row differs, one of the
// two replicas has lost a change, and the follower cannot tell which replica. The follower therefore refuses the entry.
// Only a replica that the operator has declared correct merges such entries, and it lists the rows that they overwrite.

const (
	// ConflictsFile is in the directory of a replica that has merged entries.
	ConflictsFile = "panda-conflicts"
	// conflictsBytesMax limits the size of ConflictsFile. No row is lost, because the repair keeps the replaced
	// directories.
	conflictsBytesMax = 64 << 20
)

// A DisputeError means that an entry conflicts with a follower's rows. The directory is intact, and has none of the
// entry's changes.
type DisputeError struct {
	Index uint64
	Table string
}

func (e *DisputeError) Error() string {
	return fmt.Sprintf("entry %d: the leader had different rows in %s", e.Index, e.Table)
}

// MergeConflicts sets whether the replica merges the entries that conflict with its rows.
func (r *Replica) MergeConflicts(merges bool) { r.merges.Store(merges) }

// AnnounceMerge logs an entry that ends the merged part of the log. Any other replica that reaches this entry has
// missed the operator's decision, and halts.
func (r *Replica) AnnounceMerge() error { return r.announce(&replicaNote{Prevails: true}, nil) }

// isChecked reports whether the rows of a table must match the current entry's before images. There are two exceptions:
// with release 1.0.0-rc1 each replica computes its own results, and timestamps in the MyISAM tables of the mysql
// database differ between replicas.
func (f *follower) isChecked(t *disk.Table) bool { return f.hasResults && t.Transactional() }

// resolveConflict is applier.RowOptions.Conflict.
func (f *follower) resolveConflict(c applier.Conflict) error {
	var change string
	switch {
	case !f.replica.merges.Load():
		return f.refuseEntry(c.Table.Schema, c.Table.Name)
	case c.Before == nil:
		change = "inserted " + describeImage(&c, c.After)
	case c.After == nil:
		change = "deleted " + describeImage(&c, c.Before)
	default:
		change = "changed " + describeImage(&c, c.Before) + " to " + describeImage(&c, c.After)
	}
	return f.dispute(c.Table.Schema, c.Table.Name, "this replica had "+describeImage(&c, c.Own)+", and the leader "+change)
}

func describeImage(c *applier.Conflict, row [][]byte) string {
	if row == nil {
		return "no such row"
	}
	text := []byte{'('}
	for i, value := range row {
		if i > 0 {
			text = append(text, ", "...)
		}
		column := &c.Table.Columns[i]
		if v, t := values.FromColumn(column, c.Form, value, time.UTC), values.TypeOf(column); v.IsNull() {
			text = append(text, "NULL"...)
		} else {
			text = strconv.AppendQuote(text, string(values.AppendText(nil, &v, &t)))
		}
	}
	return string(text) + ")"
}

// dispute refuses the current entry. If the replica merges conflicts, it adds a line to ConflictsFile instead.
func (f *follower) dispute(schema, table, description string) error {
	if f.replica.merges.Load() {
		return f.replica.listConflict(schema + "." + table + ": " + description + "\n")
	}
	return f.refuseEntry(schema, table)
}

// refuseEntry makes Apply return a DisputeError. The details are stored separately, because a statement's error keeps
// only a code.
func (f *follower) refuseEntry(schema, table string) error {
	f.replica.disputedTable = schema + "." + table
	return errno.New(errno.KeyNotFound, table)
}

func (r *Replica) listConflict(line string) error {
	file, err := r.folder.Open(ConflictsFile, dio.Create)
	if err != nil {
		return err
	}
	size, err := file.Size()
	if err == nil && size < conflictsBytesMax {
		if size+int64(len(line)) >= conflictsBytesMax {
			line += "Further conflicts are not listed.\n"
		}
		if _, err = file.WriteAt([]byte(line), size); err == nil {
			err = errors.Join(file.Sync(), r.folder.SyncFolder("."))
		}
	}
	return errors.Join(err, file.Close())
}
