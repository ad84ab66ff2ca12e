package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pandabeardb/panda/appliance"
	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/console"
)

// configFiles are looked for, in this order, when --config names none.
var configFiles = []string{"panda.toml", "/etc/panda/panda.toml"}

// configBytesMax bounds what is read of a config file: one byte more than what
// is accepted (appliance/config).
const configBytesMax = 1<<20 + 1

const serveLong = `Serve memcache, Redis and, with --mysql, MySQL: to this host alone unless --listen,
--redis-listen and --mysql-listen say otherwise. It stays in the foreground: Ctrl-C ends it.

  panda serve --data DIR --mysql     all three, with keys and tables kept in DIR

Settings come from one TOML file: --config, else ./panda.toml, else
/etc/panda/panda.toml, where there is one. It wins over the *.toml files in panda.d
beside it. Flags win over both; --set takes any setting by name.
--print-config prints the settings in force as such a
file, with what each does, its default and its reason; --write-config FILE writes
them to a file that is not there yet. (A shell's > would empty the file before
panda has read it.)`

// newServe runs a node with safe defaults.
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

// serveOptions are the flags of `panda serve`: those of the settings, from
// config's table, and a few about settings.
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
	f.BoolVar(&o.print, "print-config", false, "print the settings in force, and exit")
	f.StringVar(&o.write, "write-config", "", "write the settings in force to a new file, and exit")
	for _, s := range config.Flags() {
		f.VarP(&settingValue{text: s.Initial, flag: s}, s.Name, s.Short, s.Help)
		if s.Switch {
			f.Lookup(s.Name).NoOptDefVal = "true"
		}
	}
	f.StringArrayVar(&o.initial, "default", nil, "another default of a setting, over which the file and other flags win: NAME=VALUE")
	f.StringArrayVar(&o.set, "set", nil, "set any setting: NAME=VALUE, such as memcache.cas=false")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "short for --log-level=debug")
}

// settingValue is what a flag gives for a setting. Several of a list are one list.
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

// givenSwitch is the first switch among the settings that stands alone on the
// command line, or would.
func givenSwitch(c *cobra.Command) (name string) {
	for _, s := range config.Flags() {
		if s.Switch && (name == "" || c.Flags().Changed(s.Name)) {
			name = s.Name
		}
	}
	return name
}

// read returns the settings of a file and the flags, and what they mean.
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

// writeNew writes a file that must not be there.
func writeNew(name, text string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s is there already, and stays as it is: name another file", name)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

// file reads the config file, and its parts. One that --config names must be there.
func (o *serveOptions) file() (config.File, error) {
	names := configFiles
	if o.config != "" {
		names = []string{o.config}
	}
	for _, name := range names {
		data, err := readFile(name)
		switch {
		case err == nil:
			o.parts, err = readParts(name)
			return config.File{Name: name, Data: data}, err
		case o.config == "" && errors.Is(err, os.ErrNotExist):
			continue
		}
		return config.File{}, err
	}
	return config.File{}, nil
}

// partsFolder returns the directory with further settings: panda.d for panda.toml.
func partsFolder(name string) string { return strings.TrimSuffix(name, ".toml") + ".d" }

// readParts reads the *.toml files in that directory. One that cannot be read is an error, since it may set a password.
// *.service.toml is only for a service of systemd, not for a node that somebody starts by hand on the same host.
func readParts(name string) (parts []config.File, err error) {
	entries, err := os.ReadDir(partsFolder(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".service.toml") && os.Getenv("STATE_DIRECTORY") == "" {
			continue
		}
		if part := (config.File{Name: filepath.Join(partsFolder(name), e.Name())}); err == nil && strings.HasSuffix(part.Name, ".toml") {
			part.Data, err = readFile(part.Name)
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

// namedSettings are those that stand behind a flag, as NAME=VALUE.
func namedSettings(flag string, texts []string) (list []config.Override, err error) {
	for _, text := range texts {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return nil, fmt.Errorf("%s %s: it wants NAME=VALUE", flag, strconv.Quote(text))
		}
		list = append(list, config.Override{Spelling: flag + " " + name, Setting: name, Text: value})
	}
	return list, nil
}

// overrides are the settings that flags gave.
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
