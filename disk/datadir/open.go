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
	"github.com/pandabeardb/panda/disk/myisam"
	"github.com/pandabeardb/panda/disk/partitioned"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// enginesWithoutFiles lists the engines whose rows are not stored in the data directory.
var enginesWithoutFiles = []disk.EngineKind{disk.Memory, disk.Blackhole, disk.Federated, disk.PerformanceSchema}

// Open opens a table with its storage engine.
func (d *Dir) Open(t *disk.Table) (disk.OpenTable, error) {
	switch engine := t.Kind(); {
	case engine == disk.InnoDB:
		e, err := innodbOf(d)
		if err != nil {
			return nil, err
		}
		return e.Open(t)
	case engine == disk.MyISAM:
		rows, err := d.openMyISAM(t)
		return rows, d.myisamOpenError(t, err)
	case engine == disk.Archive:
		rows, err := d.archive.Open(t)
		if err != nil && !disk.IsOutOfDescriptors(err) { // the caller caches the table, so the error would outlast the shortage
			return partitioned.NewUnusable(t, nil, err), nil
		}
		return rows, err
	case engine == disk.CSV:
		return d.csv.Open(t)
	case engine == disk.PartitionEngine || len(t.Partitions) > 0:
		return d.openPartitions(t)
	case engine == disk.Merge:
		return d.openMergeTable(t)
	case slices.Contains(enginesWithoutFiles, engine):
		return partitioned.New(t, nil), nil
	}
	return partitioned.NewUnusable(t, nil, engineError(t)), nil
}

// openMyISAM tells the inventory if the repair after a crash drops rows, because the binary log still has those rows.
func (d *Dir) openMyISAM(t *disk.Table) (disk.OpenTable, error) {
	if !d.inventory.IsActive() || !d.myisam.NeedsRecovery(t) {
		return d.myisam.Open(t)
	}
	before, failed := myisam.ReadHeader(d.disk, t.Path+".MYI")
	rows, err := d.myisam.Open(t)
	if err == nil && failed == nil && rows.Count() < before.State.Records {
		d.inventory.Notice("the repair after a crash has dropped rows of " + t.Path)
	}
	return rows, err
}

// myisamOpenError maps a failure to open a MyISAM table to MySQL's error.
func (d *Dir) myisamOpenError(t *disk.Table, err error) error {
	var at *fs.PathError
	switch {
	case !d.o.Write:
	case errors.Is(err, myisam.ErrMismatch):
		return MismatchError(err)
	case errors.Is(err, myisam.ErrFormat):
		return errno.BadIndexFile(t.Name).Of(t.Path)
	case errors.Is(err, myisam.ErrRowsLost):
		return errno.RowsLost(t.Name).Of(t.Path)
	case !errors.Is(err, fs.ErrNotExist):
	case errors.As(err, &at) && strings.HasSuffix(at.Path, ".MYD"):
		return errno.FileMissing(errno.DataFileNotFound, t.Path+".MYD")
	default:
		return errno.IndexFileMissing(t.Name).Of(t.Path)
	}
	return err
}

// Rebuild recreates the files of a closed MyISAM table from its definition and its rows, and returns warnings for the
// user. Of a partitioned table, it rebuilds only the partitions that need it.
func (d *Dir) Rebuild(t *disk.Table) (warnings []string, err error) {
	for _, part := range d.partsOf(t, disk.MyISAM) {
		if part != t && !d.myisam.NeedsRebuild(part) {
			continue
		}
		more, err := d.myisam.Rebuild(part)
		if warnings = append(warnings, more...); err != nil {
			return warnings, err
		}
	}
	return warnings, nil
}

// Optimize frees the space of the deleted rows of a closed MyISAM table, which may be partitioned.
func (d *Dir) Optimize(t *disk.Table, killed <-chan struct{}) error {
	if len(t.Partitions) == 0 {
		return d.myisam.Optimize(t, killed)
	}
	list, err := d.requirePartitionList(t.Path)
	for i := 0; i < len(list) && err == nil; i++ {
		err = d.myisam.Optimize(partitionTable(t, t.Path, &list[i]), killed)
	}
	return err
}

// openParts opens the tables at the given paths. They all have the definition t.
func (d *Dir) openParts(t *disk.Table, engines, paths []string) (parts []disk.OpenTable, err error) {
	for i, at := range paths {
		part := *t
		part.Path, part.Engine, part.Partitions = at, engines[i], nil
		rows, err := d.Open(&part)
		if err != nil {
			return nil, errors.Join(err, partitioned.New(t, parts).Close())
		}
		parts = append(parts, rows)
	}
	return parts, nil
}

const partitionSeparator = "#P#" // between the table's and the partition's name in a file name

var errNoPartitionList = fmt.Errorf("%w: it is missing; put back its latest version, or copy the .par file from an empty table with the same partitions", frm.ErrDamaged)

// openPartitions opens the partitions listed in the .par file. If a read-only directory
// lacks that file, it opens the partitions that have data files.
func (d *Dir) openPartitions(t *disk.Table) (disk.OpenTable, error) {
	if err := d.checkNoUnfinishedDDL(t); err != nil {
		return nil, err
	}
	if err := d.checkPartitionList(t.Path); err != nil && d.o.Force && d.o.Damaged != nil {
		d.o.Damaged(err)
	} else if err != nil {
		return nil, err
	}
	engines, paths, err := d.listPartitions(t)
	if err != nil {
		return nil, err
	}
	parts, err := d.openParts(t, engines, paths)
	if err != nil {
		return nil, err
	}
	return partitioned.New(t, parts), nil
}

func (d *Dir) listPartitions(t *disk.Table) (engines, paths []string, err error) {
	data, err := d.readFile(t.Path + ".par")
	var partitions []frm.Partition
	switch {
	case err == nil:
		partitions, err = frm.ParsePartitions(data)
	case errors.Is(err, fs.ErrNotExist) && d.o.Write: // the files do not show the order of the partitions
		err = errNoPartitionList
		d.suspectLists.Store(t.Path, true)
	case errors.Is(err, fs.ErrNotExist):
		partitions, err = d.findPartitions(t)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s.par: %w", t.Path, err)
	}
	for _, p := range partitions {
		engines, paths = append(engines, p.Engine), append(paths, t.Path+partitionSeparator+p.File)
	}
	return engines, paths, nil
}

func (d *Dir) findPartitions(t *disk.Table) (partitions []frm.Partition, err error) {
	folder, name := path.Split(t.Path)
	files, err := d.disk.List(path.Clean(folder))
	for _, f := range files {
		rest, ok := strings.CutPrefix(f.Name(), name+partitionSeparator)
		if !ok {
			continue
		}
		if file, ok := strings.CutSuffix(rest, ".ibd"); ok {
			partitions = append(partitions, frm.Partition{File: file, Engine: disk.InnoDB.String()})
		} else if file, ok := strings.CutSuffix(rest, ".MYD"); ok {
			partitions = append(partitions, frm.Partition{File: file, Engine: disk.MyISAM.String()})
		}
	}
	if err == nil && len(partitions) == 0 {
		err = ErrNoPartitions
	}
	return partitions, err
}

// View reads the definition of a view. Call it when Definition returns frm.ErrView.
func (d *Dir) View(n Name) (*frm.View, error) {
	data, err := d.readFile(n.Path + ".frm")
	if err != nil {
		return nil, err
	}
	v, err := frm.ParseView(data)
	if err != nil {
		return nil, fmt.Errorf("%s.frm: %w", n.Path, err)
	}
	return v, nil
}
