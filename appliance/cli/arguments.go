package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pandabeardb/panda/appliance/config"
)

// helpWidth is the width at which flag descriptions are wrapped.
const helpWidth = 110

func init() { cobra.AddTemplateFunc("flagUsages", flagUsages) }

// flagUsages lists flags for the help. It omits the "[=true|false]" that pflag adds to its own switches.
func flagUsages(flags *pflag.FlagSet) string {
	var listed pflag.FlagSet
	listed.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // hides the method IsBoolFlag
		}
		listed.AddFlag(&plain)
	})
	return listed.FlagUsagesWrapped(helpWidth)
}

// addUsageHints makes every command suggest the correct usage after a mistake.
func addUsageHints(root *cobra.Command) {
	root.SetFlagErrorFunc(flagError)
	addManualNote(root)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", " | flagUsages "))
	for _, c := range root.Commands() {
		addArgumentHint(c)
	}
}

// addArgumentHint makes a command print its usage line if it gets too few or too many arguments.
func addArgumentHint(c *cobra.Command) {
	for _, below := range c.Commands() {
		addArgumentHint(below)
	}
	if c.HasSubCommands() && !c.Runnable() { // otherwise a mistyped subcommand prints the help and succeeds
		c.Args, c.RunE = cobra.NoArgs, func(c *cobra.Command, _ []string) error { return c.Help() }
	}
	check := c.Args
	if check == nil {
		return
	}
	c.Args = func(c *cobra.Command, args []string) error {
		err := check(c, args)
		if err == nil || !strings.Contains(err.Error(), " arg(s)") && (c.HasSubCommands() || !strings.HasPrefix(err.Error(), "unknown command")) {
			return err
		}
		return fmt.Errorf("usage: %s", c.UseLine())
	}
}

// flagError extends an error with the flag or command that the user probably meant.
func flagError(c *cobra.Command, err error) error {
	var unknown interface {
		error
		GetSpecifiedName() string
		GetSpecifiedShortnames() string
	}
	if !errors.As(err, &unknown) || !strings.HasPrefix(err.Error(), "unknown") {
		return err
	}
	name, short := unknown.GetSpecifiedName(), unknown.GetSpecifiedShortnames() != ""
	if c.Name() == "serve" && (name == "d" || strings.HasPrefix(name, "daemon")) {
		return fmt.Errorf("%w; panda serve always runs in the foreground, as systemd and containers expect; use `panda memcached -d` for a daemon", err)
	}
	if serve, _, none := c.Root().Find([]string{"serve"}); none == nil && !c.HasParent() &&
		(short && serve.Flags().ShorthandLookup(name) != nil || !short && serve.Flags().Lookup(name) != nil) {
		return fmt.Errorf("%w; that flag belongs to panda serve", err)
	}
	var known []string
	c.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
	if meant := config.Nearest(name, known); meant != "" && !short {
		return fmt.Errorf("%w; did you mean --%s?", err, meant)
	}
	return fmt.Errorf("%w; `%s --help` lists the flags", err, c.CommandPath())
}

// noArguments rejects positional arguments. The callback `example` returns a boolean flag of the command, for the
// message.
func noArguments(example func(c *cobra.Command) string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		if err := switchValue(args, example(c)); err != nil {
			return err
		}
		if strings.Contains(args[0], "://") { // it may contain a password
			return fmt.Errorf("%s takes only flags, and a URL is not a flag", c.Name())
		}
		return fmt.Errorf("%s takes only flags, and %q is not a flag", c.Name(), args[0])
	}
}

// named returns an `example` callback for noArguments that always returns `flag`.
func named(flag string) func(*cobra.Command) string {
	return func(*cobra.Command) string { return flag }
}

// switchValue rejects "true" and "false" as arguments. The user meant them as the value of a boolean flag. That value
// must follow an "=", because a boolean flag is also valid without a value.
func switchValue(args []string, example string) error {
	if len(args) > 0 && (args[0] == "true" || args[0] == "false") {
		return fmt.Errorf("unexpected argument %q: the value of a boolean flag must follow an =, as in --%s=%s", args[0], example, args[0])
	}
	return nil
}
