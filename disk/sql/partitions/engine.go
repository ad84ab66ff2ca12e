package partitions

import (
	"cmp"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// ChooseEngine returns the engine of a table whose statement names one for the table, for its partitions, for both
// or, with "", for neither. All names must be the same, and without one for the table no partition may lack it.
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
