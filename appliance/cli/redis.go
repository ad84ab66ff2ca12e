package cli

import (
	"io"
	"os"

	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
)

// redisServer runs panda as redis-server, which writes its log to standard output.
func redisServer(_ string, args []string, stdout, stderr io.Writer) int {
	c, exit := config.RedisServer(args, os.Stdin)
	if exit != nil {
		return finish(exit, stdout, stderr)
	}
	c.Version = version()
	log, err := c.Redis.OpenLog(stdout)
	if err != nil {
		return finish(&config.Exit{Code: config.ExitFailure, Stderr: "Can't open the log file: " + err.Error() + "\n"}, stdout, stderr)
	}
	if console.Terminal(stderr) {
		c.Redis.Progress = func(what string, total int64) (show func(int64), end func()) { return loadBar(stderr, what, total) }
	}
	return appliance.Run(c, log)
}

// loadBar returns a progress bar of the bytes read.
func loadBar(w io.Writer, what string, total int64) (show func(done int64), end func()) {
	bar := progressbar.NewOptions64(total+1, progressbar.OptionSetWriter(w), progressbar.OptionSetDescription(what),
		progressbar.OptionFullWidth(), progressbar.OptionShowBytes(true), progressbar.OptionThrottle(barEvery), progressbar.OptionClearOnFinish())
	return func(done int64) { bar.Set64(min(done, total)) }, func() { bar.Clear() }
}

// redisCommands returns the commands for Redis.
func redisCommands(code *int, stderr io.Writer) []*cobra.Command {
	return []*cobra.Command{{ // for the list of commands only: Main has handled it already
		Use:                "redis-server [redis.conf] [--name value]",
		Short:              "Serve with redis-server's own file and options; -h lists them",
		DisableFlagParsing: true,
		Run:                func(*cobra.Command, []string) {},
	}}
}
