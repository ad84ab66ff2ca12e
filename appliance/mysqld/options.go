package mysqld

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/appliance/config"
	"github.com/pandabeardb/panda/appliance/optionfile"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/support"
)

// A Config holds the options of a MySQL server.
type Config struct {
	DataDir      string
	Addresses    []string // listen addresses with ports; nil: use Hosts and Port
	Hosts        []string // listen hosts; empty: all addresses
	Port         int
	Socket       string // "": none
	PIDFile      string
	LogFile      string // "": standard error
	User         string
	InitFile     string
	Admin        string            // the address of the admin port of `panda mysqld`; "": none
	OpenToAll    bool              // --skip-grant-tables
	StaysOpen    bool              // with OpenToAll: FLUSH PRIVILEGES does not start to check logins
	Carried      map[string]string // the RuntimeChanges of the previous process
	MemoryImages map[string][]byte // from the previous process's Service.TableState; emptied at startup
	Counters     map[string]uint64 // the previous process's AUTO_INCREMENT counters; emptied at startup
	NoNetwork    bool
	Resolves     bool // names of clients are looked up
	CoreFile     bool
	Monitored    bool // statements are counted by fingerprint, and Server.State may be called
	root         rootGuard
	MayStop      func() error        // called before a client shuts the server down; nil: the client's privilege is enough
	Variables    []optionfile.Option // system variables, by their names
	Warnings     []string
	HelpWanted   bool
	Verbose      bool // with HelpWanted: the options are checked, and VariableTable is printed
	Version      bool
	Defaults     []string // for --print-defaults: all options as written; they are not applied

	OnlyCluster   bool     // clients are refused until the node serves a cluster's tables
	ReadAddresses []string // of a cluster's read-only port

	InitFileFailed func(error)       // set in an upgrade, where an error of InitFile does not stop the server
	InitVariables  map[string]string // the variables that InitFile has set in the previous process

	// Inherited returns the listener for an address if the process was started with one. The field may be nil.
	Inherited func(network, address string) (*os.File, bool)

	given          map[string]optionfile.Option // the last occurrence of each option, by its full name
	maxima         []optionfile.Option          // --maximum-name
	personality    personality.Personality
	slave          slaveConfig
	binlog         binaryLogConfig
	socketOptional bool    // failing to bind Socket is only a warning
	awaitsCluster  bool    // this server refuses clients; see OnlyCluster
	common         *common // nil: the server shares nothing with others
}

// clone returns a copy for one server, which adds its own warnings.
func (c *Config) clone() *Config {
	own := *c
	own.Warnings = slices.Clone(c.Warnings)
	return &own
}

// Read parses mysqld's command line and its option files.
func Read(args []string) (*Config, *config.Exit) {
	c := &Config{Port: 3306, Socket: "/tmp/mysql.sock", Resolves: true, given: map[string]optionfile.Option{}}
	if c.askedForText(args) {
		return c, nil
	}
	if dir := os.Getenv("TMPDIR"); dir != "" { // as in MySQL; an option overrides it
		c.Variables = []optionfile.Option{{Name: "tmpdir", Value: dir, Given: true}}
	}
	given, rest, err := c.readOptions(args)
	isPrint := func(o optionfile.Option) bool { return o.Name == "print_defaults" }
	if err == nil && slices.ContainsFunc(given, isPrint) { // init scripts use this to find the data directory
		c.Defaults = []string{}
		for _, o := range slices.DeleteFunc(given, isPrint) {
			c.Defaults = append(c.Defaults, o.Written)
		}
		return c, nil
	}
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("Too many arguments (first extra is '%s').", rest[0]) //lint:ignore ST1005 mysqld's sentence
	}
	if err == nil && slices.ContainsFunc(given, isTrialOption) {
		given, err = forTrial(given)
	}
	hint := ""
	for i := 0; i < len(given) && err == nil; i++ {
		if err = c.take(given[i]); err != nil && given[i].Where != optionfile.CommandLine {
			hint = "\nIf that file belongs to another server, put --no-defaults or --defaults-file=FILE before all other options."
		}
	}
	if err == nil {
		err = c.finish()
	}
	if err != nil {
		return nil, &config.Exit{Code: config.ExitFailure, Stderr: "panda mysqld: " + err.Error() + hint + "\n"}
	}
	return c, nil
}

