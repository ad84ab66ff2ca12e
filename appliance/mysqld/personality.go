package mysqld

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/appliance/optionfile"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

const personalityOption = "panda_mysql_version"

// readOptions reads the command line and the option files, including the group of the personality, such as
// [mysqld-8.4]. It sets c.personality to the one that the options name, or else to that of the data directory.
func (c *Config) readOptions(args []string) (given []optionfile.Option, rest []string, err error) {
	if given, rest, err = optionfile.Read(args, c.groups()); err != nil {
		return nil, nil, err
	}
	last := func(name string) string {
		for _, o := range slices.Backward(given) {
			if strings.TrimPrefix(o.Name, "loose_") == name {
				return o.Value
			}
		}
		return ""
	}
	if name := last(personalityOption); name != "" {
		c.personality, _ = personality.Parse(name) // applying the option reports an error
	} else if dir := last("datadir"); dir != "" {
		c.personality, _ = datadir.ReadPersonality(dir) // opening the directory reports an error
	}
	if !c.personality.IsRecorded() {
		return given, rest, nil
	}
	return optionfile.Read(args, c.groups())
}

// WithVersion returns a command line that selects a personality, unless it selects one itself.
func WithVersion(args []string, version string) []string {
	at := 0
	for at < len(args) && optionfile.ChoosesFiles(args[at]) { // these must stay first
		at++
	}
	given, _, _ := optionfile.Read(append([]string{"--no-defaults"}, args[at:]...), nil) // the server reports an error
	if slices.ContainsFunc(given, func(o optionfile.Option) bool { return o.Name == personalityOption }) {
		return args
	}
	return slices.Insert(slices.Clone(args), at, dashed(personalityOption)+"="+version)
}

// WithVersionOf is like WithVersion, for the personality that a data directory has recorded, if any.
func WithVersionOf(args []string, dir string) []string {
	if p, err := datadir.ReadPersonality(dir); err == nil && p.IsRecorded() {
		return WithVersion(args, p.String())
	}
	return args
}

// groups returns the option file groups that the server reads.
func (c *Config) groups() []string {
	return []string{"mysqld", "server", "mysqld-" + c.personality.String(), "panda"}
}

func (c *Config) setPersonality(name string) (err error) {
	c.personality, err = personality.Parse(name)
	return err
}

// defaultVariables returns the system variables before any option is applied.
func (c *Config) defaultVariables() *variables.Global {
	return variables.NewGlobalFor(c.personality, nil)
}

// ServerVersion returns the version of the server that the options describe.
func (c *Config) ServerVersion() string { return c.defaultVariables().Version() }

// describeIdentity sets server_uuid, if the personality has that variable.
func describeIdentity(dir *datadir.Dir, g *variables.Global) error {
	if !g.Has("server_uuid") {
		return nil
	}
	id, err := dir.ServerUUID()
	if err != nil {
		return err
	}
	return g.Configure("server_uuid", id)
}
