package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/firmware/remote"
)

// applianceCommands returns the commands that manage machines running the boot image.
func applianceCommands(code *int, stderr io.Writer) *cobra.Command {
	home, _ := os.UserHomeDir() // without a home directory, --key must be given
	a := &managing{code: code, stderr: stderr}
	root := &cobra.Command{
		Use:   "appliance",
		Short: "Manage a machine that runs panda's boot image; see docs/appliance.md",
		Long:  "Manage a machine that runs panda's boot image. The machine accepts the SSH keys listed in its settings.\nssh panda@HOST accepts the same commands.",
	}
	f := root.PersistentFlags()
	f.StringVar(&a.client.Address, "to", "", "the machine: `HOST` or HOST:PORT")
	f.StringVar(&a.client.Key, "key", filepath.Join(home, ".ssh", "id_ed25519"), "your SSH private key file")
	f.StringVar(&a.client.Known, "known", filepath.Join(home, ".config", "panda", "known_hosts"), "`file` of known host keys")
	for _, c := range []struct {
		use, short string
		args       int
	}{
		{"status", "Show the machine's version, addresses and disks, and whether it is serving", 0},
		{"log", "Print the last lines of the machine's log", 0},
		{"update FILE", "Install a version and restart into it; the machine falls back if that version does not start serving", 1},
		{"read NAME", "Print the machine's machine.conf, panda.toml, redis.conf, my.cnf or init.sql", 1},
		{"write NAME", "Replace a configuration file with standard input; the change takes effect at the next restart", 1},
		{"data", "Stop the node, write all its files to standard output as a tar archive, and restart the node", 0},
		{"restart", "Restart the machine", 0},
		{"off", "Turn the machine off", 0},
	} {
		root.AddCommand(&cobra.Command{Use: c.use, Short: c.short, Args: cobra.ExactArgs(c.args), Run: func(cmd *cobra.Command, args []string) {
			a.run(cmd.Name(), args, cmd.InOrStdin(), cmd.OutOrStdout())
		}})
	}
	return root
}

type managing struct {
	client remote.Client
	code   *int
	stderr io.Writer
}

func (a *managing) run(word string, args []string, in io.Reader, out io.Writer) {
	a.client.Tell = func(text string) { fmt.Fprintln(a.stderr, "panda:", text) }
	err := func() error {
		if a.client.Address == "" {
			return fmt.Errorf("--to must name the machine")
		}
		if word == "update" {
			f, err := os.Open(args[0])
			if err != nil {
				return err
			}
			defer f.Close()
			in = f
		} else {
			if word != "write" {
				in = nil // leave standard input to the caller, such as a shell loop over hosts
			}
			if len(args) > 0 {
				word += " " + args[0]
			}
		}
		return a.client.Call(word, in, out)
	}()
	if err != nil {
		fmt.Fprintf(a.stderr, "panda: appliance: %v\n", err)
		*a.code = config.ExitFailure
	}
}
