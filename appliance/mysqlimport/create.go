package mysqlimport

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
)

// A creator creates a schema's objects on a server.
type creator struct {
	conn   *conn
	schema *schema
	strict bool // the source is newer, so a definition that MySQL 5.5 would adjust is an error
	// The callback `failed` receives the error for an object. If it returns nil, the remaining objects are still
	// created.
	failed func(object string, err error) error
}

func (c *creator) check(object string, err error) error {
	if err == nil {
		return nil
	}
	return c.failed(object, err)
}

// createTables creates the databases and their tables. The databases must not exist yet.
func (c *creator) createTables() error {
	mode := "NO_ENGINE_SUBSTITUTION,ALLOW_INVALID_DATES"
	if c.strict {
		mode += ",STRICT_ALL_TABLES"
	}
	// A MEMORY table keeps the limit of the session that creates it.
	if err := c.conn.exec("SET foreign_key_checks = 0, max_heap_table_size = 1 << 40, sql_mode = " + quoteString(mode)); err != nil {
		return err
	}
	if c.conn.is8 {
		if err := c.conn.exec("SET explicit_defaults_for_timestamp = 1, sql_generate_invisible_primary_key = 0, sql_require_primary_key = 0"); err != nil {
			return err
		}
	}
	for _, d := range c.schema.databases {
		if err := c.check("database "+d.name, c.conn.exec("CREATE DATABASE "+quoteName(d.name)+" COLLATE "+d.collation)); err != nil {
			return err
		}
	}
	for _, t := range c.schema.tables {
		create := t.editDefaults(func(c column, printed string) string { return cmp.Or(t.exactDefaults[c.name], printed) })
		if c.conn.is8 && t.hasFulltext() {
			setting := "DEFAULT"
			if t.indexesStopwords {
				setting = "OFF"
			}
			create = "SET innodb_ft_enable_stopword = " + setting + "; " + create
		}
		if err := c.check(t.String(), c.conn.exec("USE "+quoteName(t.database)+"; "+create)); err != nil {
			return err
		}
	}
	return nil
}

// createPrograms creates routines, views, triggers and events. With slaveSide, events are created so that they do not run.
func (c *creator) createPrograms(slaveSide bool) error {
	var views []*program
	for _, p := range c.schema.programs {
		var err error
		switch {
		case p.kind == "VIEW": // a view may call a function
			views = append(views, p)
		case p.kind == "EVENT" && slaveSide:
			err = c.createProgram(p, disabledOnSlave(p.create))
		default:
			err = c.createProgram(p, p.create)
		}
		if err = c.check(p.String(), err); err != nil {
			return err
		}
	}
	return c.createViews(views)
}

// createViews creates the views. Because a view may depend on other views, it retries those that fail for as long as it
// makes progress.
func (c *creator) createViews(views []*program) error {
	errs := map[*program]error{}
	for before := len(views) + 1; len(views) < before; {
		before = len(views)
		views = slices.DeleteFunc(views, func(v *program) bool {
			errs[v] = c.createProgram(v, v.create)
			return errs[v] == nil
		})
	}
	for _, v := range views {
		if err := c.failed(v.String(), errs[v]); err != nil {
			return err
		}
	}
	return nil
}

var enabledEvent = regexp.MustCompile(`ON COMPLETION (NOT )?PRESERVE (ENABLE|DISABLE)( ON SLAVE)?`)

func disabledOnSlave(create string) string {
	return editUnquoted(create, enabledEvent, func(match string) string {
		return strings.Replace(match, "ENABLE", "DISABLE ON SLAVE", 1)
	})
}

// createProgram runs a CREATE statement under the settings that the program was first created with.
func (c *creator) createProgram(p *program, create string) (err error) {
	if err := c.conn.exec("USE " + quoteName(p.database)); err != nil {
		return err
	}
	at := slices.IndexFunc(c.schema.databases, func(d database) bool { return d.name == p.database })
	if now := c.schema.databases[at].collation; p.databaseCollation != "" && p.databaseCollation != now {
		alter := "ALTER DATABASE " + quoteName(p.database) + " COLLATE "
		if err := c.conn.exec(alter + p.databaseCollation); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.conn.exec(alter+now)) }()
	}
	defer func() { err = errors.Join(err, c.conn.exec(sessionSettings+", timestamp = DEFAULT")) }()
	err = c.conn.exec("SET sql_mode = " + quoteString(p.sqlMode) + ", time_zone = " + quoteString(p.timeZone) + ", timestamp = " + cmp.Or(p.timestamp, "DEFAULT") +
		", collation_connection = " + quoteString(p.connectionCollation) + ", character_set_client = " + quoteString(p.clientCharset))
	if err == nil {
		err = c.conn.exec(create)
	}
	if hasCode(err, codeUnsafeRoutine) { // the source has this function, so create it regardless of its characteristics
		err = c.conn.withGlobal("log_bin_trust_function_creators", "1", func() error { return c.conn.exec(create) })
	}
	return err
}
