package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/myisam"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A partitioned table consists of a .frm file, a list of partitions (.par), and one engine table per partition. DDL
// records one of these intents in the DDL log first. Each operation can be repeated from any point, so the next start
// completes it.
const (
	partitionsSuffix   = " parts"
	intentCreateParts  = intentCreate + partitionsSuffix // complete if the .frm file exists; otherwise everything is removed
	intentDropParts    = intentDrop + partitionsSuffix
	intentRenameParts  = intentRename + partitionsSuffix
	intentReplaceParts = intentReplace + partitionsSuffix // drops the first table, then renames the other
)

// partitionTable returns one partition as a table of its engine.
func partitionTable(t *disk.Table, at string, p *frm.Partition) *disk.Table {
	part := *t
	part.Path, part.Engine, part.Partitions, part.PartitionsEngine = at+partitionSeparator+p.File, p.Engine, nil, 0
	return &part
}

// createPartitions creates a table with the partitions listed in `details`.
func (d *Dir) createPartitions(t *disk.Table, details *disk.Details, definition []byte) error {
	if err := checkNameLength(t.Name, details.Partitions); err != nil {
		return err
	}
	list := partitionList(details.Partitions, disk.EngineName(t.PartitionsEngine))
	if len(list) == 0 {
		return fmt.Errorf("%s: %w", t, ErrNoPartitions)
	}
	if e, err := d.engineFor(partitionTable(t, t.Path, &list[0])); e == nil { // the engine stores no files
		return errors.Join(err, fmt.Errorf("%s: partitions: %w: %s", t, ErrUnsupportedEngine, list[0].Engine))
	}
	return d.runLoggedPartitionDDL(intentCreateParts, t.Path, "", func() error {
		if err := d.writeAtomically(t.Path+".par", frm.AppendPartitions(nil, list)); err != nil {
			return err
		}
		if err := d.createEachPartition(t, list, details); err != nil {
			return err
		}
		return d.writeAtomically(t.Path+".frm", definition)
	})
}

