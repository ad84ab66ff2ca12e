package partitions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

var utf8 = collation.ByName("utf8_general_ci")

// compile returns the partitioning of a table and its Router, or nil if the table is not partitioned or its partitioning is
// not supported.
func compile(t *disk.Table, form disk.Form) (*Definition, *Router) {
	if len(t.Partitions) == 0 {
		return nil, nil
	}
	d, err := FromTable(t)
	if err != nil {
		return nil, nil
	}
	p, err := NewRouter(d, t, form, eval.NewSession(0, utf8, utf8))
	if err != nil {
		return nil, nil
	}
	return d, p
}

// RouterFor returns the Router of a table, or nil if the table is not partitioned or its partitioning is not
// supported.
func RouterFor(t *disk.Table, form disk.Form) *Router {
	_, p := compile(t, form)
	return p
}

// ExplainNames lists the partitions that a scan reads, for EXPLAIN PARTITIONS. It returns "" if there are none.
func ExplainNames(scan *planner.Scan) string {
	if len(scan.Table.Table.Partitions) == 0 {
		return ""
	}
	d, err := FromTable(scan.Table.Table)
	if err != nil {
		return ""
	}
	var names []string
	read, subs := scan.KnownPartitions(), d.subpartitionCount()
	for i := range d.count() * max(subs, 1) {
		switch {
		case read != nil && !slices.Contains(read, i):
		case subs == 0:
			names = append(names, d.Name(i))
		default:
			names = append(names, d.Name(i/subs)+"_"+d.subpartitionName(i/subs, i%subs))
		}
	}
	return strings.Join(names, ",")
}

// AttachRouter gives a newly opened partitioned table its Router, and lets the planner prune the table. Without a
// Router the table is read-only. AttachRouter does nothing if the table's files do not match its definition.
func AttachRouter(s *planner.Source) {
	rows, ok := s.Rows.(disk.Partitioned)
	if !ok {
		return
	}
	d, p := compile(s.Table, s.Rows.Form())
	if p == nil || !slices.EqualFunc(d.FileSuffixes(), fileSuffixes(rows), strings.EqualFold) {
		return
	}
	s.HashesUnlikeMySQL = [...]bool{p.hashesUnlikeMySQL(p.main, false), p.hashesUnlikeMySQL(p.sub, false)}
	if s.PartitionColumns = p.main.columns; p.sub != nil {
		s.PartitionColumns = slices.Concat(p.main.columns, p.sub.columns)
	}
	pruner := newPruner(d, p)
	rows.Route(p.Locate, pruner.findsRow)
	if pruner != nil {
		s.Partitioner = pruner
	}
}

func fileSuffixes(rows disk.Partitioned) (files []string) {
	for _, part := range rows.Parts() {
		_, file, _ := strings.Cut(part.Table().Path, "#P#")
		files = append(files, file)
	}
	return files
}

// FilesOf returns the part after #P# in the name of each partition's files. It returns nil unless the files match the
// table's definition exactly.
func FilesOf(s *planner.Source) []string {
	rows, ok := s.Rows.(disk.Partitioned)
	d, err := FromTable(s.Table)
	if !ok || err != nil || !slices.Equal(d.FileSuffixes(), fileSuffixes(rows)) {
		return nil
	}
	return d.FileSuffixes()
}

// NamedParts returns the file numbers of the partitions that an operation drops, truncates or reorganizes. The
// operation must be valid.
func NamedParts(t *disk.Table, c *ast.AlterSpec) (parts []int) {
	d, err := FromTable(t)
	if err != nil || len(c.Names) == 0 && c.Operation != ast.PartitionTruncate {
		return nil
	}
	named, _ := d.findPartitions(c.Names, "")
	subs := max(d.subpartitionCount(), 1)
	for _, i := range named {
		for j := range subs {
			parts = append(parts, i*subs+j)
		}
	}
	return parts
}

