package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
)

const mysqldHelp = `panda mysqld serves MySQL 5.5's clients on a data directory of MySQL's own.

  panda mysqld --datadir=DIR [options of mysqld]

An empty DIR becomes a data directory; root comes in from this host, without a
password. It takes the options of MySQL 5.5's mysqld, and its my.cnf with the
groups [mysqld] and [server]: --defaults-file=FILE names another file,
--no-defaults reads none. System variables are options, too: --max-connections=500.
An option that is not supported is named in the log or refused: docs/options.md.

  --bind-address=ADDRESS   listen there only        --port=N          3306
  --socket=FILE            /tmp/mysql.sock          --skip-networking socket only
  --skip-grant-tables      everybody may do all     --user=NAME       run as that user
  --panda-trial            run on a copy of a data directory, beside the original
  --panda-admin=ADDRESS    serve metrics, health and the console, e.g. 127.0.0.1:8088
  --verbose --help         list the variables after reading the options
`

// mysqlServer stands in for mysqld.
func mysqlServer(_ string, args []string, stdout, stderr io.Writer) int {
	c, exit := mysqld.Read(args)
	switch {
	case exit != nil:
		return finish(exit, stdout, stderr)
	case c.Defaults != nil:
		fmt.Fprintf(stdout, "mysqld would have been started with the following arguments:\n%s \n", strings.Join(c.Defaults, " "))
		return config.ExitOK
	case c.HelpWanted && c.Verbose && !c.Version:
		table, err := c.VariableTable()
		if err != nil {
			return finish(&config.Exit{Code: config.ExitFailure, Stderr: "panda mysqld: " + err.Error() + "\n"}, stdout, stderr)
		}
		io.WriteString(stdout, mysqldHelp+table)
		return config.ExitOK
	case c.HelpWanted:
		io.WriteString(stdout, mysqldHelp)
		return config.ExitOK
	case c.Version:
		fmt.Fprintf(stdout, "mysqld  Ver %s (panda %s)\n", mysqld.Version, version())
		return config.ExitOK
	}
	return appliance.RunMySQL(c, version(), stderr)
}

// newMySQLD is for the list of commands only: Main has handled it already.
func newMySQLD() *cobra.Command {
	return &cobra.Command{
		Use:                "mysqld --datadir=DIR [mysqld's options]",
		Short:              "Serve MySQL 5.5's clients with mysqld's own options; --help tells more",
		DisableFlagParsing: true,
		Run:                func(*cobra.Command, []string) {},
	}
}
