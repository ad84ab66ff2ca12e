package mysqld

import (
	"cmp"
	"errors"
	"strings"

	"github.com/pandabeardb/panda/appliance/config"
)

// nodeSettings maps each my.cnf option that `panda serve` ignores to the setting that applies instead.
var nodeSettings = []struct{ option, instead string }{
	{"bind_address", "mysql.listen"}, {"port", "mysql.listen"}, {"panda_admin", "admin.address"},
	{"log_error", "the node's log"}, {"pid_file", "the node's process"}, {"user", "the node's process"}, {"core_file", "the node's process"},
}

// ReadBeside returns the options of a server that runs within `panda serve`. It opens neither the data directory nor
// a socket, so that an upgrade finds configuration errors while the old process still serves.
func ReadBeside(m *config.MySQL) (*Config, error) {
	file := "--no-defaults"
	if m.File != "" {
		file = "--defaults-file=" + m.File
	}
	args := []string{file, "--datadir=" + m.DataDir}
	if m.Version != "" {
		args = append(args, dashed(personalityOption)+"="+m.Version)
	}
	c, exit := Read(args)
	if exit != nil {
		reason, _, _ := strings.Cut(strings.TrimPrefix(exit.Stderr, "panda mysqld: "), "\n")
		return nil, errors.New("mysql.config: " + reason)
	}
	for _, s := range nodeSettings {
		if o, given := c.given[s.option]; given {
			c.warn("%s: %s is ignored under panda serve, where this setting comes from %s", o.Where, dashed(s.option), s.instead)
		}
	}
	if err := c.applyReplicationSettings(m); err != nil {
		return nil, err
	}
	if err := c.root.read(m); err != nil {
		return nil, err
	}
	c.Addresses, c.Socket, c.socketOptional = m.Addresses, cmp.Or(m.Socket, c.given["socket"].Value), m.Socket == ""
	if c.CoreFile = false; !c.NoNetwork {
		c.ReadAddresses = m.ReadAddresses
	}
	_, err := (&Config{Variables: c.Variables, given: c.given}).loadTLS() // use a copy, because Open logs the warnings
	return c, err
}