// Engine returns the engine of a table, or that of its partitions.
func Engine(t *disk.Table) string {
	if len(t.Partitions) > 0 {
		return disk.EngineName(t.PartitionsEngine)
	}
	return t.Engine
}

// Detach removes the partitioning from a definition, which then has the engine of its partitions. Detach returns nil if the
// table was not partitioned.
func Detach(d *ddl.Builder) (*Definition, error) {
	if len(d.Table.Partitions) == 0 {
		return nil, nil
	}
	parts, err := FromTable(&d.Table)
	d.Table.Engine, d.Table.Partitions, d.Table.PartitionsEngine = disk.EngineName(d.Table.PartitionsEngine), nil, 0
	d.Table.NewerKeyHash = false
	return parts, err
}

// Attach adds partitioning to a finished table definition. The bounds are evaluated in the client's time zone and
// character set.
func Attach(d *ddl.Builder, parts *Definition, client *eval.Session) error {
	if d.IsLikeRC1() { // release 1.0.0-rc1 accepted session-dependent expressions and unique keys on a prefix
		parts.sessionDependent, parts.hadUniquePrefix = true, true
	}
	if err := parts.CheckFunctions(&d.Table); err != nil {
		return err
	}
	if err := checkPlacement(d, parts.Partitions); err != nil {
		return err
	}
	d.Table.NewerKeyHash = client.Personality.HashesNewerRecords()
	session := eval.NewSession(0, client.Charset, client.Collation)
	session.Zone = client.Zone
	p, err := NewRouter(parts, &d.Table, disk.FormIndex, session)
	if err != nil {
		return err
	}
	if parts.isDictionary = client.Personality.ShowsDictionaryDefinitions(); parts.isDictionary {
		parts.function = dictionaryText(parts.Partitioning, client)
		parts.subfunction = dictionaryText(parts.Sub, client)
	}
	return parts.Apply(&d.Table, &d.Details, p)
}

// dictionaryText returns a level's expression, if it has one, as MySQL 8.4 shows it.
func dictionaryText(by *ast.Partitioning, client *eval.Session) string {
	if by == nil || by.Expr == nil {
		return ""
	}
	return computed.Text(by.Expr, client)
}

func checkPlacement(d *ddl.Builder, parts []ast.Partition) (err error) {
	for i := 0; i < len(parts) && err == nil; i++ {
		err = cmp.Or(d.CheckPlacement(&parts[i].Options), checkPlacement(d, parts[i].Sub))
	}
	return err
}

// Maintenance returns the table maintenance that corresponds to an operation on partitions, if any.
func Maintenance(operation ast.PartitionOperation) (action ast.AdminAction, ok bool) {
	switch operation {
	case ast.PartitionAnalyze, ast.PartitionCheck, ast.PartitionOptimize, ast.PartitionRepair:
		return ast.Named[ast.AdminAction](operation.String()), true
	}
	return 0, false
}

// IsInPlaceAlter reports whether an operation leaves the rows of all other partitions in place. MySQL 5.5 then
// reports no affected rows.
func IsInPlaceAlter(c *ast.AlterSpec) bool {
	return c.Operation == ast.PartitionDrop || c.Operation == ast.PartitionTruncate || c.Operation == ast.PartitionAdd && c.Partition != nil && slices.ContainsFunc(c.Partition.Partitions, func(p ast.Partition) bool { return p.LessThan != nil || p.In != nil })
}

// SkipPartitions returns a cursor that omits the rows of the partitions that are listed in `lost`.
func SkipPartitions(c disk.Cursor, lost []int, t *disk.Table, form disk.Form) disk.Cursor {
	return &skippingCursor{c, lost, RouterFor(t, form)}
}

type skippingCursor struct {
	disk.Cursor
	lost   []int
	router *Router
}

func (w *skippingCursor) Next() (*disk.Row, error) {
	for {
		row, err := w.Cursor.Next()
		if row == nil || err != nil {
			return nil, err
		}
		part, err := w.router.Partition(row.Values)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(w.lost, part) {
			return row, nil
		}
	}
}