// askedForText looks for --help and --version on the command line. These work even if the option files have errors,
// unless --verbose requests the options' values.
func (c *Config) askedForText(args []string) bool {
	given, _, _ := optionfile.Read(append([]string{"--no-defaults"}, slices.DeleteFunc(slices.Clone(args), optionfile.ChoosesFiles)...), c.groups())
	for _, o := range given {
		c.HelpWanted = c.HelpWanted || o.Name == "help"
		c.Version = c.Version || o.Name == "version"
		c.Verbose = c.Verbose || o.Name == "verbose"
		if o.Name == personalityOption {
			c.setPersonality(o.Value) // an invalid name leaves the default
		}
	}
	return c.HelpWanted && !c.Verbose || c.Version
}

// take applies one option.
func (c *Config) take(o optionfile.Option) error {
	written := o.Name
	name, loose := strings.CutPrefix(o.Name, "loose_")
	if _, variable, ok := strings.Cut(name, "."); ok && strings.HasPrefix(variable, "key_") { // of a named key cache
		name = variable
	}
	full, prefix, err := resolve(olderName(name))
	if loose && isNewerOption(full) && !c.personality.HasNewerVariables() {
		full = ""
	}
	if full == "" {
		if err == nil {
			err = fmt.Errorf("unknown option '%s'", dashed(written))
		}
		if loose {
			c.warn("%s: %v", o.Where, err)
			return nil
		}
		return fmt.Errorf("%s: %w", o.Where, err)
	}
	o.Name = full
	switch prefix {
	case "maximum_":
		if err := variables.NewGlobal(nil).SetMaximum(full, o.Value); err != nil {
			c.warn("%s: %s is not supported: %v", o.Where, dashed(written), err)
		} else {
			c.maxima = append(c.maxima, o)
		}
		return nil
	case "skip_", "disable_":
		o.Value, o.Given = switchText(o.Given && isOff(o.Value)), true
	case "enable_":
		o.Value, o.Given = switchText(!o.Given || !isOff(o.Value)), true
	}
	if err := c.apply(o); err != nil {
		return fmt.Errorf("%s: %s: %w", o.Where, dashed(full), err)
	}
	return nil
}

// resolve looks up an option by name. The name may begin with one of mysqld's prefixes.
func resolve(name string) (full, prefix string, err error) {
	if full, err = find(name); full != "" {
		return full, "", nil
	}
	for _, prefix := range []string{"skip_", "disable_", "enable_", "maximum_"} {
		if bare, ok := strings.CutPrefix(name, prefix); ok {
			full, err = find(bare)
			return full, prefix, err
		}
	}
	return "", "", err
}

// find finds an option by its name or a unique prefix, such as key_buffer in old files.
func find(name string) (string, error) {
	if _, ok := supportByName[name]; ok {
		return name, nil
	}
	var meant []string
	for n := range supportByName {
		if strings.HasPrefix(n, name) && !isNewerOption(n) {
			meant = append(meant, n)
		}
	}
	slices.Sort(meant)
	switch len(meant) {
	case 0:
		return "", nil
	case 1:
		return meant[0], nil
	}
	return "", fmt.Errorf("ambiguous option '--%s' (%s, %s)", name, meant[0], meant[1])
}

