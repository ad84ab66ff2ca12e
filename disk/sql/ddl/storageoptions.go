package ddl

import (
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
)

// CheckPlacement refuses the options that would put a table or partition anywhere but in its own file in the database's
// folder. A master's placement does not concern its slave.
func (d *Builder) CheckPlacement(o *ast.TableOptions) error {
	if !d.context.Personality.RefusesIdleClauses() || d.context.Replicated {
		return nil
	}
	switch space := o.Text["tablespace"]; {
	case space == "mysql" && d.Table.Schema == "mysql": // a dump of the system tables
	case space != "" && space != "innodb_file_per_table":
		return errno.New(errno.NotSupportedYet, "TABLESPACE other than innodb_file_per_table")
	}
	for _, name := range []string{"data directory", "index directory"} {
		if o.Text[name] != "" && d.context.Session.Mode&eval.ModeNoDirInCreate == 0 {
			return errno.New(errno.NotSupportedYet, strings.ToUpper(name))
		}
	}
	for _, name := range []string{"storage", "nodegroup"} {
		if o.Given[name] {
			return errno.New(errno.NotSupportedYet, strings.ToUpper(name))
		}
	}
	return nil
}

// setStorageOptions keeps the STATS_ options, and warns of the options that have no effect.
func (d *Builder) setStorageOptions(o *ast.TableOptions) {
	for _, name := range []string{"data directory", "index directory"} {
		if o.Text[name] != "" {
			d.context.Warn("Warning", errno.New(errno.WarnOptionIgnored, strings.ToUpper(name)))
		}
	}
	for i, name := range ast.StatisticsOptions {
		switch n, isSet := o.Number[name]; {
		case !o.Given[name]:
		case !d.context.Personality.KeepsStatisticsOptions():
			d.context.Warn("Warning", errno.New(errno.WarnOptionIgnored, strings.ToUpper(name)))
		case isSet:
			d.Table.StatisticsOptions[i] = strconv.FormatUint(n, 10)
		default:
			d.Table.StatisticsOptions[i] = ""
		}
	}
}