func (d *Dir) createEachPartition(t *disk.Table, list []frm.Partition, details *disk.Details) error {
	for i := range list {
		part := partitionTable(t, t.Path, &list[i])
		engine, err := d.engineFor(part)
		if err == nil {
			err = engine.Create(part, &disk.Details{AutoIncrement: details.AutoIncrement, MayCompress: details.MayCompress, AddsPartitions: details.AddsPartitions})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runLoggedPartitionDDL runs an operation that is either completed or undone after a crash or an error. If neither is
// possible, the table cannot be opened until the next call of this function, or the next start, has completed the
// operation.
func (d *Dir) runLoggedPartitionDDL(kind, table, other string, do func() error) error {
	if err := d.checkWritable(); err != nil {
		return err
	}
	if err := d.syncRedo(); err != nil {
		return err
	}
	release, err := d.lockForDDL()
	if err != nil {
		return err
	}
	defer release()
	d.ddlMu.Lock()
	defer d.ddlMu.Unlock()
	if d.unfinishedDDL.Load() != nil {
		if err := d.recoverPartitionDDL(); err != nil {
			return err
		}
		d.unfinishedDDL.Store(nil)
		return errors.New("an earlier change of a partitioned table has now been completed; repeat the statement")
	}
	defer d.renewPartitionReserve()
	err = d.logPartitionDDL(kind, table, other)
	if err != nil && d.removeUnsynced(ddlLogFile) == nil { // only its sync may have failed, and recovery would run the operation
		return errors.Join(err, d.disk.SyncFolder("."))
	}
	if err == nil {
		err = do()
	}
	if err == nil {
		err = errors.Join(d.disk.Remove(ddlLogFile), d.disk.SyncFolder("."))
	}
	if err == nil {
		return nil
	}
	failed := errors.Join(d.recoverPartitionDDL(), d.disk.SyncFolder("."))
	if failed != nil {
		d.unfinishedDDL.Store(&table)
	}
	return errors.Join(err, failed)
}

func (d *Dir) logPartitionDDL(kind, table, other string) error {
	stamp, err := d.ensureStamp()
	if err != nil {
		return err
	}
	return d.writeAtomically(ddlLogFile, fmt.Appendf(nil, "%s\n%s\n%s\n%s\n", kind, table, other, stamp))
}

// checkNoUnfinishedDDL refuses a table with an unfinished operation, because completing that operation could delete its
// rows.
func (d *Dir) checkNoUnfinishedDDL(t *disk.Table) error {
	if table := d.unfinishedDDL.Load(); table != nil && *table == t.Path {
		return fmt.Errorf("%s: a change of its partitions failed halfway; restart the server to complete it", t)
	}
	return nil
}

func (d *Dir) applyPartitionDDL(kind, table, other string) error {
	return d.runLoggedPartitionDDL(kind, table, other, func() error { return d.replayPartitionDDL(kind, table, other) })
}

// recoverPartitionDDL completes an operation on a partitioned table that a crash interrupted. The engines must be
// open.
func (d *Dir) recoverPartitionDDL() error {
	data, err := d.readFile(ddlLogFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	words := strings.Split(string(data), "\n")
	if err != nil || len(words) < 3 {
		return err
	}
	table := words[1]
	if words[0] == intentRenameParts && isAlterCopy(table) {
		table = words[2]
	}
	return unfinishedError(d.completePartitionDDL(words[0], words[1], words[2]), ddlLogFile, table)
}

// completePartitionDDL completes an interrupted operation and removes its log.
func (d *Dir) completePartitionDDL(kind, table, other string) error {
	err := d.replayPartitionDDL(kind, table, other)
	if err == nil {
		err = d.disk.Remove(ddlLogFile)
	}
	return errors.Join(err, d.disk.SyncFolder("."))
}

func (d *Dir) replayPartitionDDL(kind, table, other string) error {
	switch kind {
	case intentChangePartitions:
		return d.finishPartitionChange(table, other)
	case intentEmptyPartitions:
		return d.emptyPartitions(table, other)
	case intentCreateParts:
		if isDefined, err := d.exists(table + ".frm"); err != nil || isDefined {
			return err
		}
		return d.dropPartitions(table)
	case intentDropParts:
		return d.dropPartitions(table)
	case intentReplaceParts:
		err := d.dropPartitions(table)
		if err == nil { // log a plain rename, so that a retry does not drop the replacement table
			err = d.logPartitionDDL(intentRenameParts, other, table)
		}
		if err != nil {
			return err
		}
		return d.renamePartitions(other, table)
	}
	return d.renamePartitions(table, other)
}

// readPartitionList reads a table's .par file. It returns nil if there is none.
func (d *Dir) readPartitionList(table string) ([]frm.Partition, error) {
	data, err := d.readFile(table + ".par")
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return frm.ParsePartitions(data)
}

// requirePartitionList is like readPartitionList, but fails if the file is missing, which can happen while a table is open.
func (d *Dir) requirePartitionList(table string) ([]frm.Partition, error) {
	list, err := d.readPartitionList(table)
	if list == nil || err != nil {
		return nil, fmt.Errorf("%s.par: %w", table, cmp.Or(err, errNoPartitionList))
	}
	return list, nil
}

// partitionExists reports whether a partition's data exists.
func (d *Dir) partitionExists(part *disk.Table) (bool, error) {
	if !isInnoDB(part) {
		p := probe{dir: d}
		exists := p.has(part.Path+".MYI") || p.has(part.Path+".ARZ")
		return exists, p.err
	}
	e, err := innodbOf(d)
	return err == nil && e.Has(part.Path), err
}

// eachPartition calls `do` for each listed partition that exists at a path, and also passes it the partition's engine.
func (d *Dir) eachPartition(list []frm.Partition, at string, do func(e disk.Definer, part *disk.Table, p *frm.Partition) error) error {
	_, name, _ := strings.Cut(at, "/")
	for i := range list {
		part := partitionTable(&disk.Table{Name: name}, at, &list[i])
		there, err := d.partitionExists(part)
		if err == nil && !there {
			continue
		}
		var e disk.Definer
		if err == nil {
			e, err = d.engineFor(part)
		}
		if err == nil {
			err = do(e, part, &list[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *Dir) dropPartitions(table string) error {
	if err := d.removeIfExists(table + ".frm"); err != nil {
		return err
	}
	list, err := d.readPartitionList(table)
	if err == nil {
		err = d.dropEachPartition(list, table)
	}
	if err != nil {
		return err
	}
	return d.removeIfExists(table + ".par")
}

// dropEachPartition drops those of the listed partitions that exist.
func (d *Dir) dropEachPartition(list []frm.Partition, table string) error {
	if err := d.Failed(); err != nil { // the redo log may contain a new partition that the dictionary lacks
		return err
	}
	err := d.eachPartition(list, table, func(e disk.Definer, part *disk.Table, _ *frm.Partition) error { return e.Drop(part) })
	for _, p := range list { // remove the files that the engine no longer knows
		for _, end := range []string{".ibd", ".MYD", ".MYI", myisam.SumsSuffix} {
			if err == nil {
				err = d.removeIfExists(table + partitionSeparator + p.File + end)
			}
		}
	}
	return errors.Join(err, d.disk.SyncFolder(path.Dir(table))) // an earlier attempt may have failed before its sync
}

func (d *Dir) renamePartitions(from, to string) error {
	list, err := d.readPartitionList(from)
	if err == nil && list == nil { // the table has already been renamed
		list, err = d.readPartitionList(to)
	}
	if err == nil {
		err = d.eachPartition(list, from, func(e disk.Definer, part *disk.Table, p *frm.Partition) error {
			_, name, _ := strings.Cut(to, "/")
			return d.renamePartition(e, part, partitionTable(&disk.Table{Name: name}, to, p))
		})
	}
	for i := range list {
		if part := partitionTable(&disk.Table{}, from, &list[i]); err == nil && part.Kind() == disk.MyISAM { // a crash may have left its checksums behind
			d.myisam.RenameSums(part.Path, to+partitionSeparator+list[i].File)
		}
	}
	for _, end := range []string{".par", ".frm"} {
		if err == nil {
			err = d.renameIfExists(from+end, to+end)
		}
	}
	return err
}

// renamePartition also completes the rename of a MyISAM partition whose data file has already moved.
func (d *Dir) renamePartition(e disk.Definer, part, to *disk.Table) error {
	p := probe{dir: d}
	isHalfDone := part.Kind() == disk.MyISAM && !p.has(part.Path+".MYD")
	switch {
	case p.err != nil:
		return p.err
	case isHalfDone:
		return d.renameDurably(part.Path+".MYI", to.Path+".MYI")
	}
	return e.Rename(part, to)
}

// truncatePartitions empties all partitions. It logs no intent, because no recovery could complete the truncation of a
// damaged table.
func (d *Dir) truncatePartitions(t *disk.Table) error {
	list, err := d.requirePartitionList(t.Path)
	if err == nil {
		err = d.checkTruncate(t, list)
	}
	if err != nil {
		return err
	}
	return d.truncateEachPartition(t, list)
}

// checkTruncate returns an error if the engine would refuse to empty one of the listed partitions.
func (d *Dir) checkTruncate(t *disk.Table, list []frm.Partition) error {
	switch t.RowEngine() {
	case disk.InnoDB:
		e, err := innodbOf(d)
		for i := 0; i < len(list) && err == nil; i++ {
			err = e.CheckTruncate(partitionTable(t, t.Path, &list[i]))
		}
		return err
	case disk.MyISAM:
		for i := range list {
			if err := d.myisam.CheckTruncate(partitionTable(t, t.Path, &list[i])); err != nil {
				return err
			}
		}
		return nil
	}
	return errno.New(errno.IllegalHa, t.Name)
}

func (d *Dir) truncateEachPartition(t *disk.Table, list []frm.Partition) error {
	for i := range list {
		part := partitionTable(t, t.Path, &list[i])
		e, err := d.engineFor(part)
		if err == nil {
			err = e.Truncate(part)
		}
		if err != nil && i > 0 {
			return PartlyEmptiedError{err}
		} else if err != nil {
			return err
		}
	}
	return nil
}
