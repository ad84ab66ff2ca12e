package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
	"github.com/pandabeardb/panda/internal/configfiles"
)

// configFiles are looked for, in this order, when --config names none.
var configFiles = []string{"panda.toml", "/etc/panda/panda.toml"}

// configBytesMax limits how much of a config file is read: one byte more than appliance/config accepts.
const configBytesMax = 1<<20 + 1

const serveLong = `Serve memcache, Redis and, with --mysql, MySQL. Only this host can connect, unless --listen,
--redis-listen or --mysql-listen names other addresses. The server runs in the foreground;
Ctrl-C stops it.

  panda serve --data DIR --mysql     serve all three, and store keys and tables in DIR

Settings come from one TOML file: the one that --config names, or else ./panda.toml or
/etc/panda/panda.toml if it exists. That file overrides the *.toml files in the panda.d
folder beside it, and flags override both. --set changes any setting by name.

--print-config prints the effective settings as TOML, each with its description,
its default and the reason for it. --write-config FILE writes them to a new file. (Redirecting
the output with > would empty an existing config file before panda reads it.)`

// newServe returns `panda serve`, which runs a node with safe defaults.
func newServe(code *int, stderr io.Writer) *cobra.Command {
	var o serveOptions
	c := &cobra.Command{
		Use:        "serve",
		Short:      "Serve memcache, Redis and MySQL, with a config file or flags",
		SuggestFor: []string{"start", "run", "up", "daemon"},
		Long:       serveLong,
		Args:       noArguments(givenSwitch),
		Run:        func(c *cobra.Command, _ []string) { *code = o.run(c, stderr) },

		ValidArgsFunction: noFiles,
	}
	o.bind(c)
	completeServe(c)
	return c
}

// serveOptions are the flags of `panda serve`: the settings from config's table, and a few that manage settings.
type serveOptions struct {
	config  string
	set     []string
	initial []string
	print   bool
	write   string
	verbose bool

	parts []config.File // the files beside the config file
}

func (o *serveOptions) bind(c *cobra.Command) {
	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.config, "config", "", "config file (default: ./panda.toml, else /etc/panda/panda.toml)")
	f.BoolVar(&o.print, "print-config", false, "print the effective settings, and exit")
	f.StringVar(&o.write, "write-config", "", "write the effective settings to a new file, and exit")
	for _, s := range config.Flags() {
		f.VarP(&settingValue{text: s.Initial, flag: s}, s.Name, s.Short, s.Help)
		if s.Switch {
			f.Lookup(s.Name).NoOptDefVal = "true"
		}
	}
	f.StringArrayVar(&o.initial, "default", nil, "change a setting's default, which the file and other flags still override: NAME=VALUE")
	f.StringArrayVar(&o.set, "set", nil, "set any setting: NAME=VALUE, such as memcache.cas=false")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "short for --log-level=debug")
}

// settingValue is the value of a setting's flag. Repeated flags of a list setting form one list.
type settingValue struct {
	text  string
	flag  config.Flag
	parts []string
}

func (v *settingValue) String() string { return v.text }
func (v *settingValue) Type() string   { return v.flag.Wants }

func (v *settingValue) Set(text string) error {
	if v.text = text; v.flag.Repeats {
		v.parts = append(v.parts, text)
		v.text = config.ListText(v.parts)
	}
	return nil
}

// givenSwitch returns the first boolean setting on the command line, as the example for an error message.
func givenSwitch(c *cobra.Command) (name string) {
	for _, s := range config.Flags() {
		if s.Switch && (name == "" || c.Flags().Changed(s.Name)) {
			name = s.Name
		}
	}
	return name
}

// read returns the settings from a file and the flags, and the resulting Config.
func (o *serveOptions) read(c *cobra.Command, file config.File) (config.Settings, config.Config, *config.Exit) {
	defaults, err := namedSettings("--default", o.initial)
	var overrides []config.Override
	if err == nil {
		overrides, err = o.overrides(c)
	}
	if err != nil {
		return config.Settings{}, config.Config{}, &config.Exit{Code: config.ExitUsage, Stderr: fmt.Sprintf("panda: %v\n", err)}
	}
	settings, exit := config.ReadSettingsOf(o.parts, file, overrides, defaults...)
	if exit != nil {
		return settings, config.Config{}, exit
	}
	node, exit := config.Serve(settings)
	return settings, node, exit
}

