package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/datadir"
)

// An exportChoice lists the objects to export from a directory.
type exportChoice struct {
	dir     *datadir.Dir
	all     []datadir.Name // the databases of the directory
	unnamed bool           // the command line names no database or table
	schemas []datadir.Name // databases that are exported whole
	tables  []datadir.Name // the tables and views of those databases, and those named on the command line
}

// chooseExport resolves arguments to databases and tables. Without arguments it chooses all but MySQL's system
// databases. If `within` is set, only that database is searched.
func chooseExport(dir *datadir.Dir, within string, args []string) (*exportChoice, error) {
	all, err := dir.SchemaNames()
	if err != nil {
		return nil, err
	}
	c := &exportChoice{dir: dir, all: all, unnamed: within == "" && len(args) == 0}
	switch {
	case within != "" && len(args) == 0:
		args = []string{within}
		within = ""
	case len(args) == 0:
		c.schemas = slices.DeleteFunc(slices.Clone(all), c.isOwn)
		if len(c.schemas) == 0 {
			c.schemas = all
		}
	}
	for _, arg := range args {
		if err := c.add(within, arg); err != nil {
			return nil, err
		}
	}
	for _, s := range c.schemas {
		tables, err := dir.TablesOf(s)
		if err != nil {
			return nil, err
		}
		c.tables = append(c.tables, tables...)
	}
	seen := map[string]bool{}
	c.tables = slices.DeleteFunc(c.tables, func(n datadir.Name) bool {
		twice := seen[n.Path]
		seen[n.Path] = true
		return twice
	})
	return c, nil
}

// isOwn reports whether a database is a system database, which every server creates for itself.
func (c *exportChoice) isOwn(n datadir.Name) bool {
	if n.Schema == "sys" { // before MySQL 5.7, sys is an ordinary database
		_, err := c.dir.Find("sys", "sys_config")
		return err == nil
	}
	return slices.Contains(ownSchemas, n.Schema)
}

var ownSchemas = []string{"mysql", "performance_schema", "information_schema"}

// isWhole reports whether a whole database is exported.
func (c *exportChoice) isWhole(schema string) bool {
	return slices.ContainsFunc(c.schemas, func(n datadir.Name) bool { return n.Schema == schema })
}

// add resolves one argument: a database, a database.table, or a table alone. Each of these names may contain dots.
func (c *exportChoice) add(within, arg string) error {
	if within != "" {
		name, err := c.dir.Find(within, strings.TrimPrefix(arg, within+"."))
		c.tables = append(c.tables, name)
		return err
	}
	if i := schemaNamed(c.all, arg); i >= 0 {
		if !c.isWhole(c.all[i].Schema) {
			c.schemas = append(c.schemas, c.all[i])
		}
		return nil
	}
	for i, r := range arg {
		if r != '.' {
			continue
		}
		name, err := c.dir.Find(arg[:i], arg[i+1:])
		if !errors.Is(err, datadir.ErrNoTable) {
			c.tables = append(c.tables, name)
			return err
		}
	}
	name, err := c.dir.Find("", arg)
	if errors.Is(err, datadir.ErrNoTable) {
		return fmt.Errorf("%s: there is no such table or database", arg)
	}
	c.tables = append(c.tables, name)
	return err
}

// schemaNamed returns the index of the database with this name, or else of the only database that matches the name
// case-insensitively. Otherwise it returns -1.
func schemaNamed(all []datadir.Name, name string) int {
	var near []int
	for i, s := range all {
		if s.Schema == name {
			return i
		}
		if strings.EqualFold(s.Schema, name) {
			near = append(near, i)
		}
	}
	if len(near) == 1 {
		return near[0]
	}
	return -1
}

// chooseTable finds the table that a file belongs to.
func chooseTable(dir *datadir.Dir, schema, table string) (*exportChoice, error) {
	name, err := dir.Find(schema, table)
	return &exportChoice{dir: dir, tables: []datadir.Name{name}}, err
}
