package partitions

import (
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Alter returns a table's partitioning after an ALTER TABLE, or nil if it has none. The result `lost` lists the old
// partitions whose rows are deleted.
func Alter(d *Definition, c *ast.AlterSpec) (made *Definition, lost []int, err error) {
	switch {
	case c.Operation == ast.PartitionBy:
		return New(c.Partition, ""), nil, nil
	case d == nil:
		return nil, nil, errno.New(errno.PartitionMgmtOnNonpartitioned)
	}
	by := *d.Partitioning
	by.Partitions = slices.Clone(by.Partitions)
	changed := *d
	changed.Partitioning = &by
	listed := by.Kind == ast.ByRange || by.Kind == ast.ByList
	switch c.Operation {
	case ast.PartitionRemove:
		return nil, nil, nil
	case ast.PartitionAdd:
		return &changed, nil, changed.add(c, listed)
	case ast.PartitionCoalesce:
		return &changed, nil, changed.coalesce(c, listed)
	case ast.PartitionTruncate:
		if lost, err = d.findPartitions(c.Names, "TRUNCATE"); err != nil {
			err = errno.New(errno.WrongPartitionName)
		}
		return &changed, lost, err
	case ast.PartitionRebuild:
		_, err = d.findPartitions(c.Names, "REBUILD")
		return &changed, nil, err
	case ast.PartitionDrop:
		if !listed {
			return nil, nil, errno.New(errno.OnlyOnRangeListPartition, "DROP")
		}
		if lost, err = d.findPartitions(c.Names, "DROP"); err != nil {
			return nil, nil, err
		}
		if len(lost) == len(by.Partitions) {
			return nil, nil, errno.New(errno.DropLastPartition)
		}
		by.Partitions = slices.DeleteFunc(by.Partitions, func(p ast.Partition) bool {
			return slices.ContainsFunc(c.Names, func(name string) bool { return strings.EqualFold(name, p.Name) })
		})
		return &changed, lost, nil
	}
	return &changed, nil, changed.reorganize(c)
}

// HasAll reports whether each name belongs to a different partition or subpartition of a table.
func HasAll(t *disk.Table, names []string) (bool, error) {
	if len(t.Partitions) == 0 {
		return false, errno.New(errno.PartitionMgmtOnNonpartitioned)
	}
	d, err := FromTable(t)
	if err != nil {
		return false, err
	}
	known := d.Names()
	for i := range d.count() {
		for j := range d.subpartitionCount() {
			known = append(known, d.subpartitionName(i, j))
		}
	}
	named := slices.DeleteFunc(known, func(name string) bool {
		return !slices.ContainsFunc(names, func(wanted string) bool { return strings.EqualFold(name, wanted) })
	})
	return len(named) == len(names), nil
}

// findPartitions returns the numbers of the named partitions, or of all partitions if `names` is empty.
func (d *Definition) findPartitions(names []string, what string) (found []int, err error) {
	for i, name := range d.Names() {
		if len(names) == 0 || slices.ContainsFunc(names, func(wanted string) bool { return strings.EqualFold(name, wanted) }) {
			found = append(found, i)
		}
	}
	if len(names) > 0 && len(found) != len(names) {
		return nil, errno.New(errno.PartitionDoesNotExist, what)
	}
	return found, nil
}

func (d *Definition) add(c *ast.AlterSpec, listed bool) error {
	switch {
	case listed && c.Partition == nil:
		return errno.New(errno.PartitionsMustBeDefinedError, d.Kind.String())
	case c.Partition != nil:
		if err := d.checkNewPartitions(c.Partition.Partitions, errno.AddPartitionSubpartError); err != nil {
			return err
		}
		if !listed && len(d.Partitions) == 0 {
			d.nameDefaultPartitions(d.count())
		}
		d.Partitions = append(d.Partitions, c.Partition.Partitions...)
	case c.Count == 0:
		return errno.New(errno.AddPartitionNoNewPartition)
	case len(d.Partitions) > 0:
		d.nameDefaultPartitions(d.count() + c.Count)
	default:
		d.Count = d.count() + c.Count
	}
	return nil
}

// checkNewPartitions checks that new partitions have the right kind of VALUES clause and, if they list
// subpartitions, the right number of subpartitions.
func (d *Definition) checkNewPartitions(added []ast.Partition, otherwise errno.Code) error {
	for i := range added {
		switch has := &added[i]; {
		case has.In != nil && d.Kind != ast.ByList:
			return errno.New(errno.PartitionWrongValuesError, "LIST", "IN")
		case has.LessThan != nil && d.Kind != ast.ByRange:
			return errno.New(errno.PartitionWrongValuesError, "RANGE", "LESS THAN")
		case d.Kind == ast.ByList && has.In == nil:
			return errno.New(errno.PartitionRequiresValuesError, "LIST", "IN")
		case d.Kind == ast.ByRange && has.LessThan == nil:
			return errno.New(errno.PartitionRequiresValuesError, "RANGE", "LESS THAN")
		}
		for _, row := range append(slices.Clip(added[i].In), added[i].LessThan) {
			if row != nil && len(row) != d.boundLength() {
				return errno.New(errno.PartitionColumnListError)
			}
		}
		switch n := len(added[i].Sub); {
		case n == 0 || n == d.subpartitionCount():
		case d.Sub == nil:
			return errno.New(errno.SubpartitionError)
		default:
			return errno.New(otherwise)
		}
	}
	return nil
}

// boundLength returns the number of values in a bound of a RANGE or LIST partition.
func (d *Definition) boundLength() int { return max(len(d.Columns), 1) }

// nameSubpartitions gives default names to the unnamed subpartitions, provided that at least one subpartition has a
// name.
func (d *Definition) nameSubpartitions() {
	subs := 0
	for i := range d.Partitions {
		subs = max(subs, len(d.Partitions[i].Sub))
	}
	if subs > 0 {
		d.Sub.Count = 0 // the listed subpartitions determine the count
	}
	for i := range d.Partitions {
		for j := len(d.Partitions[i].Sub); j < subs; j++ {
			d.Partitions[i].Sub = append(d.Partitions[i].Sub, ast.Partition{Name: d.subpartitionName(i, j)})
		}
	}
}

// nameDefaultPartitions adds partitions with default names until there are n.
func (d *Definition) nameDefaultPartitions(n int) {
	for i := len(d.Partitions); i < n; i++ {
		d.Partitions = append(d.Partitions, ast.Partition{Name: "p" + strconv.Itoa(i)})
	}
}

func (d *Definition) coalesce(c *ast.AlterSpec, listed bool) error {
	switch {
	case listed:
		return errno.New(errno.CoalesceOnlyOnHashPartition)
	case c.Count == 0:
		return errno.New(errno.CoalescePartitionNoPartition)
	case c.Count >= d.count():
		return errno.New(errno.DropLastPartition)
	case len(d.Partitions) > 0:
		d.Partitions = d.Partitions[:len(d.Partitions)-c.Count]
	default:
		d.Count = d.count() - c.Count
	}
	return nil
}

// reorganize replaces adjacent partitions with new ones.
func (d *Definition) reorganize(c *ast.AlterSpec) error {
	if len(c.Names) == 0 || c.Partition == nil { // the rows are only redistributed
		return nil
	}
	if err := d.checkNewPartitions(c.Partition.Partitions, errno.PartitionWrongNoSubpartError); err != nil {
		return err
	}
	if d.Kind != ast.ByRange && d.Kind != ast.ByList && len(c.Names) != len(c.Partition.Partitions) {
		return errno.New(errno.ReorgHashOnlyOnSameNo)
	}
	d.nameDefaultPartitions(d.count())
	if len(c.Names) > len(d.Partitions) {
		return errno.New(errno.ReorgPartitionNotExist)
	}
	old, err := d.findPartitions(c.Names, "REORGANIZE")
	if err != nil {
		return err
	}
	if old[len(old)-1]-old[0]+1 != len(old) {
		return errno.New(errno.ConsecutiveReorgPartitions)
	}
	if end := old[len(old)-1]; d.Kind == ast.ByRange {
		d.reorganized = &reorganizedRange{d.Partitions[end].LessThan, old[0] + len(c.Partition.Partitions) - 1, end == len(d.Partitions)-1}
	}
	d.Partitions = slices.Replace(d.Partitions, old[0], old[len(old)-1]+1, c.Partition.Partitions...)
	return nil
}
