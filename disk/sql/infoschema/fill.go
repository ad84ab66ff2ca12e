package infoschema

import "strings"

// fillFuncs maps each table's name, in upper case, to the function that generates its rows. Other tables are empty.
var fillFuncs = map[string]func(w *filler) error{
	"CHARACTER_SETS":                        func(w *filler) error { return w.addRecorded(w.constantRows("character_sets")) },
	"COLLATIONS":                            fillCollations,
	"COLLATION_CHARACTER_SET_APPLICABILITY": fillCollations,
	"ENGINES":                               fillEngines,
	"PLUGINS":                               fillPlugins,
	"SCHEMATA":                              fillSchemata,
	"TABLES":                                fillTables,
	"COLUMNS":                               fillColumns,
	"STATISTICS":                            fillStatistics,
	"TABLE_CONSTRAINTS":                     fillConstraints,
	"KEY_COLUMN_USAGE":                      fillKeyColumnUsage,
	"REFERENTIAL_CONSTRAINTS":               fillReferentialConstraints,
	"VIEWS":                                 fillViews,
	"ROUTINES":                              fillRoutines,
	"PARAMETERS":                            fillParameters,
	"TRIGGERS":                              fillTriggers,
	"PARTITIONS":                            fillPartitions,
	"PROFILING":                             fillProfiling,
	"EVENTS":                                fillEvents,
	"USER_PRIVILEGES":                       func(w *filler) error { return w.addGrants("USER") },
	"SCHEMA_PRIVILEGES":                     func(w *filler) error { return w.addGrants("SCHEMA") },
	"TABLE_PRIVILEGES":                      func(w *filler) error { return w.addGrants("TABLE") },
	"COLUMN_PRIVILEGES":                     func(w *filler) error { return w.addGrants("COLUMN") },
	"INNODB_TRX":                            fillWithInnoDB(fillTransactions),
	"INNODB_LOCKS":                          fillWithInnoDB(fillLocks),
	"INNODB_LOCK_WAITS":                     fillWithInnoDB(fillLockWaits),
	"PROCESSLIST":                           fillProcessList,
	"GLOBAL_VARIABLES":                      func(w *filler) error { return w.addVariables(w.server.Variables, true) },
	"SESSION_VARIABLES":                     func(w *filler) error { return w.addVariables(w.server.Variables, false) },
	"GLOBAL_STATUS":                         func(w *filler) error { return w.addVariables(w.server.Status, true) },
	"SESSION_STATUS":                        func(w *filler) error { return w.addVariables(w.server.Status, false) },
	"CHECK_CONSTRAINTS":                     fillCheckConstraints,
	"KEYWORDS":                              fillKeywords,
	"ST_GEOMETRY_COLUMNS":                   fillGeometryColumns,
	"VIEW_TABLE_USAGE":                      fillViewTableUsage,
	"USER_VARIABLES_BY_THREAD":              fillUserVariables,
	"METADATA_LOCKS":                        fillMetadataLocks,
	"SETUP_INSTRUMENTS":                     fillInstruments,
	"THREADS":                               fillThreads,
	"PERSISTED_VARIABLES":                   fillPersistedVariables,
	"ADMINISTRABLE_ROLE_AUTHORIZATIONS":     fillRoles,
	"APPLICABLE_ROLES":                      fillRoles,
	"ENABLED_ROLES":                         fillRoles,
	"ROLE_COLUMN_GRANTS":                    fillRoles,
	"ROLE_ROUTINE_GRANTS":                   fillRoles,
	"USER_ATTRIBUTES":                       fillRoles,
	"ROLE_TABLE_GRANTS":                     fillRoles,
}

// recordedRows returns the recorded rows of a constant table.
func recordedRows(name string) (rows [][]string) {
	for line := range strings.Lines(string(recordedFile(name + ".txt"))) {
		rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
	}
	return rows
}

func (w *filler) addRecorded(rows [][]string) error {
	for _, line := range rows {
		cells := make([]any, len(line))
		for i, text := range line {
			if text != "NULL" {
				cells[i] = text
			}
		}
		if err := w.addRow(cells...); err != nil {
			return err
		}
	}
	return nil
}

// fillPlugins lists the built-in plugins, and then the installed ones.
func fillPlugins(w *filler) error {
	err := w.addRecorded(recordedRows("plugins"))
	if err == nil && w.isDictionary() {
		err = w.addRow("caching_sha2_password", "1.0", "ACTIVE", "AUTHENTICATION", "1.0", nil, nil, "Panda Bear Database", "Login with salted SHA-256 hashes", "Apache-2.0", "FORCE")
	}
	if s, ok := w.server.(PluginLister); ok {
		s.Plugins(func(name, library string) {
			if err == nil {
				err = w.addRow(name, "1.0", "ACTIVE", "REPLICATION", "1.0", library, "1.2", nil, "Semi-synchronous replication", "GPL", "ON")
			}
		})
	}
	return err
}

func (w *filler) addVariables(from func(bool, func(name, value string)), global bool) (err error) {
	from(global, func(name, value string) {
		if err == nil {
			if !w.server.InShow() && w.table.Schema == Schema {
				name = strings.ToUpper(name)
			}
			err = w.addRow(name, value)
		}
	})
	return err
}

func fillProcessList(w *filler) error {
	for _, p := range w.server.Processes() {
		var schema, state, info any
		if p.Schema != "" {
			schema = p.Schema
		}
		if p.State != "" || p.Command == "Sleep" {
			state = p.State
		}
		if p.Info != "" {
			info = p.Info
		}
		if err := w.addRow(p.ID, p.User, p.Host, schema, p.Command, int64(secondsSince(p.Since)), state, info, "PRIMARY"); err != nil {
			return err
		}
	}
	return nil
}

// Privileges returns the rows of SHOW PRIVILEGES: name, context and comment.
func Privileges() [][]string { return recordedRows("privileges") }

// A PluginLister is a Server that can have plugins.
type PluginLister interface {
	Plugins(each func(name, library string))
}
