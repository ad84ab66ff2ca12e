package mysqld

import (
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// VariableTable returns the table that --verbose adds to --help: the variables' values after reading the options, in
// mysqld's format, which scripts parse.
func (c *Config) VariableTable() (string, error) {
	g := c.defaultVariables()
	if err := c.configure(g); err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\nVariables (--variable-name=value)\n%-49s Value (after reading options)\n%s %s\n", "and boolean options {FALSE|TRUE}", strings.Repeat("-", 49), strings.Repeat("-", 29))
	own := map[string]string{"socket": c.Socket, "port": fmt.Sprint(c.Port), "log_bin": "(No default value)"}
	if c.binlog.enabled {
		own["log_bin"] = c.binaryLogFiles().Base
	}
	g.NewSession(0).Each(ast.ScopeGlobal, func(name, value string) {
		if text, is := own[name]; is {
			value = text
		} else if variables.IsBoolean(name) {
			value = map[string]string{"ON": "TRUE", "OFF": "FALSE"}[value]
		}
		if variables.IsOption(name) {
			fmt.Fprintf(&b, "%-49s %s\n", dashed(name)[2:], value)
		}
	})
	b.WriteString("\n")
	return b.String(), nil
}
