package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/mysqld"
	"github.com/pandabeardb/panda/disk/personality"
)

const convertLong = `Make a data directory of MySQL 5.5 behave like MySQL 8.4. The server must be stopped.

The command lists the defaults and meanings that change, and the tables, views and stored
programs that they affect. It converts the directory only with --apply. No table is rewritten.
A conversion cannot be undone, so take a backup first.

A cluster's replicas cannot be converted. Restore a backup of the cluster, convert each
restored directory, and start a new cluster from them.

Exit code: 0 listed or converted, 1 failed, 64 wrong arguments.`

func newConvert(code *int, stderr io.Writer) *cobra.Command {
	var version string
	var apply bool
	c := &cobra.Command{
		Use:     "convert DIR --mysql-version 8.4",
		Short:   "Make a MySQL 5.5 data directory behave like MySQL 8.4",
		Long:    convertLong,
		Example: "  panda convert /var/lib/mysql --mysql-version 8.4\n  panda convert /var/lib/mysql --mysql-version 8.4 --apply",
		Args:    cobra.ExactArgs(1),
		Run: func(c *cobra.Command, args []string) {
			to, err := personality.Parse(version)
			if err != nil {
				fmt.Fprintf(stderr, "panda: convert: --mysql-version: %v\n", err)
				*code = config.ExitUsage
			} else if err := mysqld.Convert(args[0], to, apply, c.OutOrStdout()); err != nil {
				fmt.Fprintf(stderr, "panda: convert: %v\n", err)
				*code = config.ExitFailure
			}
		},
	}
	c.Flags().StringVar(&version, "mysql-version", "", "the version to convert to: 8.4")
	c.Flags().BoolVar(&apply, "apply", false, "convert the directory after listing the changes")
	return c
}
