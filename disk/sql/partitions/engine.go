package partitions

import (
	"cmp"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// ChooseEngine returns the engine of a partitioned table. The statement may name an engine for the table (ofTable, or
// "" if none) and for each partition. All names must agree. If the table names no engine but some partition does, every
// partition must name that engine.
func ChooseEngine(by *ast.Partitioning, ofTable string) (string, error) {
	engine, unnamed := ddl.CanonicalEngineName(ofTable), false
	for i := range by.Partitions {
		p := &by.Partitions[i]
		leaves := p.Sub
		if len(leaves) == 0 {
			leaves = by.Partitions[i : i+1]
		}
		for j := range leaves {
			named := ddl.CanonicalEngineName(cmp.Or(leaves[j].Options.Engine, p.Options.Engine))
			if engine = cmp.Or(engine, named); named != "" && named != engine {
				return "", errno.New(errno.MixHandlerError)
			}
			unnamed = unnamed || named == ""
		}
	}
	if unnamed && ofTable == "" && engine != "" {
		return "", errno.New(errno.MixHandlerError)
	}
	return engine, nil
}
