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

// An entry with results has each changed row as the leader had it. If a follower has that row in another state, one of the
// two has lost a change, and the follower cannot tell which. It therefore refuses the entry. Only a replica that the operator
// has declared right merges such entries, and lists what they displace.

const (
	// ConflictsFile is in the directory of a replica that has merged entries.
	ConflictsFile = "panda-conflicts"
	// conflictsBytesMax bounds that file. The directories that the repair sets aside have all rows.
	conflictsBytesMax = 64 << 20
)

// A DisputeError says that an entry does not fit a follower's rows. The directory is intact, and has none of its changes.
type DisputeError struct {
	Index uint64
	Table string
}

func (e *DisputeError) Error() string {
	return fmt.Sprintf("entry %d: the leader had other rows in %s", e.Index, e.Table)
}

// MergeConflicts decides whether the replica merges the entries that do not fit its rows.
func (r *Replica) MergeConflicts(merges bool) { r.merges.Store(merges) }

// AnnounceMerge ends the merged part of the log. A replica that reaches this entry has missed the operator's decision, and halts.
func (r *Replica) AnnounceMerge() error { return r.announce(&replicaNote{Prevails: true}, nil) }

// isChecked reports whether the rows of a table must be as the current entry describes them. Release 1.0.0-rc1 has each
// replica compute its own, and the MyISAM tables of the mysql database have times that differ.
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

// dispute refuses the current entry, unless the replica merges. Then it adds a line to the ConflictsFile.
func (f *follower) dispute(schema, table, description string) error {
	if f.replica.merges.Load() {
		return f.replica.listConflict(schema + "." + table + ": " + description + "\n")
	}
	return f.refuseEntry(schema, table)
}

// refuseEntry makes Apply return a DisputeError. The error of a statement keeps only a code.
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