func (o *serveOptions) run(c *cobra.Command, stderr io.Writer) int {
	file, err := o.file()
	if err != nil {
		return finish(&config.Exit{Code: config.ExitConfig, Stderr: fmt.Sprintf("panda: %v\n", err)}, nil, stderr)
	}
	settings, node, exit := o.read(c, file)
	if exit != nil {
		return finish(exit, c.OutOrStdout(), stderr)
	}
	if o.print {
		io.WriteString(c.OutOrStdout(), settings.Print())
		return config.ExitOK
	}
	if o.write != "" {
		if err := writeNew(o.write, settings.Print()); err != nil {
			fmt.Fprintf(stderr, "panda: --write-config: %v\n", err)
			return config.ExitFailure
		}
		return config.ExitOK
	}
	node.Version = version()
	if node.LogFormat == "auto" {
		node.LogFormat = "json"
		if console.Terminal(stderr) {
			node.LogFormat = "text"
		}
	}
	return appliance.Run(node, stderr)
}

// writeNew writes a file that must not exist yet.
func writeNew(name, text string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s already exists and was not changed; name another file", name)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

var errOrphanedParts = errors.New("settings that belong to it; restore the file, or create an empty one")

// file reads the config file and its parts. The file must exist if --config names it, or if it has parts, since the
// parts may set passwords.
func (o *serveOptions) file() (config.File, error) {
	names := configFiles
	if o.config != "" {
		names = []string{o.config}
	}
	for _, name := range names {
		data, err := configfiles.Read(name, readFile)
		switch {
		case err == nil:
			o.parts, err = readParts(name)
			return config.File{Name: name, Data: data}, err
		case errors.Is(err, os.ErrNotExist):
			parts, unreadable := readParts(name)
			switch o.parts = parts; {
			case unreadable != nil:
				return config.File{Name: name}, unreadable
			case len(parts) > 0:
				return config.File{Name: name}, fmt.Errorf("%s is missing, but %s has %w", name, partsFolder(name), errOrphanedParts)
			case o.config == "":
				continue
			}
		}
		return config.File{}, err
	}
	return config.File{}, nil
}

// partsFolder returns the directory with further settings: panda.d for panda.toml.
func partsFolder(name string) string { return strings.TrimSuffix(name, ".toml") + ".d" }

// readParts reads the *.toml files in the directory that partsFolder returns. An unreadable file is an error, since it
// may set a password.
// *.service.toml applies only to a systemd service, not to a node that is started by hand on the same host.
func readParts(name string) (parts []config.File, err error) {
	entries, err := configfiles.List(partsFolder(name))
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry, ".service.toml") && os.Getenv("STATE_DIRECTORY") == "" {
			continue
		}
		if part := (config.File{Name: filepath.Join(partsFolder(name), entry)}); err == nil && strings.HasSuffix(part.Name, ".toml") {
			part.Data, err = configfiles.Read(part.Name, readFile)
			parts = append(parts, part)
		}
	}
	return parts, err
}

func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, configBytesMax))
}

// namedSettings parses the NAME=VALUE arguments of a flag.
func namedSettings(flag string, texts []string) (list []config.Override, err error) {
	for _, text := range texts {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("%s %s: expected NAME=VALUE", flag, strconv.Quote(text))
		}
		list = append(list, config.Override{Spelling: flag + " " + name, Setting: name, Text: value})
	}
	return list, nil
}

// overrides returns the settings given by flags.
func (o *serveOptions) overrides(c *cobra.Command) (list []config.Override, err error) {
	if list, err = namedSettings("--set", o.set); err != nil {
		return nil, err
	}
	f := c.Flags()
	if o.verbose {
		list = append(list, config.Override{Spelling: "--verbose", Setting: "log.level", Text: "debug"})
	}
	for _, s := range config.Flags() {
		if !f.Changed(s.Name) {
			continue
		}
		text := f.Lookup(s.Name).Value.String()
		list = append(list, config.Override{Spelling: "--" + s.Name, Setting: s.Setting, Text: text})
	}
	return list, nil
}