// apply sets an option whose full name is already resolved, and reports an unsupported option.
func (c *Config) apply(o optionfile.Option) error {
	c.given[o.Name] = o
	if strings.HasPrefix(o.Name, "ssl_") { // it implies --ssl, also after --skip-ssl
		delete(c.given, "ssl")
	}
	value := o.Value
	if !o.Given && !variables.IsText(o.Name) {
		value = "1"
	}
	set, special := setters[o.Name]
	switch e := supportByName[o.Name]; {
	case o.Name == "init_file" && !o.Given: // the file may be the one that sets the passwords
		return errors.New("it requires an argument")
	case special:
		return set(c, o.Value)
	case variables.Exists(o.Name) && !variables.IsOption(o.Name), variables.IsFixedUnder(c.personality, o.Name):
		c.warn("%s: %s is ignored: this variable cannot be set by an option", o.Where, dashed(o.Name))
		return nil
	case variables.WorksOnlyUnder(c.personality, o.Name):
	case e.Class == support.Unsupported && e.Reported(normalize(o.Name, value)) && !(e.Refused && e.Values == nil && isOff(value)):
		if e.Refused {
			return fmt.Errorf("it is not supported: %s", e.Note)
		}
		c.warn("%s: %s is not supported: %s", o.Where, dashed(o.Name), e.Note)
		if variables.IsNewer(o.Name) { // it goes on showing the value that applies
			return nil
		}
	}
	if slices.Contains(formerOptions, o.Name) {
		c.applyFormerOption(o, value)
	} else if variables.Exists(o.Name) && !supportByName[o.Name].Refused {
		return c.variable(o.Name, value)
	}
	return nil
}

// applyFormerOption sets the variable of one of formerOptions, if the personality has it. These options accept any value
// under 5.5, so no value prevents the start under 8.4 either.
func (c *Config) applyFormerOption(o optionfile.Option, value string) {
	if !c.personality.HasNewerVariables() {
		return
	}
	if variables.IsBoolean(o.Name) {
		value = switchText(!isOff(value)) // as isSet reads it
	}
	if err := c.variable(o.Name, value); err != nil {
		c.warn("%s: %s is ignored: %v", o.Where, dashed(o.Name), err)
	}
}

// normalize returns a value in the form that the lists of supported values use.
func normalize(name, value string) string {
	if shown, err := variables.Normalize(name, value); err == nil {
		return shown
	}
	switch {
	case isOff(value):
		return "OFF"
	case isOn(value):
		return "ON"
	}
	return value
}

func (c *Config) warn(format string, args ...any) {
	c.Warnings = append(c.Warnings, fmt.Sprintf(format, args...))
}

// dashed is an option's name as the manual writes it.
func dashed(name string) string { return "--" + strings.ReplaceAll(name, "_", "-") }

func isOn(value string) bool {
	return value == "" || strings.EqualFold(value, "on") || strings.EqualFold(value, "true") || value == "1"
}

func isOff(value string) bool {
	return strings.EqualFold(value, "off") || strings.EqualFold(value, "false") || value == "0" || strings.EqualFold(value, "disabled")
}

func switchText(on bool) string {
	if on {
		return "1"
	}
	return "0"
}

// isSet reports whether a boolean option that is not a system variable was given and not turned off.
func (c *Config) isSet(name string) bool {
	o, ok := c.given[name]
	return ok && !isOff(o.Value)
}

// isUnset reports whether a boolean option that is not a system variable was turned off.
func (c *Config) isUnset(name string) bool {
	o, ok := c.given[name]
	return ok && isOff(o.Value)
}

// variable checks a value, and keeps it for the server's start.
func (c *Config) variable(name, value string) error {
	if _, err := variables.Normalize(name, value); err != nil {
		return err
	}
	if name == "binlog_checksum" { // its values depend on the personality
		if err := c.defaultVariables().Configure(name, value); err != nil {
			return err
		}
	}
	c.Variables = append(c.Variables, optionfile.Option{Name: name, Value: value, Given: true})
	return nil
}

// text returns the last value that was kept for a variable, as SHOW VARIABLES prints it.
func (c *Config) text(name string) (value string, given bool) {
	for _, v := range slices.Backward(c.Variables) {
		if v.Name == name {
			value, _ = variables.Normalize(name, v.Value)
			return value, true
		}
	}
	return "", false
}

// number is like `text`, but for an integer variable. It returns 0 if the variable was not given.
func (c *Config) number(name string) int64 {
	text, _ := c.text(name)
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}
