package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/container"
	"github.com/pandabeardb/panda/appliance/credentials"
	"github.com/pandabeardb/panda/firmware/boot"
)

// programs are the servers that panda can replace. One is selected by the name of a link to panda, or by the first
// argument.
var programs = map[string]func(program string, args []string, stdout, stderr io.Writer) int{
	"memcached":       memcached,
	"memcached-debug": memcached,
	"redis-server":    redisServer,
	"mysqld":          mysqlServer,
}

// imageCommands are the panda commands that run instead of memcached when given as memcached's first argument. The
// container image's entry point is memcached. Without this list, memcached would ignore the argument and open a port
// without a login.
var imageCommands = []string{"redis-server", "mysqld", "serve", "panda"}

// HideArguments removes passwords from the process list, and returns the original command line.
func HideArguments() []string {
	if err := credentials.HideArguments(); err != nil {
		fmt.Fprintln(os.Stderr, "panda: a password stays visible in the process list:", err)
	}
	return credentials.Arguments()
}

// Main runs the program named in args, and returns its exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	applyPOSIXZone()
	if args[0] == boot.Program && os.Getpid() == 1 { // init of a machine that runs the boot image
		boot.Run()
	}
	if isInContainer() {
		return runInContainer(args, stdout, stderr)
	}
	return dispatch(args, stdout, stderr)
}

func dispatch(args []string, stdout, stderr io.Writer) int {
	if server := programs[filepath.Base(args[0])]; server != nil {
		if filepath.Base(args[0]) != "memcached" || !slices.Contains(imageCommands, container.Command(args[1:])) {
			return server(args[0], args[1:], stdout, stderr)
		} else if args[1] != "serve" {
			return dispatch(args[1:], stdout, stderr)
		}
	}
	if len(args) > 1 && programs[args[1]] != nil {
		return programs[args[1]](args[1], args[2:], stdout, stderr)
	}
	code := config.ExitOK
	root := newRoot(&code, stderr)
	root.SetArgs(args[1:])
	root.SetOut(stdout)
	root.SetErr(stderr)
	if root.Execute() != nil {
		return config.ExitUsage
	}
	return code
}

// memcached runs panda as memcached.
func memcached(program string, args []string, stdout, stderr io.Writer) int {
	c, exit := config.Memcached(program, args)
	if exit != nil {
		return finish(exit, stdout, stderr)
	}
	c.Version = version()
	return appliance.Run(c, stderr)
}

// finish prints an Exit's output and returns its code.
func finish(exit *config.Exit, stdout, stderr io.Writer) int {
	if exit.Stdout != "" {
		io.WriteString(stdout, exit.Stdout)
	}
	io.WriteString(stderr, exit.Stderr)
	if exit.Code != config.ExitOK {
		appliance.FailedStart(exit.Stderr)
	}
	return exit.Code
}

func newRoot(code *int, stderr io.Writer) *cobra.Command {
	root := &cobra.Command{
		Use:          "panda",
		Short:        "Panda Bear Database: one server that replaces memcached, Redis and MySQL",
		SilenceUsage: true,
		Version:      version(),
	}
	root.SetVersionTemplate("panda {{.Version}}\n") // as panda version
	root.SetErrPrefix("panda:")                     // like all other errors
	root.AddCommand(newServe(code, stderr), newDemo(code, stderr), newMemcached(), newImport(code, stderr), newStatus(code, stderr), newSnapshot(code, stderr), newInspect(code, stderr), newBench(code, stderr), newUpgrade(code, stderr), newVersion())
	root.AddCommand(newSecure(code, stderr), newBackup(code, stderr), newRestore(code, stderr))
	root.AddCommand(redisCommands(code, stderr)...)
	root.AddCommand(mysqlCommands(code, stderr)...)
	root.AddCommand(clusterCommands(code, stderr)...)
	root.AddCommand(hostCommands(code, stderr)...)
	root.AddCommand(applianceCommands(code, stderr))
	root.InitDefaultCompletionCmd()
	addUsageHints(root)
	return root
}

// newMemcached exists only for the list of commands; Main handles the command itself.
func newMemcached() *cobra.Command {
	return &cobra.Command{
		Use:                "memcached [memcached's flags]",
		Short:              "Serve with memcached's own flags; -h lists them",
		DisableFlagParsing: true,
		Run:                func(*cobra.Command, []string) {},
		ValidArgsFunction:  completeMemcached,
	}
}

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		Run:   func(c *cobra.Command, _ []string) { fmt.Fprintln(c.OutOrStdout(), "panda "+version()) },

		ValidArgsFunction: noFiles,
	}
}
