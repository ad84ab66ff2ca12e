package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/credentials"
)

const upgradeLong = `Hand a running node over to a new process without refusing any client.

The node starts the new process and passes it the listening sockets. Once the new process
is serving, the old one answers the clients that are already connected, and exits. If the new
process fails to start, the old one continues, and this command prints the reason.

Flags and config files are read again. The items, the rows of MEMORY tables and the settings
that clients have changed are transferred. New connections wait for the transfer, which takes
about a second for several gigabytes. Flash (flash.files, ext_path) starts empty, unless there
is a memory file (-e, --memory-file) or a data folder (persist.mode).

If the new program cannot take over the items, because of its version or its settings, the
upgrade is refused unless you pass --without-items. A node of version 0.2.5 cannot hand over
its items, so the cache starts empty.

An upgrade that would lose settings or MEMORY rows is refused unless you pass --allow-loss.
This can happen if a cluster has MEMORY tables, or if the old or new program is 1.0.0-rc1
or earlier. Those releases show their settings only to a client that has logged in, so if
MySQL's root has a password, pass --mysql-password-file.

An upgrade also needs --allow-loss if the new configuration drops a login that the node now requires.

panda mysqld cannot be upgraded in this way: install the new binary, and restart the server.

Only root and the node's own user may upgrade a node. Sending SIGUSR2 to the node also upgrades
it, but the result then appears only in its log.

Exit code: 0 done, 1 failed, 64 wrong arguments.`

// upgradeOptions are the flags of `panda upgrade`.
type upgradeOptions struct {
	appliance.UpgradeOptions
	node         nodeChoice
	passwordFile string
}

// newUpgrade returns `panda upgrade`, which replaces a running node's process.
func newUpgrade(code *int, stderr io.Writer) *cobra.Command {
	var o upgradeOptions
	c := &cobra.Command{
		Use:        "upgrade [--binary PATH] [--pid PID | --pid-file FILE]",
		SuggestFor: []string{"restart", "reload"},
		Short:      "Hand a running node over to a new process without refusing connections",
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
	f.BoolVar(&o.WithoutItems, "without-items", false, "upgrade even if the new process cannot take over the items")
	f.BoolVar(&o.AllowLoss, "allow-loss", false, "upgrade even if logins, run-time changes, the rows of MEMORY tables or the last copy of keys may be lost")
	f.StringVar(&o.MySQLUser, "mysql-user", "", "the MySQL account that reads the settings of 1.0.0-rc1 or earlier (default: root)")
	f.StringVar(&o.passwordFile, "mysql-password-file", "", "a file with the password of --mysql-user")
	o.node.flags(c)
	return c
}

func (o *upgradeOptions) run(stdout io.Writer) error {
	pid, err := o.node.find(appliance.UpgradeCandidates)
	if err != nil {
		return err
	}
	if o.passwordFile != "" {
		if o.MySQLPassword, err = credentials.ReadPassword(o.passwordFile); err != nil {
			return fmt.Errorf("--mysql-password-file: %w", err)
		}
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
		fmt.Fprintf(stdout, "%s still names process %d, because you may not write to that file\n", name, pid)
	}
	fmt.Fprintf(stdout, "process %d has taken over from process %d, after %s\n", next, pid, time.Since(from).Round(time.Millisecond))
	return nil
}
