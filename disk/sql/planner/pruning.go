package planner

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner/keyrange"
)

// A Partitioner knows which partitions of a table can hold given values. Subpartitions count as partitions.
type Partitioner interface {
	// PruningKeys returns lists of columns whose values narrow the partitions down, as if each list were an index.
	PruningKeys() [][]int
	// PartitionCount returns the number of partitions.
	PartitionCount() int
	// MarkPartitions sets marked[i] for each partition i that can hold a row within a range of one of those keys.
	MarkPartitions(marked []bool, key int, r *keyrange.Range, mode eval.Mode)
}

// A Pruning finds the partitions that a scan must read. It has the conditions for each of the Partitioner's keys.
type Pruning struct {
	partitioner Partitioner
	named       []int          // see Table.NamedParts
	keys        []keyrange.Key // a key without a Range is unrestricted
}

// A PartitionSelector evaluates Prunings. The zero value is ready for use.
type PartitionSelector struct {
	keyrange.Builder
	marked []bool
	parts  []int
}

// Select returns the partitions for the current rows and parameters, as disk.Scan.Parts. They are valid until the next call.
func (s *PartitionSelector) Select(ctx *eval.Context, p *Pruning) []int {
	count := p.partitioner.PartitionCount()
	s.marked, s.parts = slices.Grow(s.marked[:0], count)[:count], s.parts[:0]
	for i := range count {
		s.parts = append(s.parts, i)
	}
	if p.named != nil {
		s.parts = append(s.parts[:0], p.named...)
	}
	for key := range p.keys {
		if p.keys[key].Range == nil {
			continue
		}
		clear(s.marked)
		ranges := s.Build(ctx, &p.keys[key])
		for i := 0; i < len(ranges) && slices.Contains(s.marked, false); i++ {
			p.partitioner.MarkPartitions(s.marked, key, &ranges[i], ctx.Session.Mode)
		}
		s.parts = slices.DeleteFunc(s.parts, func(part int) bool { return !s.marked[part] })
	}
	return s.parts
}

// pruning returns the Pruning for a scan with an access path, once the tables in the set `available` have been read. If
// that set is empty, it uses only values that are constant for the whole statement. It returns nil if no condition
// restricts the partitions.
func (r *relation) pruning(a *AccessPath, available TableSet) *Pruning {
	if !r.isStored() || r.Source.Partitioner == nil || r.planner.Session.Limits.Unoptimized {
		return nil
	}
	conditions := a.Equal // a unique key's equalities decide the partition, and the executor caches the row by those equalities alone
	if !a.UniqueLookup {
		x := keyExtractor{table: r.Table, available: available, forPruning: true}
		conditions = nil
		for _, c := range r.predicates {
			if !c.volatile && (c.stable || !available.Empty()) {
				conditions = x.appendConditions(conditions, c.expr)
			}
		}
	}
	p := &Pruning{partitioner: r.Source.Partitioner, named: r.NamedParts}
	for _, columns := range p.partitioner.PruningKeys() {
		var key keyrange.Key
		for _, c := range columns {
			key.Parts = append(key.Parts, keyrange.NewPart(r.Table.Table, disk.KeyPart{Column: c}, r.form()))
		}
		key.Range = rangeCondition(key.Parts, conditions)
		p.keys = append(p.keys, key)
	}
	if !slices.ContainsFunc(p.keys, func(k keyrange.Key) bool { return k.Range != nil }) {
		return nil
	}
	return p
}

// prunesBy reports whether conditions on a column can exclude partitions.
func (t *Table) prunesBy(column int) bool {
	return slices.ContainsFunc(t.Source.Partitioner.PruningKeys(), func(columns []int) bool { return slices.Contains(columns, column) })
}

// knownPartitions returns the partitions left after pruning by the values known at plan time, or nil for all.
func (t *Table) knownPartitions(p *Pruning) []int {
	if p == nil {
		return t.NamedParts
	}
	s := PartitionSelector{Builder: keyrange.Builder{Known: t.planner.isKnown}}
	return s.Select(t.planner.estimationContext(), p)
}

// KnownPartitions returns the partitions that the scan may read in any of its runs, or nil for all.
func (s *Scan) KnownPartitions() []int { return s.Table.knownPartitions(s.Pruning) }

// scannedRows estimates the rows of the partitions that remain after pruning.
func (t *Table) scannedRows() float64 {
	if t.partitions == nil {
		return t.estimatedRows()
	}
	all, rows := t.Source.Rows.(disk.Partitioned).Parts(), int64(0)
	for _, part := range t.partitions {
		rows += disk.EstimateRows(all[part])
	}
	return max(float64(rows), 1)
}

// seekCost returns the cost of positioning a scan in an index. The scan seeks once in every partition that it reads.
func (t *Table) seekCost(a *AccessPath) float64 {
	switch {
	case t.Source.Partitioner == nil || a.UniqueLookup || slices.ContainsFunc(a.Equal, func(c keyrange.Condition) bool { return t.prunesBy(c.Column) }):
		return seekCost
	case t.partitions != nil:
		return seekCost * float64(max(len(t.partitions), 1))
	}
	return seekCost * float64(t.Source.Partitioner.PartitionCount())
}

// PartsNamed resolves the partitions and subpartitions of a PARTITION clause to disk.Scan.Parts.
func (s *Source) PartsNamed(names []string) (parts []int, err error) {
	if names == nil {
		return nil, nil
	}
	rows, ok := s.Rows.(disk.Partitioned)
	if !ok || len(s.Table.Partitions) == 0 {
		return nil, errno.New(errno.PartitionClauseOnNonpartitioned)
	}
	found := map[string]bool{}
	for _, name := range names {
		found[strings.ToLower(name)] = false
	}
	for i, part := range rows.Parts() {
		_, suffix, _ := strings.Cut(part.Table().Path, "#P#")
		for level, file := range strings.SplitN(suffix, "#SP#", 2) {
			name := strings.ToLower(collation.TableName(file))
			if _, named := found[name]; named && s.HashesUnlikeMySQL[level] {
				return nil, errno.New(errno.NotSupportedYet, "naming a KEY partition that has other rows in MySQL")
			} else if named {
				found[name], parts = true, append(parts, i)
			}
		}
	}
	for _, name := range names {
		if !found[strings.ToLower(name)] {
			return nil, errno.New(errno.UnknownPartition, name, s.Name)
		}
	}
	return slices.Compact(parts), nil
}
