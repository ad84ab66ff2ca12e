package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/applier"
)

// Replication must carry the changes of all copied tables, and no others. A slave reports no error in either case.

func splitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// checkLogged fails if the source's binary log leaves out the changes of a table.
func (im *importer) checkLogged(tables []*table) error {
	master, err := im.source.record(im.source.inOwnTerms("SHOW MASTER STATUS"))
	do, ignore := master["binlog_do_db"], master["binlog_ignore_db"]
	if err != nil || do+ignore == "" {
		return err
	}
	options := fmt.Sprintf("(binlog-do-db=%s, binlog-ignore-db=%s)", do, ignore)
	logged := applier.Filter{DoSchemas: splitList(do), IgnoreSchemas: splitList(ignore)}
	for _, t := range tables {
		if !logged.PassesRows(t.database, t.name) {
			return fmt.Errorf("the source does not log the changes of database %s %s; leave it out with --skip, or use --once", t.database, options)
		}
	}
	im.config.Note("the source does not log every change " + options + "; the target will miss the unlogged changes")
	return nil
}

// filter returns the slave's replicate-* options.
func (s slaveStatus) filter(target *server) *applier.Filter {
	return &applier.Filter{
		CaseSensitive: target.is8 && target.variables["lower_case_table_names"] == "0",
		DoSchemas:     splitList(s["replicate_do_db"]), IgnoreSchemas: splitList(s["replicate_ignore_db"]),
		DoTables: splitList(s["replicate_do_table"]), IgnoreTables: splitList(s["replicate_ignore_table"]),
		WildDoTables: splitList(s["replicate_wild_do_table"]), WildIgnoreTables: splitList(s["replicate_wild_ignore_table"]),
	}
}

// checkFilters compares the target's replicate-* options with the copy. The target shows them only after CHANGE MASTER.
func (im *importer) checkFilters(ctx context.Context, progress *state) error {
	s, err := im.target.slaveStatus()
	if err != nil {
		return err
	}
	if err := im.checkDatabaseOptions(s, progress); err != nil {
		return err
	}
	filter := s.filter(im.target)
	source, err := dial(ctx, "source", &im.config.Source)
	if err != nil {
		return err
	}
	defer source.close()
	databases, err := source.column("SHOW DATABASES")
	if err != nil {
		return err
	}
	for _, db := range slices.DeleteFunc(databases, im.source.isSystemDatabase) {
		tables, err := im.target.column("SHOW FULL TABLES FROM " + quoteName(db) + " WHERE Table_type = 'BASE TABLE'")
		if err != nil && !hasCode(err, codeUnknownDatabase) {
			return err
		}
		for _, name := range tables {
			switch isCopy, follows := slices.Contains(progress.databases, db), filter.PassesRows(db, name); {
			case progress.phase == phaseFollowing: // replication may have created more databases
				if !follows && im.selected.includes(db) && !im.selected.skips(db+"."+name) {
					return im.refuseFilteredCopy(progress, db+"."+name)
				}
			case isCopy && !follows:
				return fmt.Errorf("the target's replicate-* options would drop the changes of %s.%s; correct them, and run the import again", db, name)
			case !isCopy && follows:
				return fmt.Errorf("database %s was left out, but the source's changes would reach the target's own tables in it; "+
					"restart the target with replicate-wild-ignore-table=%[1]s.%%, and run the import again", db)
			}
		}
	}
	return nil
}

// checkDatabaseOptions refuses the target's options that act on a statement's default database. They would drop or
// misdirect DDL for any database, including that of views and programs, which no comparison of tables finds.
func (im *importer) checkDatabaseOptions(s slaveStatus, progress *state) error {
	if _, ok := s["replicate_rewrite_db"]; !ok { // the personality 5.5 has this column only under the statement's later name
		later, err := im.target.record("SHOW REPLICA STATUS")
		if err != nil && !hasCode(err, codeSyntax) {
			return err
		}
		s["replicate_rewrite_db"] = later["replicate_rewrite_db"]
	}
	for _, column := range []string{"replicate_rewrite_db", "replicate_do_db", "replicate_ignore_db"} {
		if s[column] == "" {
			continue
		}
		option := "the target's " + strings.ReplaceAll(column, "_", "-") + "=" + s[column]
		refusal := option + " can lose changes without an error; remove it, or select databases with replicate-wild-do-table or replicate-wild-ignore-table"
		if progress.phase != phaseFollowing {
			return errors.New(refusal + ", and run the import again")
		}
		progress.doubt = option
		return errors.Join(errors.New(refusal+", and copy again with --overwrite"), im.writeState(progress))
	}
	return nil
}

// refuseFilteredCopy handles a filter that was added after replication began. The table may have missed changes, so any
// later switch-over must compare it.
func (im *importer) refuseFilteredCopy(s *state, table string) error {
	s.doubt = "the target's filter for " + table
	return errors.Join(fmt.Errorf("the target's replicate-* options drop the changes of %s; correct them, and copy again with --overwrite", table), im.writeState(s))
}
