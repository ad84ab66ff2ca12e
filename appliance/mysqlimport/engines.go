package mysqlimport

import (
	"fmt"
	"strings"
)

// checkEngines compares the engines of the created tables with the source's. A cluster stores MyISAM, CSV and ARCHIVE
// tables in InnoDB, which would roll back logged statements whose changes the source keeps.
func (im *importer) checkEngines(tables []*table) error {
	var changed []string
	for _, t := range tables {
		if t.isTransactional() {
			continue
		}
		engine, err := im.target.column("SELECT engine FROM information_schema.tables WHERE table_schema = " + quoteString(t.database) + " AND table_name = " + quoteString(t.name))
		if err != nil {
			return err
		}
		if len(engine) == 1 && !strings.EqualFold(engine[0], t.engine) {
			changed = append(changed, fmt.Sprintf("%s (%s to %s)", t, t.engine, engine[0]))
		}
	}
	if changed == nil {
		return nil
	}
	text := "the target changes the engine of " + strings.Join(changed, ", ")
	if format := im.source.variables["binlog_format"]; !im.config.Once && format != "ROW" {
		return fmt.Errorf("%s, so it would lose their rows of rolled back transactions while the source's binlog_format is %s; "+
			"run SET GLOBAL binlog_format = 'ROW' there and let its clients reconnect, or convert the tables, or use --once", text, format)
	}
	im.config.Note(text + "; a rollback will undo their changes too")
	return nil
}
