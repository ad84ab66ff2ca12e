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

const mysqldHelp = `panda mysqld serves MySQL's clients from a MySQL data directory.

  panda mysqld --datadir=DIR [options of mysqld]

An empty DIR is initialized as a data directory; root can then log in from this host
without a password. The command takes the options of MySQL 5.5's mysqld, and reads the
groups [mysqld] and [server] of my.cnf. --defaults-file=FILE names another file, and
--no-defaults reads none. System variables are options too: --max-connections=500.
An unsupported option is either logged or refused; see docs/options.md.

  --bind-address=ADDRESS   listen only on this address
  --port=N                 TCP port (default: 3306)
  --socket=FILE            Unix socket (default: /tmp/mysql.sock)
  --skip-networking        listen only on the Unix socket
  --skip-grant-tables      check no logins or privileges
  --user=NAME              run as this user
  --panda-trial            --datadir is a copy; do not disturb the original server
  --panda-admin=ADDRESS    serve metrics, health and the console, e.g. 127.0.0.1:8088
  --verbose --help         list the variables after reading the options
`

// mysqlServer runs panda as mysqld.
func mysqlServer(_ string, args []string, stdout, stderr io.Writer) int {
	c, exit := mysqld.Read(args)
	if exit != nil {
		return finish(exit, stdout, stderr)
	}
	switch c.UseDefaultLog(); {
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
		io.WriteString(stdout, mysqldHelp+manualNote())
		return config.ExitOK
	case c.Version:
		fmt.Fprintf(stdout, "mysqld  Ver %s (panda %s)\n", c.ServerVersion(), version())
		return config.ExitOK
	}
	return appliance.RunMySQL(c, version(), stderr)
}

// newMySQLD exists only for the list of commands; Main handles the command itself.
func newMySQLD() *cobra.Command {
	return &cobra.Command{
		Use:                "mysqld --datadir=DIR [mysqld's options]",
		Short:              "Serve MySQL's clients with mysqld's own options; see --help",
		DisableFlagParsing: true,
		Run:                func(*cobra.Command, []string) {},
	}
}
