package sqlshard

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
)

// A Problem is a table that keeps a directory from becoming a shard.
type Problem struct {
	Table, Engine string
	Remedy        string // a statement that fixes the problem, or advice
}

// catalogTables are the system tables that the server writes itself, outside of transactions.
var catalogTables = []string{"user", "db", "host", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "role_edges", "default_roles", "global_grants", "proc", "event", "plugin"}

// Unreplicable lists the tables in a directory that a cluster cannot replicate. It may be called while a server is
// running on the directory.
func Unreplicable(dir *datadir.Dir) (problems []Problem, err error) {
	names, err := dir.Tables("")
	if err != nil && !errors.Is(err, datadir.ErrNoTables) {
		return nil, err
	}
	for _, n := range names {
		t, err := dir.Definition(n)
		if errors.Is(err, frm.ErrView) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", n, err)
		}
		engine := t.Engine
		if len(t.Partitions) > 0 {
			engine = disk.EngineName(t.PartitionsEngine)
		}
		if remedy := remedyFor(t, dir.Personality().HasInnoDBFulltext()); remedy != "" {
			problems = append(problems, Problem{n.String(), engine, remedy})
		}
	}
	return problems, nil
}

// remedyFor returns the statement or advice that makes a table replicable, or "" if it already is.
func remedyFor(t *disk.Table, keepsFulltext bool) string {
	engine := t.RowEngine()
	alter := "ALTER TABLE " + frm.QuoteIdentifier(t.Schema) + "." + frm.QuoteIdentifier(t.Name) + " "
	switch system := t.Schema == "mysql"; {
	case system && engine != disk.MyISAM && slices.Contains(catalogTables, t.Name):
		return alter + "ENGINE=MyISAM"
	case system && (engine == disk.MyISAM || engine == disk.CSV) || slices.Contains([]disk.EngineKind{disk.InnoDB, disk.Memory, disk.PerformanceSchema}, engine):
		return ""
	case engine == disk.Merge:
		return "replace it by a partitioned table or a view"
	}
	for i := range t.Indexes {
		if !t.Indexes[i].Ordered() && !keepsFulltext { // InnoDB then has neither FULLTEXT nor SPATIAL keys
			alter += "DROP KEY " + frm.QuoteIdentifier(t.Indexes[i].Name) + ", "
		}
	}
	return alter + "ENGINE=InnoDB"
}
