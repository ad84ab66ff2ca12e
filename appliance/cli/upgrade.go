package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
)

const upgradeLong = `Hand a running node over to a new process, so that no client is refused.

The node starts the new process with its listening sockets. Once that one serves, the
old one answers who had connected to it, and ends. When the new one does not come to
serve, the old one goes on, and this command says why. Flags and config files are read
anew. The items, the rows of MEMORY tables and the settings that clients have changed
go over. New connections wait until they are there: about a second for
some gigabytes. Flash (flash.files, ext_path) begins empty, unless there is a memory
file (-e, --memory-file) or a data folder (persist.mode).

A new program that cannot take the items over, since it is of another version, or its
settings do not fit them, is refused, unless --without-items is given. A node of version
0.2.5 cannot hand them over, so that the cache begins empty.

An upgrade that would lose settings or MEMORY rows is refused, unless --allow-loss is given.
That concerns a cluster's MEMORY tables, and upgrades from or to 1.0.0-rc1 and earlier.

Only root and the node's own user may ask. SIGUSR2 does the same without a report.

Exit code: 0 done, 1 not done, 64 wrong arguments.`

// upgradeOptions are the flags of `panda upgrade`.
type upgradeOptions struct {
	appliance.UpgradeOptions
	node nodeChoice
}

// newUpgrade replaces a running node's process.
func newUpgrade(code *int, stderr io.Writer) *cobra.Command {
	var o upgradeOptions
	c := &cobra.Command{
		Use:        "upgrade [--binary PATH] [--pid PID | --pid-file FILE]",
		SuggestFor: []string{"restart", "reload"},
		Short:      "Hand a running node over to a new process, and refuse no connection",
		Long:       upgradeLong,
		Example:    "  panda upgrade\n  panda upgrade --binary /opt/panda-0.3/panda --pid-file /run/panda.pid",
		Args:       cobra.NoArgs,
		Run: func(c *cobra.Command, _ []string) {
			*code = config.ExitOK
			if err := o.run(c.OutOrStdout()); err != nil {
				fmt.Fprintf(stderr, "panda: no upgrade: %v\n", err)
				*code = config.ExitFailure
			}
		},
		ValidArgsFunction: noFiles,
	}
	f := c.Flags()
	f.StringVar(&o.Binary, "binary", "", "the new program (default: the path under which the node was started)")
	f.BoolVar(&o.WithoutItems, "without-items", false, "go on though the new process cannot take over the items")
	f.BoolVar(&o.AllowLoss, "allow-loss", false, "go on though run-time changes or the rows of MEMORY tables may be lost")
	o.node.flags(c)
	return c
}

func (o *upgradeOptions) run(stdout io.Writer) error {
	pid, err := o.node.find(appliance.Nodes)
	if err != nil {
		return err
	}
	if o.Binary != "" {
		if o.Binary, err = filepath.Abs(o.Binary); err != nil {
			return err
		}
	}
	from := time.Now()
	next, err := appliance.RequestUpgrade(pid, o.UpgradeOptions, func(text string) { fmt.Fprintf(stdout, "process %d: %s\n", pid, text) })
	if err != nil {
		return err
	}
	for _, name := range appliance.UpdatePIDFiles(pid, next) {
		fmt.Fprintf(stdout, "%s still names process %d: this user may not change it\n", name, pid)
	}
	fmt.Fprintf(stdout, "process %d serves in the place of %d, after %s\n", next, pid, time.Since(from).Round(time.Millisecond))
	return nil
}
