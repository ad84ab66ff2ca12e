package mysqlimport

import (
	"errors"
	"fmt"
	"strings"
)

// probeDatabase exists while the import tests how the target stores a table.
const probeDatabase = "panda_import_probe"

// checkEngines reports the tables whose engine the target would change. A cluster stores MyISAM, CSV and ARCHIVE tables
// in InnoDB. A logged rollback would then undo changes that the source keeps.
func (im *importer) checkEngines(tables []*table) (err error) {
	var changed []string
	stored := map[string]string{} // by the source's engine
	for _, t := range tables {
		if t.isTransactional() {
			continue
		}
		if stored[t.engine] == "" {
			if stored[t.engine], err = im.probeEngine(t.engine); err != nil {
				return err
			}
		}
		if t.changesEngine = !strings.EqualFold(stored[t.engine], t.engine); t.changesEngine {
			changed = append(changed, fmt.Sprintf("%s (%s to %s)", t, t.engine, stored[t.engine]))
		}
	}
	if changed == nil {
		return nil
	}
	text := "the target changes the engine of " + strings.Join(changed, ", ")
	if format := im.source.variables["binlog_format"]; !im.config.Once && format != "ROW" {
		return fmt.Errorf("%s. With binlog_format %s, the target would roll back rows that the source's non-transactional tables keep; "+
			"run SET GLOBAL binlog_format = 'ROW' on the source and let its clients reconnect, or convert the tables, or use --once", text, format)
	}
	im.config.Note(text + "; a rollback will undo their changes too")
	return nil
}

func (im *importer) probeEngine(engine string) (string, error) {
	var stored []string
	err := im.target.exec("CREATE DATABASE IF NOT EXISTS " + probeDatabase + "; CREATE TABLE IF NOT EXISTS " + probeDatabase + ".t (a INT NOT NULL) ENGINE = " + quoteString(engine))
	if err == nil {
		stored, err = im.target.column("SELECT engine FROM information_schema.tables WHERE table_schema = '" + probeDatabase + "' AND table_name = 't'")
	}
	if err = errors.Join(err, dropDatabases(im.target.conn, []string{probeDatabase})); err != nil || len(stored) != 1 {
		return "", fmt.Errorf("the target cannot create a table with the engine %s: %w", engine, err)
	}
	return stored[0], nil
}
