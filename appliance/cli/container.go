package cli

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/container"
	"github.com/pandabeardb/panda/appliance/probe"
)

// runInContainer is Main in the container image, which has one more command: healthcheck.
func runInContainer(args []string, stdout, stderr io.Writer) int {
	var err error
	if len(args) == 2 && args[1] == "healthcheck" {
		if err = probe.Ask(); err == nil {
			return config.ExitOK
		}
	} else {
		entry := container.Entry{ReadServe: readServe, LimitMemory: appliance.LimitMemory, Log: slog.New(slog.NewTextHandler(stderr, nil)), Stdout: stdout}
		if args, err = entry.Prepare(args); err == nil {
			return dispatch(args, stdout, stderr)
		}
	}
	fmt.Fprintln(stderr, "panda:", err)
	return config.ExitFailure
}

func isInContainer() bool { return os.Getenv(container.Variable) != "" }

// readServe implements container.Entry.ReadServe.
func readServe(args []string) *config.Config {
	var o serveOptions
	c := &cobra.Command{}
	o.bind(c)
	c.Flags().SetOutput(io.Discard)
	if c.Flags().Parse(args) != nil || c.Flags().NArg() > 0 || o.print || o.write != "" {
		return nil
	}
	file, err := o.file()
	if err != nil {
		return nil
	}
	_, node, exit := o.read(c, file)
	if exit != nil || appliance.FindDataFolder(&node) != nil {
		return nil
	}
	return &node
}
