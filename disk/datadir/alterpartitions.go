package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
)

// These intents affect only some partitions of a table. They name a partition by the suffix after #P# in its file
// names.
const (
	// intentChangePartitions records the old and the new list of partitions. The operation creates the new partitions,
	// and writes the new .frm file under nextDefinitionSuffix. Replacing the .par file is the commit point.
	intentChangePartitions = "change partitions"
	// intentEmptyPartitions records the partitions to truncate. Writing the intent is the commit point.
	intentEmptyPartitions = "empty partitions"

	nextDefinitionSuffix = ".frm.next"
)

// ChangePartitions gives a closed table the new definition `now`, with the partitions listed in `details`. It creates
// the new partitions, and drops those that are no longer listed, with their rows. The other partitions are untouched.
func (d *Dir) ChangePartitions(now *disk.Table, details *disk.Details) error {
	if err := checkNameLength(now.Name, details.Partitions); err != nil {
		return err
	}
	if len(path.Base(now.Path))+len(nextDefinitionSuffix+tempSuffix) > fileNameMax {
		return ErrNameTooLong
	}
	definition, err := frm.AppendChecked(nil, now)
	if err != nil {
		return err
	}
	old, err := d.readPartitionList(now.Path)
	if err != nil || len(old) == 0 {
		return errors.Join(err, fmt.Errorf("%s: %w", now, ErrNoPartitions))
	}
	list := partitionList(details.Partitions, old[0].Engine)
	added := slices.DeleteFunc(slices.Clone(list), func(p frm.Partition) bool { return slices.Contains(old, p) })
	err = d.eachPartition(added, now.Path, func(_ disk.Definer, part *disk.Table, _ *frm.Partition) error { // fail if the partition already exists, because an undo would drop it
		return fmt.Errorf("%s: %w", part.Path, ErrTableExists)
	})
	if err != nil {
		return err
	}
	if len(added) == 0 {
		d.usePartitionReserve()
	}
	lists := formatPartitionList(old) + "/" + formatPartitionList(list)
	return d.runLoggedPartitionDDL(intentChangePartitions, now.Path, lists, func() error {
		adding := *details
		adding.AddsPartitions = true
		err := d.createEachPartition(now, added, &adding)
		if err == nil {
			err = d.writeAtomically(now.Path+nextDefinitionSuffix, definition)
		}
		if err == nil {
			err = d.writeAtomically(now.Path+".par", frm.AppendPartitions(nil, list))
		}
		if err != nil {
			return err
		}
		return d.finishPartitionChange(now.Path, lists)
	})
}

// finishPartitionChange completes or undoes intentChangePartitions, depending on which partitions the .par file lists.
func (d *Dir) finishPartitionChange(table, lists string) error {
	current, err := d.readPartitionList(table)
	if err != nil || len(current) == 0 {
		return errors.Join(err, fmt.Errorf("%s: %w", table, ErrNoPartitions))
	}
	old, now, _ := strings.Cut(lists, "/")
	if next := table + nextDefinitionSuffix; formatPartitionList(current) != now {
		err = d.removeIfExists(next)
	} else if err = d.renameDurably(next, table+".frm"); errors.Is(err, fs.ErrNotExist) { // an earlier attempt has renamed it
		err = nil
	}
	if err = errors.Join(err, d.removeIfExists(table+nextDefinitionSuffix+tempSuffix)); err != nil {
		return err
	}
	all := partitionList(strings.Fields(old+" "+now), current[0].Engine)
	return d.dropEachPartition(slices.DeleteFunc(all, func(p frm.Partition) bool { return slices.Contains(current, p) }), table)
}

// TruncatePartitions empties some partitions of a closed table. After a crash, either all of them have been emptied, or
// none has. The error may be a PartlyEmptiedError.
func (d *Dir) TruncatePartitions(t *disk.Table, files []string) error {
	if err := d.checkTruncate(t, partitionList(files, "")); err != nil { // once the intent is logged, the truncation cannot be refused
		return err
	}
	d.usePartitionReserve()
	names, mayHaveBegun := strings.Join(files, " "), false
	err := d.runLoggedPartitionDDL(intentEmptyPartitions, t.Path, names, func() error {
		mayHaveBegun = true
		return d.emptyPartitions(t.Path, names)
	})
	if err != nil && mayHaveBegun {
		return PartlyEmptiedError{err}
	}
	return err
}

// emptyPartitions does the work of intentEmptyPartitions.
func (d *Dir) emptyPartitions(table, files string) error {
	t, err := d.Definition(Name{Path: table, Table: path.Base(table)})
	if err != nil || t.RowEngine() == disk.Archive { // earlier releases logged the intent before ARCHIVE refused it
		return err
	}
	t.Path = table
	return d.truncateEachPartition(t, partitionList(strings.Fields(files), disk.EngineName(t.PartitionsEngine)))
}

func partitionList(files []string, engine string) (list []frm.Partition) {
	for _, file := range files {
		list = append(list, frm.Partition{File: file, Engine: engine})
	}
	return list
}

// formatPartitionList joins the names with spaces, which cannot occur in file names.
func formatPartitionList(list []frm.Partition) string {
	files := make([]string, len(list))
	for i, p := range list {
		files[i] = p.File
	}
	return strings.Join(files, " ")
}
